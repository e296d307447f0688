"""The sidecar's read-only view of its node's disk (invariant `hands-off-disks`)."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Collection, Iterator
from itertools import islice
from pathlib import Path
from typing import Final

from gluster_sidecar.contract import LEFT_NAMES
from gluster_sidecar.contract.scrub import BRICK_FOLDER
from gluster_sidecar.model.disk_usage import Usage

_BRICK: Final = re.compile(BRICK_FOLDER)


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


def ran(mount: str) -> list[str]:
    """Returns the folders in which a brick once ran, and which may therefore hold files. Excludes those that
    glusterd created for a volume that never ran. Empty if the disk cannot be read."""
    try:
        return [brick for brick in bricks_at(mount) if not never_ran(brick) and _has_entries(brick)]
    except OSError:
        return []


def _has_entries(folder: str) -> bool:
    with os.scandir(folder) as entries:
        return any(True for _ in entries)


def bricks_at(mount: str) -> list[str]:
    """Folders that are or were bricks on the disk mounted there. Raises OSError."""
    return [f"{mount}/{name}" for name in sorted(os.listdir(mount)) if _BRICK.fullmatch(name)]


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


def never_ran(brick: str) -> bool:
    """Whether glusterd created the brick but it has not run yet, so it has nothing that another could
    lack."""
    try:
        with os.scandir(brick) as entries:  # there may be many, and two are enough
            names = [entry.name for entry in islice(entries, 2)]
        return names == [".glusterfs"] and not os.listdir(f"{brick}/.glusterfs")
    except OSError:
        return False


def usage(mount: str) -> Usage | None:
    """Returns the usage of the disk at `mount`, or None if it cannot be read."""
    try:
        found = os.statvfs(mount)
    except OSError:
        return None
    used, free = found.f_blocks - found.f_bfree, found.f_bavail
    inodes_used, inodes_free = found.f_files - found.f_ffree, found.f_favail
    return Usage(used * found.f_frsize, free * found.f_frsize, inodes_used, inodes_free)


FileMark = tuple[str, int, int, int]
"""A file's fingerprint: name, inode, mtime and size. It changes when the file is modified or recreated."""


def mark(file: str) -> FileMark | None:
    """Returns the file's fingerprint, or None if the file is missing or inaccessible."""
    try:
        seen = os.stat(file)
    except OSError:
        return None
    return file, seen.st_ino, seen.st_mtime_ns, seen.st_size


def marks(mount: str) -> tuple[object, ...] | None:
    """Fingerprints the disk: whether it is full, its folders with their pending heals, and the files in which
    glusterd stores its peers and volumes. Returns None if they cannot be listed. Reads only the metadata of
    glusterd's files, never their contents (invariant `one-way-to-glusterd`)."""
    store = f"{mount}/glusterd"
    try:
        folders = sorted(os.listdir(mount))
        peers, volumes = sorted(os.listdir(f"{store}/peers")), sorted(os.listdir(f"{store}/vols"))
    except OSError:
        return None
    pending = ((folder, pending_heals(f"{mount}/{folder}")) for folder in folders)
    files = [
        "glusterd.info",
        *(f"peers/{peer}" for peer in peers),
        *(f"vols/{name}/info" for name in volumes),
    ]
    used = usage(mount)
    return (used and used.full, *pending, *(mark(f"{store}/{file}") for file in files))


def is_there(brick: str) -> bool | None:
    """Whether the brick's folder is on the disk; None if that is unknown."""
    try:
        os.stat(brick)
    except FileNotFoundError:
        return False
    except OSError:
        return None
    return True


def walk(mount: str) -> dict[str, tuple[int, list[str]]] | None:
    """Returns, for each brick folder on the disk, the number of files left and the first few names. Returns
    None if the disk cannot be read completely.

    Everything counts except folders and DHT link files, which are empty and have exactly mode 01000
    (DHT_LINKFILE_MODE in xlators/cluster/dht/src/dht-common.h). This container may not read the extended
    attribute that marks them, so it takes any empty file with that mode for one.
    """
    found: dict[str, tuple[int, list[str]]] = {}
    try:
        for brick in bricks_at(mount):
            count, names = 0, list[str]()
            for name in _files(brick, ""):
                count += 1
                names += [name] if count <= LEFT_NAMES else []
            found[brick] = count, names
    except OSError:
        return None
    return found


def files_in(brick: str) -> list[str] | None:
    """Returns a few files, as `walk` counts them, of a brick that may be in use; None if it is unreadable."""
    try:
        return list(islice(_files(brick, ""), LEFT_NAMES))
    except OSError:
        return None


def _files(brick: str, below: str) -> Iterator[str]:
    """Yields paths relative to the brick. Skips `.glusterfs`, which is not user data."""
    with os.scandir(f"{brick}/{below}") as entries:
        for entry in sorted(entries, key=lambda entry: entry.name):
            path = f"{below}/{entry.name}" if below else entry.name
            if entry.is_dir(follow_symlinks=False):
                if path != ".glusterfs":
                    yield from _files(brick, path)
            else:
                seen = entry.stat(follow_symlinks=False)
                if seen.st_size or seen.st_mode != stat.S_IFREG | stat.S_ISVTX:
                    yield path
