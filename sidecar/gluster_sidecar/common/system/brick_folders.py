"""Finds the bricks on a node's disk, and their state. Only reads (invariant `hands-off-disks`)."""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from itertools import islice
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.scrub import BRICK_FOLDER

_BRICK: Final = re.compile(BRICK_FOLDER)


def bricks_at(mount: str) -> list[str]:
    """Folders that are or were bricks on the disk mounted there. Raises OSError."""
    return [f"{mount}/{name}" for name in sorted(os.listdir(mount)) if _BRICK.fullmatch(name)]


def next_brick(mount: str, known: Collection[str] = ()) -> str | None:
    """Returns the next brick folder (`brick`, `brick-2`, `brick-3`...) after those on the disk or in `known`.
    `known` holds the paths of the volume's bricks on this node, which a blank disk no longer has.

    A former brick folder keeps its mark, and glusterd rightly refuses to reuse it. So a node that returns
    after it was drained gets a new folder beside the old one. Returns None if the disk cannot be read.
    """
    try:
        names = {entry.name for entry in Path(mount).iterdir()} | {Path(path).name for path in known}
    except OSError:
        return None
    numbers = [int(match[1] or 1) for name in names if (match := _BRICK.fullmatch(name))]
    return str(Path(mount, f"brick-{max(numbers) + 1}" if numbers else "brick"))


def exists(brick: str) -> bool | None:
    """Whether the brick's folder is on the disk; None if that is unknown."""
    try:
        os.stat(brick)
    except FileNotFoundError:
        return False
    except OSError:
        return None
    return True


def used_bricks(mount: str) -> list[str]:
    """Returns the folders in which a brick once ran, and which may therefore hold files. Excludes those that
    glusterd created for a volume that never ran. Empty if the disk cannot be read."""
    try:
        return [brick for brick in bricks_at(mount) if not never_ran(brick) and _has_entries(brick)]
    except OSError:
        return []


def _has_entries(folder: str) -> bool:
    with os.scandir(folder) as entries:
        return any(True for _ in entries)


def never_ran(brick: str) -> bool:
    """Whether glusterd created the brick but it has not run yet, so it has nothing that another could
    lack."""
    try:
        with os.scandir(brick) as entries:  # there may be many, and two are enough
            names = [entry.name for entry in islice(entries, 2)]
        return names == [".glusterfs"] and not os.listdir(f"{brick}/.glusterfs")
    except OSError:
        return False


def pending_heals(brick: str) -> int | None:
    """Counts the entries in the brick's index of pending heals; None if it cannot be read. Writes in flight
    are in another index (GlusterFS 11.1)."""
    if never_ran(brick):
        return 0
    try:
        entries = os.listdir(f"{brick}/.glusterfs/indices/xattrop")
    except OSError:
        return None
    return sum(not entry.startswith("xattrop-") for entry in entries)
