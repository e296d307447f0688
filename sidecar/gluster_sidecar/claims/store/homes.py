"""Gives folders a home: one replica set that has all their files. Functions raise OSError.

Only a folder directly in a *shelf* can have a home. The two shelves are the claims' folder and the Jobs'
scratch space. A folder without a home is *spread* over all sets. Homes that belong together, such as a PVC's
and its snapshots', form a *group*, and are *released*, which spreads them, as one.

Each function sends a command to the FUSE client, as an extended attribute of the shelf. fuse-homes.c in
sidecar/glusterfs answers it.
"""

from __future__ import annotations

import errno
import os
from pathlib import Path
from typing import Final, NamedTuple

from .bricks import PREFIX, Room

MARK: Final = "trusted.glusterfs.dht.home"
"""The attribute that a folder with a home has on the bricks. Its value is the folder's group."""


class NotYet(OSError):
    """The volume has no homes yet, or a client that does not support them is connected."""


class ReplicaSet(NamedTuple):
    name: str
    """The name of its first brick in the volume file. A later set can reuse it, so it must not be stored."""
    bricks: tuple[str, ...]
    """As `HOST:PATH`."""
    is_leaving: bool
    room: Room | None
    """This and the inodes are None while it is down."""
    inodes: Room | None
    has_old_clients: bool
    """Whether a client that does not support homes may be connected."""


class Home(NamedTuple):
    set: str
    group: str
    """Names the homes that are released together."""


def sets(shelf: Path) -> list[ReplicaSet]:
    """Returns the replica sets in the volume's order; none if the client cannot tell."""
    return [_parse_set(*line.split()) for line in _get(shelf, "sets/").splitlines()]


def _parse_set(name: str, is_leaving: str, has_old_clients: str, *words: str) -> ReplicaSet:
    size, free, inodes, free_inodes = map(int, words[:4])
    room, inode_room = (Room(size, free), Room(inodes, free_inodes)) if size else (None, None)
    return ReplicaSet(name, words[4:], is_leaving == "1", room, inode_room, has_old_clients == "1")


def of(folder: Path) -> Home | None:
    """Returns the folder's home, or None if it is spread. Asking also completes a pending release."""
    if words := _get(folder.parent, f"home/{folder.name}").split():
        return Home(*words)
    folder.stat()  # raises if it does not exist
    return None


def names(shelf: Path, set_name: str) -> list[str]:
    """Lists the shelf on one set, which works while another is down."""
    parts = 1
    while True:
        try:
            text = "".join(_get(shelf, f"names/{set_name}/{part}/{parts}") for part in range(parts))
        except OSError as error:
            if error.errno != errno.E2BIG:
                raise
            parts *= 2  # a reply was too long, so ask for smaller parts
        else:
            return text.split("\0")[:-1]


def create(folder: Path, home: Home, *, is_nowhere_else: bool = False) -> None:
    """Creates and syncs a folder with that home, which only root can enter.

    If its group is being released, the folder is spread instead. All sets must be up, to show that the name
    is free, unless `is_nowhere_else` promises that.
    """
    _set(folder, f"settle/{folder.name}/{home.set}/{'only' if is_nowhere_else else ''}", home.group)


def create_beside(folder: Path, other: Path, group: str = "") -> None:
    """Creates a folder on the set of `other` and by default in its group, or a spread one if `other` is."""
    if home := of(other):
        create(folder, Home(home.set, group or home.group), is_nowhere_else=True)
    else:
        folder.mkdir(0o700)


def mark(folder: Path, group: str) -> None:
    """Gives an existing folder a home, unless it has one. The volume must have only one set."""
    _set(folder, f"mark/{folder.name}", group)


def _get(shelf: Path, command: str) -> str:
    try:
        return os.fsdecode(os.getxattr(shelf, PREFIX + command))
    except OSError as error:
        if error.errno != errno.EOPNOTSUPP:  # a client that knows no homes sees none
            raise
        return ""


def _set(folder: Path, command: str, group: str) -> None:
    try:
        os.setxattr(folder.parent, PREFIX + command, group.encode())
    except OSError as error:
        if error.errno in (errno.EBUSY, errno.EOPNOTSUPP):
            raise NotYet(error.errno, "not all clients and bricks know homes yet", str(folder)) from error
        raise OSError(error.errno, error.strerror, str(folder)) from None
