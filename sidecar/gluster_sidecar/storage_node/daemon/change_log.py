"""Reads and trims a brick's record of changes, which spares a search of the whole brick after a power cut.

Before a brick changes an entry, it creates the name `MINUTE/GFID` in the record
(patches/posix-written-entries.patch). The mtime of `COMPLETE` says since when no change is missing. A brick
that cannot write the record, on a full disk for example, deletes that file.
"""

from __future__ import annotations

import logging
import os
import shutil
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.brick_folders import bricks_at

log = logging.getLogger(__name__)

RECORD: Final = ".glusterfs/changes"
COMPLETE: Final = f"{RECORD}/complete"
JUMPS: Final = f"{RECORD}/jumps"
"""Before its first change after the clock has jumped back, a brick creates a file here, named by the time."""
GFID_LENGTH: Final = 36
REQUEST_SECONDS: Final = 120
"""The time allowed between the record of a request and its change: twice what a brick may hang."""
MOST_BYTES: Final = 32 << 20
"""The size of a trimmed record. ext4 needs about 64 bytes for a name, so this is half a million of them."""
LEAST_MINUTES: Final = 10
"""So many minutes stay whatever their size, because the next power cut needs the latest ones."""
BLOCK_BYTES: Final = 4096
"""The least that a minute counts for. xfs reports a few bytes for a small folder."""
TRIM_SECONDS: Final = 300


class IncompleteError(Exception):
    """The record does not lead to every entry that changed. `dirty_marking` then searches the whole brick."""


def gfids_since(brick: str, since: float) -> Iterator[str]:
    """Yields the GFID of each entry that may have changed after `since` (seconds since the epoch), once.

    Raises IncompleteError, possibly after the last GFID.
    """
    start, seen = since - REQUEST_SECONDS, set[str]()
    try:
        _check(brick, start)
        for minute in minutes(brick):
            if minute >= start // 60:
                gfids = set(gfids_in(brick, minute)) - seen
                seen |= gfids
                yield from gfids
        _check(brick, start)  # `trim` may have deleted a minute before it was listed
    except OSError as error:
        raise IncompleteError(f"its record of changes cannot be read: {error}") from error


def _check(brick: str, start: float) -> None:
    if (late := os.stat(f"{brick}/{COMPLETE}").st_mtime - start) > 0:
        raise IncompleteError(f"its record of changes begins {late:.0f} s too late")


def minutes(brick: str) -> list[int]:
    return sorted(int(name) for name in os.listdir(f"{brick}/{RECORD}") if name.isdecimal())


def gfids_in(brick: str, minute: int) -> list[str]:
    return [name for name in os.listdir(f"{brick}/{RECORD}/{minute}") if len(name) == GFID_LENGTH]


def jumps(disk: Path) -> dict[Path, int]:
    """Returns the files in `JUMPS` of each brick on the disk, with their times. Raises OSError."""
    files = (file for brick in bricks_at(str(disk)) for file in Path(brick, JUMPS).glob("*"))
    return {file: int(file.name) for file in files if file.name.isdecimal()}


def trim(brick: str) -> None:
    """Deletes the oldest minutes until the record has at most `MOST_BYTES` (invariant `bounded-growth`).
    Raises OSError."""
    folders = {minute: f"{brick}/{RECORD}/{minute}" for minute in minutes(brick)}
    sizes = {minute: max(os.stat(folder).st_size, BLOCK_BYTES) for minute, folder in folders.items()}
    total = sum(sizes.values())
    for minute in list(folders)[:-LEAST_MINUTES]:
        if total <= MOST_BYTES:
            return
        _begin_at(brick, 60 * (minute + 1))  # first, or a reader would take a deleted minute for a quiet one
        shutil.rmtree(folders[minute])
        total -= sizes[minute]


def _begin_at(brick: str, start: int) -> None:
    # Through the open file: the brick may replace it with a later one meanwhile.
    with suppress(FileNotFoundError), open(f"{brick}/{COMPLETE}", "rb") as file:
        if os.fstat(file.fileno()).st_mtime < start:
            os.utime(file.fileno(), (start, start))


def keep_trimmed(disk: Path, stop: threading.Event) -> None:
    """Trims the record of each brick on the disk periodically."""
    while not stop.wait(TRIM_SECONDS):
        try:
            for brick in bricks_at(str(disk)):
                with suppress(FileNotFoundError):  # the brick has not run yet
                    trim(brick)
        except OSError as error:
            log.warning("cannot trim the record of changes: %s", error)


def mark_incomplete(disk: Path) -> None:
    """Declares the record of each brick on the disk incomplete until the brick starts. Raises OSError."""
    for brick in bricks_at(str(disk)):
        Path(brick, COMPLETE).unlink(missing_ok=True)
