"""Links the files that have not changed to those of the former snapshot.

A file is unchanged if the one with its path has the same attributes and contents. The contents are always
compared, so no clock and no restored time can hide a change.
"""

from __future__ import annotations

import errno
import os
import stat
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final, NamedTuple

from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.bricks import PREFIX

from . import bulk, files, on_bricks
from .files import File, Pace
from .folders import Folders
from .manifest import Shared, key

_UNUSABLE: Final = (*tree.GONE, errno.EIO, errno.EOPNOTSUPP)
"""It is missing or damaged, or the client cannot tell."""
_UNLINKABLE: Final = (errno.EMLINK, errno.EXDEV, errno.ENOSPC, *_UNUSABLE)


class Snapshot(NamedTuple):
    files: Path
    generation: int
    is_on_one_set: Callable[[], bool]
    """Whether it and the copy lie wholly on the same replica set."""


class Twin(NamedTuple):
    """A file of the former snapshot that equals one of the source."""

    file: File
    shared: Shared
    is_marked: bool

    @property
    def mark(self) -> bytes:
        return b"%d %d" % (self.shared.names, self.shared.generation)


@dataclass(slots=True)
class Former:
    """`folder` is not thread-safe, but the other methods are."""

    snapshot: Snapshot
    folders: Folders
    links_in_batches: bool

    def folder(self, folder: int) -> int | None:
        """Opens the one that has the path of that folder of the manifest."""
        try:
            return self.folders.open(folder)
        except OSError as error:
            if error.errno not in _UNUSABLE:
                raise
            return None

    def twins(self, source: int, former: int, wanted: Mapping[str, File], pace: Pace) -> dict[str, Twin]:
        try:
            found = bulk.read(former, wanted, command="inspect")
        except OSError as error:
            if error.errno not in _UNUSABLE:
                raise
            return {}
        twins = {}
        for name, file in found.items():
            if (
                file
                and (twin := self._twin(file))
                and _is_equal(name, source, former, wanted[name], twin, pace)
            ):
                twins[name] = twin
        return twins

    def _twin(self, file: File) -> Twin | None:
        xattrs = dict(file.xattrs)
        if not (mark := xattrs.pop(bulk.SHARED, b"")):
            return None
        names, *first = map(int, mark.split())
        shared = Shared(key(file.found.st_ino), names, first[0] if first else self.snapshot.generation)
        return Twin(replace(file, xattrs=xattrs), shared, is_marked=bool(first))

    def link(self, former: int, target: int, twins: Mapping[str, Twin], *, is_batch: bool) -> set[str]:
        """Returns the names that it has created. The others do not exist."""
        linked = set[str]()
        marked = {
            name: replace(twin.file, xattrs={bulk.SHARED: twin.mark}, blocks=())
            for name, twin in twins.items()
        }
        for batch, records in bulk.batches(marked) if is_batch else ():
            if self.links_in_batches and bulk.create(target, batch, records):
                linked |= batch.keys()
            else:
                self.links_in_batches = False
        return linked | {name for name in twins.keys() - linked if _link(name, former, target, twins[name])}


def _is_equal(name: str, source: int, former: int, file: File, twin: Twin, pace: Pace) -> bool:
    if _attributes(file) != _attributes(twin.file):
        return False
    if file.is_complete and twin.file.is_complete:
        return file.contents == twin.file.contents
    flags = os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW
    try:
        with files.opened(name, flags, source) as ours, files.opened(name, flags, former) as theirs:
            found = os.fstat(ours)
            return (
                stat.S_ISREG(found.st_mode)
                and key(found.st_ino) == key(file.found.st_ino)
                and on_bricks.are_equal(ours, theirs, file.found.st_size, pace)
            )
    except OSError as error:
        if error.errno not in _UNUSABLE:
            raise
        return False


def _attributes(file: File) -> tuple[object, ...]:
    found = file.found
    return found.st_mode, found.st_uid, found.st_gid, found.st_size, found.st_mtime_ns, file.xattrs


def _link(name: str, former: int, target: int, twin: Twin) -> bool:
    try:
        if not twin.is_marked:
            os.setxattr(f"{tree.path_of(former)}/{name}", f"{PREFIX}share/", twin.mark, follow_symlinks=False)
        os.link(name, name, src_dir_fd=former, dst_dir_fd=target, follow_symlinks=False)
    except OSError as error:
        if error.errno not in _UNLINKABLE:
            raise
        return False
    return True
