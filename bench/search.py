"""Compares the two searches for recent changes after a power cut, on bricks of growing size. Needs root.

The bricks are folders with GFIDs and handles as GlusterFS makes them, and their inodes are in the cache. On a
cold disk, the search of the whole brick takes longer still.
"""

from __future__ import annotations

import logging
import os
import tempfile
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Final

from gluster_sidecar.common.gluster.gfid import GFID, gfid_at, handle_of
from gluster_sidecar.storage_node.daemon import change_log, dirty_marking

SIZES: Final = (10_000, 100_000, 300_000)
IN_A_FOLDER: Final = 100
CHANGED: Final = 1000
ROOT: Final = str(uuid.UUID(int=1))


def report(say: Callable[[str], None]) -> None:
    dirty_marking.log.setLevel(logging.ERROR)  # it warns of each search without the record
    with tempfile.TemporaryDirectory(prefix="gluster-bench-") as brick:
        _handle(brick, Path(brick), uuid.UUID(ROOT)).symlink_to("../../..")
        files = list[Path]()
        for size in SIZES:
            while len(files) < size:
                files += _add_folder(brick, str(len(files)))
            since = _change(brick, files[:: size // CHANGED])
            recorded = _seconds(brick, since)
            Path(brick, change_log.COMPLETE).unlink()
            whole = _seconds(brick, since)
            say(
                f"{size:,} files, {CHANGED:,} changed: {recorded:.2f} s with the record,"
                f" {whole / recorded:.0f} times as long without it"
            )


def _handle(brick: str, entry: Path, gfid: uuid.UUID) -> Path:
    os.setxattr(entry, GFID, gfid.bytes)
    handle = Path(handle_of(brick, str(gfid)))
    handle.parent.mkdir(parents=True, exist_ok=True)
    return handle


def _add_folder(brick: str, name: str) -> list[Path]:
    (folder := Path(brick, name)).mkdir()
    _handle(brick, folder, uuid.uuid4()).symlink_to(f"../../00/00/{ROOT}/{name}")
    files = [folder / str(number) for number in range(IN_A_FOLDER)]
    for file in files:
        file.touch()
        _handle(brick, file, uuid.uuid4()).hardlink_to(file)
    return files


def _change(brick: str, files: list[Path]) -> float:
    """Changes and records these files. Returns the time of the first change."""
    for old in Path(brick, change_log.RECORD).glob("*/*"):
        old.unlink()
    for file in files:
        file.chmod(0o600)
    since = files[0].stat().st_ctime
    (minute := Path(brick, change_log.RECORD, str(int(since) // 60))).mkdir(parents=True, exist_ok=True)
    for file in files:
        (minute / gfid_at(str(file))).touch()
    Path(brick, change_log.COMPLETE).touch()
    os.utime(Path(brick, change_log.COMPLETE), (0, 0))
    return since


def _seconds(brick: str, since: float) -> float:
    """Returns how long a running brick's daemon searches."""
    began = time.perf_counter()
    for search in (dirty_marking.changed_since, dirty_marking.changed_by_handle):
        for _ in search(brick, since):
            pass
    return time.perf_counter() - began
