"""Lists the users' files in a brick: everything but directories and DHT's link files."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator
from itertools import islice

from gluster_sidecar.contract import LEFT_NAMES

from .brick_folders import bricks_at


def is_link_file(attributes: os.stat_result) -> bool:
    """Whether this is DHT's pointer to a file in another replica set: empty, and with exactly mode 01000
    (DHT_LINKFILE_MODE). The sidecar may not read the extended attribute that would confirm it."""
    return attributes.st_mode == stat.S_IFREG | stat.S_ISVTX and not attributes.st_size


def count_by_brick(mount: str) -> dict[str, tuple[int, list[str]]] | None:
    """Returns, for each brick folder on the disk, the number of files left and the first few names. Returns
    None if the disk cannot be read completely."""
    by_brick: dict[str, tuple[int, list[str]]] = {}
    try:
        for brick in bricks_at(mount):
            count, names = 0, list[str]()
            for name in _files(brick, ""):
                count += 1
                if count <= LEFT_NAMES:
                    names.append(name)
            by_brick[brick] = count, names
    except OSError:
        return None
    return by_brick


def first_few(brick: str) -> list[str] | None:
    """Returns a few files of a brick that may be in use; None if it is unreadable."""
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
            elif not is_link_file(entry.stat(follow_symlinks=False)):
                yield path
