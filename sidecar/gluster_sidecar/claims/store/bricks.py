"""Asks the bricks through a mount: sidecar/glusterfs has the other side in fuse-bulk.c. Raises OSError.

A client refuses with EOPNOTSUPP if the volume has `performance.nl-cache`, which these requests would bypass.
A Job's client also refuses outside the scratch space.
"""

from __future__ import annotations

import errno
import os
import struct
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple

PREFIX: Final = "system.gluster."
FOLDER_INODES: Final = 2
"""What a folder takes on one replica set, where its handle is a symbolic link."""
_PAGE: Final = struct.Struct(">QQQ")


class Page(NamedTuple):
    """A part of a brick's journal."""

    run: int
    position: int
    end: int
    records: bytes


class Room(NamedTuple):
    size: int
    free: int


class Sweep(NamedTuple):
    """What a brick has counted or removed in one request."""

    files: int = 0
    is_marked: bool = False
    """Whether a copy may have missed a change of a folder that was counted."""
    is_cut: bool = False
    position: str = ""


@dataclass(frozen=True, slots=True)
class Bricks:
    folder: Path
    """Any of the controller's mount, or of the restores' scratch space."""

    def sets(self) -> list[list[str]]:
        return [line.split() for line in self._get("bricks/").decode().splitlines()]

    def rooms(self, top: Path | None = None) -> list[Room]:
        """Of each replica set; if the client refuses, of the volume, as `top` or the folder shows it."""
        try:
            return [Room(*map(int, line.split())) for line in self._get("room/").splitlines()]
        except OSError as error:
            if error.errno != errno.EOPNOTSUPP:
                raise
        volume = os.statvfs(top or self.folder)
        return [Room(volume.f_blocks * volume.f_frsize, volume.f_bavail * volume.f_frsize)]

    def inodes_per_folder(self) -> int:
        """A spread folder is on every replica set."""
        return FOLDER_INODES * len(self.rooms())

    def page(self, brick: str, position: int) -> Page | None:
        """Returns None for a brick that is down. Position 0 starts no journal."""
        try:
            reply = self._get(f"journal/{brick}/{position}")
        except OSError as error:
            if error.errno != errno.ENOTCONN:
                raise
            return None
        return Page._make((*_PAGE.unpack_from(reply), reply[_PAGE.size :]))

    def runs(self) -> dict[str, int] | None:
        """Returns a number for each brick that runs, new at each start; None if the client refuses."""
        try:
            pages = {brick: self.page(brick, 0) for copies in self.sets() for brick in copies}
        except OSError as error:
            if error.errno != errno.EOPNOTSUPP:
                raise
            return None
        return {brick: page.run for brick, page in pages.items() if page}

    def can_share(self) -> bool:
        """Whether the client and all bricks that run can let snapshots share files."""
        if (runs := self.runs()) is None:
            return False
        try:
            return all(self._get(f"sharing/{brick}") for brick in runs)
        except OSError as error:
            if error.errno != errno.EOPNOTSUPP:
                raise
            return False

    def down_sets(self) -> frozenset[int]:
        """Returns the numbers, from 1, of the replica sets with most bricks down; none if the client refuses
        to tell."""
        if (runs := self.runs()) is None:
            return frozenset()
        sets = enumerate(self.sets(), start=1)
        return frozenset(number for number, copies in sets if 2 * len(runs.keys() & copies) < len(copies))

    def sync(self, bricks: list[str]) -> None:
        with ThreadPoolExecutor(thread_name_prefix="sync") as pool:
            list(pool.map(self._get, (f"sync/{brick}" for brick in bricks)))

    def commit(self) -> bool:
        """Makes the disks show the room of removed files. Returns False if a brick refuses as being full."""
        try:
            self.sync([*(self.runs() or ())])
        except OSError as error:
            return error.errno != errno.ENOSPC
        return True

    def count(self, brick: str, position: str) -> Sweep | None:
        """This and `remove` need the folder of a record in the state REMOVING, and concern what is in its
        subfolders. They return None for a brick that is down."""
        return self._sweep(f"count/{brick}/{position}")

    def remove(self, brick: str) -> Sweep | None:
        return self._sweep(f"remove/{brick}")

    def _sweep(self, command: str) -> Sweep | None:
        try:
            files, is_marked, is_cut, position = self._get(command).decode().split(" ")
        except OSError as error:
            if error.errno in (errno.ENOENT, errno.ESTALE):  # a new brick may lack the folder
                return Sweep(is_marked=True)
            if error.errno != errno.ENOTCONN:
                raise
            return None
        return Sweep(int(files), is_marked == "1", is_cut == "1", position)

    def _get(self, command: str) -> bytes:
        return os.getxattr(self.folder, PREFIX + command)
