"""The fast way to write many files, for snapshots, clones and restores: in batches, and with one sync."""

from __future__ import annotations

import os
import stat
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.store.bricks import Bricks
from gluster_sidecar.claims.store.tree import Attributes, path_of, unless_gone
from gluster_sidecar.errors import SidecarError

from . import bulk, files, on_bricks
from .files import File

LARGE: Final = 1 << 20
"""To send a smaller file over the network costs less than to choose its replica set."""


class BricksChangedError(SidecarError):
    """What was written since the last sync may be lost, or differ between the copies."""


class Writer:
    """Thread-safe. If the client refuses to ask the bricks, it writes and syncs each file by itself."""

    def __init__(self, folder: Path) -> None:
        self.bricks = Bricks(folder)
        self._runs = self.bricks.runs()
        self.is_fast = self._runs is not None
        sets = self.bricks.sets() if self.is_fast else []
        self.has_all_bricks = self.is_fast and len(self._runs or ()) == sum(map(len, sets))
        self.has_several_sets = len(sets) > 1

    def create(self, folder: int, wanted: Mapping[str, File]) -> dict[str, int]:
        """Creates names that do not exist, and returns their inode numbers. A folder gets no attributes yet,
        and a regular file has at most one block."""
        inodes = dict[str, int]()
        for batch, records in bulk.batches(wanted) if self.has_all_bricks else ():
            if bulk.create(folder, batch, records):
                inodes |= batch
        for name in wanted.keys() - inodes.keys():
            if stat.S_ISDIR(mode := wanted[name].found.st_mode):
                os.mkdir(name, mode & 0o777 | stat.S_IRWXU, dir_fd=folder)
            else:
                files.write(name, folder, wanted[name], lambda _: None, syncs=not self.is_fast)
            inodes[name] = os.stat(name, dir_fd=folder, follow_symlinks=False).st_ino
        return inodes

    def create_beside(self, source: int, folder: int, wanted: Mapping[str, File]) -> dict[str, int]:
        """Like `create`, but puts a large file on the replica set that has the source folder's of that name.
        Only there can the bricks copy it."""
        names = {name: name for name in wanted}
        for name, file in wanted.items() if self.has_several_sets else ():
            if stat.S_ISREG(file.found.st_mode) and file.found.st_size >= LARGE:
                with unless_gone():
                    names[name] = on_bricks.name_beside(name, source, folder)
        inodes = self.create(folder, {names[name]: file for name, file in wanted.items()})
        for name, first in names.items():
            if name != first:
                os.rename(first, name, src_dir_fd=folder, dst_dir_fd=folder)
        return {name: inodes[first] for name, first in names.items()}

    def finish(self, handle: int, wanted: Attributes, xattrs: Mapping[str, bytes]) -> None:
        """Gives a file or a folder exactly these attributes."""
        files.remove_other_xattrs(path := path_of(handle), xattrs)
        files.set_attributes(path, os.fstat(handle), wanted, xattrs)
        if not self.is_fast:
            with files.opened(path, os.O_RDONLY) as again:
                os.fsync(again)

    def sync(self) -> None:
        """Returns once all closed files are on the disks. Raises BricksChangedError or OSError."""
        if self._runs is not None:
            self.bricks.sync([*self._runs])
            if self.bricks.runs() != self._runs:
                raise BricksChangedError("a brick has stopped or started before the latest files were synced")
