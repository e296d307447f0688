"""Notes on a PVC's folder. If it is spread, every replica set has them, while only one has the record."""

from __future__ import annotations

import errno
import os
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Final

_MARK: Final = "user.recovery.mark"
_HOLDER: Final = "user.recovery.holder"
_AND: Final = ", and also "
_REBUILT: Final = "user.recovery.rebuilt"
_UNDELETED: Final = "user.recovery.undeleted"


def set_mark(folder: Path, text: str) -> None:
    if text:
        os.setxattr(folder, _MARK, text.encode())
    elif mark(folder):
        os.removexattr(folder, _MARK)


def mark(folder: Path) -> str:
    """Returns the mark for a PVC that is made of this folder; empty unless it is half changed or damaged."""
    return _read(folder, _MARK)


def note_holder(folder: Path, uid: str) -> None:
    """Says which PVC the folder's mark follows."""
    if _read(folder, _HOLDER) != uid:
        os.setxattr(folder, _HOLDER, uid.encode())


def inherited_mark(folder: Path, uid: str) -> str:
    """Returns the mark that another PVC has left on the folder."""
    return "" if _read(folder, _HOLDER) in ("", uid) else mark(folder)


def pass_mark(borrower: Path, owner: Path, text: str) -> None:
    """Lets a deleted owner's mark follow that of a borrower, before `set_mark` gives that one the `text`.
    A mark that the owner has for another reason stays. With two reasons, no borrower can clear it."""
    if (current := mark(owner)) in ("", mark(borrower)):
        if current != text:
            set_mark(owner, text)
    elif text not in current and _AND not in current:
        set_mark(owner, current + _AND + text)


def note_undeleted(folder: Path, deleted: datetime) -> None:
    """Keeps a recovery from believing a report that still shows this deletion."""
    with suppress(OSError):  # a full disk must keep nobody from their files
        os.setxattr(folder, _UNDELETED, deleted.isoformat().encode())


def is_undeleted(folder: Path, deleted: datetime) -> bool:
    text = _read(folder, _UNDELETED)
    return bool(text) and deleted <= datetime.fromisoformat(text)


def set_rebuilt(folder: Path, is_rebuilt: bool) -> None:
    """From when a recovery has made a lost folder anew until it ends. So its new home is not taken for one
    that has survived."""
    if is_rebuilt:
        os.setxattr(folder, _REBUILT, b"1")
    elif rebuilt(folder):
        os.removexattr(folder, _REBUILT)


def rebuilt(folder: Path) -> bool:
    return bool(_read(folder, _REBUILT))


def _read(folder: Path, name: str) -> str:
    try:
        return os.getxattr(folder, name).decode()
    except OSError as error:
        if error.errno != errno.ENODATA:
            raise
        return ""
