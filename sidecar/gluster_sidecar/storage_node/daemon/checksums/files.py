"""Seals a file, and compares any copy of it with a seal. Functions raise OSError."""

from __future__ import annotations

import errno
import mmap
import os
import stat
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Protocol

from gluster_sidecar.common.gluster import file_times
from gluster_sidecar.common.gluster.gfid import ELSEWHERE, MARK, handle_of

from .store import BLOCK, ENTRY, SMALL, Seal, Stamp, Store, digest, digests_in, entry_of, opened

CHUNK: Final = 1 << 20
_READ_ERRORS: Final = (errno.EIO, errno.EBADMSG, errno.ENODATA)


class Copy(Protocol):
    def size(self) -> int: ...

    def read(self, offset: int, length: int) -> bytes: ...

    def xattr(self, name: str) -> bytes:
        """Empty if the file does not have it."""


class ChangedError(Exception):
    """The file has changed since it was opened."""


class LocalFile:
    """Reads the disk, not the page cache. Raises ChangedError instead of returning newer contents."""

    def __init__(self, descriptor: int, gfid: str, pause: Callable[[], None]) -> None:
        self.descriptor, self.gfid, self._pause = descriptor, gfid, pause
        self.status = os.fstat(descriptor)
        # Without `features.ctime`, the volume shows the disk's times.
        mtime, ctime = times_of(self) or (self.status.st_mtime_ns, self.status.st_ctime_ns)
        self.stamp = Stamp(*(time % 2**64 for time in (mtime, ctime, self.status.st_ctime_ns)))

    def size(self) -> int:
        return self.status.st_size

    def read(self, offset: int, length: int) -> bytes:
        self._pause()
        with mmap.mmap(-1, (length // BLOCK + 1) * BLOCK) as aligned:
            contents = aligned[: min(length, os.preadv(self.descriptor, [aligned], offset))]
        self.require_unchanged()
        return contents

    def xattr(self, name: str) -> bytes:
        return os.getxattr(self.descriptor, name) if name in os.listxattr(self.descriptor) else b""

    def is_busy(self) -> bool:
        """Whether a write, a heal or a move to another set is under way."""
        names = os.listxattr(self.descriptor)
        return ELSEWHERE in names or is_marked(self, (name for name in names if name.startswith(MARK)))

    def is_unchanged(self) -> bool:
        return os.fstat(self.descriptor).st_ctime_ns == self.status.st_ctime_ns

    def require_unchanged(self) -> None:
        if not self.is_unchanged():
            raise ChangedError


@contextmanager
def local_file(brick: str, gfid: str, pause: Callable[[], None] = lambda: None) -> Iterator[LocalFile | None]:
    """Yields None unless the GFID is that of a regular file with a name. `pause` precedes each read."""
    handle = handle_of(brick, gfid)
    try:
        status: os.stat_result | None = os.lstat(handle)  # to open a device would have effects
    except FileNotFoundError:
        status = None
    if status and stat.S_ISREG(status.st_mode) and status.st_nlink > 1:
        with opened(handle, os.O_RDONLY | os.O_DIRECT | os.O_NOFOLLOW | os.O_NOATIME) as descriptor:
            yield LocalFile(descriptor, gfid, pause)
    else:
        yield None


def times_of(copy: Copy) -> tuple[int, int] | None:
    return file_times.parse(copy.xattr(file_times.XATTR))


def is_marked(copy: Copy, marks: Iterable[str]) -> bool:
    return any(any(copy.xattr(mark)) for mark in marks)


def seal(store: Store, file: LocalFile) -> None:
    """Raises ChangedError. An empty file gets no seal, because a heal may be about to fill it."""
    inode, size, blocks = file.status.st_ino, file.size(), store.blocks(file.gfid)
    draft = blocks.with_suffix(f".{threading.get_native_id()}")
    try:
        small = digest(file.read(0, size)) if size <= SMALL else 0
        if size > SMALL:
            _write_blocks(file, draft)
        with store.locked():
            file.require_unchanged()
            store.forget(inode, file.gfid)
            if size > SMALL:
                draft.rename(blocks)
            if size:
                store.put(inode, Seal(file.gfid, size, small, file.stamp, store.epoch()))
            if not file.is_unchanged():  # the brick has found no seal, and so has not waited
                store.forget(inode, file.gfid)
    finally:
        draft.unlink(missing_ok=True)


def _write_blocks(file: LocalFile, draft: Path) -> None:
    draft.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with open(draft, "wb") as entries:
        for offset in _chunks_with_data(file.descriptor):
            chunk = memoryview(file.read(offset, CHUNK))
            entries.seek(offset // BLOCK * ENTRY.size)
            entries.writelines(entry_of(chunk[at : at + BLOCK]) for at in range(0, len(chunk), BLOCK))


def is_covered(store: Store, file: LocalFile) -> bool:
    """Whether each block with data has an entry. A power cut can keep a seal and lose its entries."""
    if file.size() <= SMALL:
        return True
    with suppress(FileNotFoundError), opened(store.blocks(file.gfid), os.O_RDONLY) as entries:
        for offset in _chunks_with_data(file.descriptor):
            count = len(range(offset, min(offset + CHUNK, file.size()), BLOCK))
            part = os.pread(entries, count * ENTRY.size, offset // BLOCK * ENTRY.size)
            if sum(value is not None for value in digests_in(part)) < count:
                return False
        return True
    return False


def _chunks_with_data(descriptor: int) -> Iterator[int]:
    offset = 0
    while True:
        try:
            offset = os.lseek(descriptor, offset, os.SEEK_DATA) // CHUNK * CHUNK
        except OSError as error:
            if error.errno == errno.ENXIO:
                return
            raise
        yield offset
        offset += CHUNK


@dataclass(frozen=True, slots=True)
class Fault:
    """The first range in which a copy differs from a seal."""

    offset: int
    length: int
    digest: int | None
    """Of what the copy has there; None if its disk cannot read that."""


def fault_at(copy: Copy, offset: int, length: int) -> Fault:
    contents = _read(copy, offset, length)
    return Fault(offset, length, None if contents is None else digest(contents))


def first_fault(store: Store, sealed: Seal, copy: Copy, *, may_grow: bool = False) -> Fault | None:
    for offset, block, digests in chunks(store, sealed):
        length = min(CHUNK, sealed.size - offset)
        if (contents := _read(copy, offset, length)) is None:
            return Fault(offset, length, None)
        chunk = memoryview(contents)
        for number, wanted in enumerate(digests):
            at = number * block
            if wanted is not None and (actual := digest(chunk[at : at + block])) != wanted:
                return Fault(offset + at, min(block, length - at), actual)
    if copy.size() > sealed.size and not (may_grow or sealed.is_partial):
        return fault_at(copy, sealed.size // BLOCK * BLOCK, BLOCK)
    return None


def chunks(store: Store, sealed: Seal) -> Iterator[tuple[int, int, list[int | None]]]:
    """Yields the offset of each chunk that has checksums, the size of its blocks, and their digests."""
    if sealed.size <= SMALL:
        yield 0, SMALL, [sealed.digest]
        return
    with suppress(FileNotFoundError), open(store.blocks(sealed.gfid), "rb") as entries:
        covered = os.fstat(entries.fileno()).st_size // ENTRY.size * BLOCK  # the rest is a hole
        for offset in range(0, min(sealed.size, covered), CHUNK):
            if any(part := entries.read(CHUNK // BLOCK * ENTRY.size)):
                yield offset, BLOCK, list(digests_in(part))


def _read(copy: Copy, offset: int, length: int) -> bytes | None:
    try:
        return copy.read(offset, length) if length else b""
    except OSError as error:
        if error.errno not in _READ_ERRORS:
            raise
        return None
