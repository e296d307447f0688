"""The values of `RESTORING_ANNOTATION`, and which change makes a marked PVC whole again. Pure.

A final import, a revert and a roll-back make all files equal to their source, so they clear any mark.
"""

from __future__ import annotations

import re
from typing import Final

OVERWRITE: Final = " --overwrite"
ROLL_BACK: Final = " --roll-back"
RESTORE_OF: Final = "restore of "
"""Makes the mark of a restore the purpose of what it sets aside. For other changes, the two are the same."""
_PATH: Final = " --path="
_RESTORE: Final = re.compile(f"recovery.*|[0-9a-f]{{8}}(?P<how>{OVERWRITE})?(?P<path>{_PATH}.*)?")


def of_restore(backup: str, how: str, path: str) -> str:
    return backup + how + (f"{_PATH}{path!a}" if path else "")


def backup_to_resume(found: str, path: str) -> str:
    """
    >>> [backup_to_resume(of_restore("0a1b2c3d", OVERWRITE, "file"), path) for path in ("file", "")]
    ['0a1b2c3d', '']
    """
    return found.partition(" ")[0] if _PATH not in found or found.endswith(f"{_PATH}{path!a}") else ""


def before(found: str, own: str) -> str:
    """Returns the mark that a PVC had before the first attempt of a change."""
    return "" if found == own else found


def during_restore(found: str, own: str) -> str:
    return after_restore(found, own) or own


def after_restore(found: str, own: str) -> str:
    """
    >>> [after_restore(found, "0a1b2c3d") for found in ("recovery", "ffff0000 --overwrite", "revert to a")]
    ['', 'ffff0000 --overwrite', 'revert to a']
    >>> after_restore("0a1b2c3d", of_restore("0a1b2c3d", OVERWRITE, "one/file"))
    '0a1b2c3d'
    """
    if own.endswith(ROLL_BACK):
        return ""
    ours, theirs = _RESTORE.fullmatch(own), _RESTORE.fullmatch(found)
    covers = ours and theirs and ours["path"] in (None, theirs["path"]) and (ours["how"] or not theirs["how"])
    return "" if covers else found


def after_loss(found: str, own: str) -> str:
    """For a PVC that a recovery has not restored. Only a change of all its files may clear the result.

    >>> [after_loss(found, "recovery") for found in ("", "0a1b2c3d --roll-back", "import of a")]
    ['recovery', '0a1b2c3d --overwrite', 'import of a, and recovery']
    """
    mark = found.replace(ROLL_BACK, OVERWRITE) or own
    is_whole = (restore := _RESTORE.fullmatch(mark)) and not restore["path"]
    return mark if is_whole or mark.endswith(own) else f"{mark}, and {own}"


def after_undo(found: str, own: str, purpose: str, former: str) -> str:
    """
    >>> after_undo("revert to a", "undo", "revert to a", ""), after_undo("", "undo", "revert to a", "lost")
    ('', 'lost')
    """
    return former if found in ("", own, purpose.removeprefix(RESTORE_OF)) else found
