"""The checksums of one brick, in `.glusterfs/checksums`. Functions raise OSError.

    seals     a sparse table with a `Seal` of 64 bytes at 64 times each file's inode number
    XX/GFID   for a file above `SMALL`, an entry for each `BLOCK`: its XXH64, and the complement of that

So a small file costs no inode and no block, and AFR has no attribute to copy. Each seal and entry checks
itself, and one that fails counts as absent. Nothing is synced: see `Store.distrust`.

The brick verifies its reads by them, and drops those of each range that it changes (posix-checksums.c).
"""

from __future__ import annotations

import fcntl
import os
import struct
import uuid
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import astuple, dataclass
from pathlib import Path
from typing import Final

import xxhash

FOLDER: Final = ".glusterfs/checksums"
BLOCK: Final = 16 << 10
SMALL: Final = 128 << 10
"""A file up to this size is one block, whose digest is in its seal."""
ENTRY: Final = struct.Struct(">QQ")
_SEAL: Final = struct.Struct(">16sQQQQQI")
_SLOT: Final = 64
_BITS: Final = (1 << 64) - 1


@dataclass(frozen=True, slots=True)
class Stamp:
    """A file's times, in nanoseconds modulo 2**64."""

    mtime: int
    ctime: int
    """These two are the volume's, so only GlusterFS changes them, and all copies have the same."""
    disk_ctime: int
    """Whoever changes the file through the kernel changes this. A failing disk does not."""


@dataclass(frozen=True, slots=True)
class Seal:
    gfid: str
    size: int
    digest: int
    """Zero unless the file is small."""
    stamp: Stamp
    epoch: int
    """The `Store.epoch` in which the file last matched."""

    @property
    def is_partial(self) -> bool:
        """Whether the brick has changed the file since, and has kept the checksums of the rest."""
        return self.stamp.disk_ctime == 0


def digest(data: bytes | memoryview) -> int:
    return xxhash.xxh64_intdigest(data)


def entry_of(block: bytes | memoryview) -> bytes:
    return ENTRY.pack(value := digest(block), value ^ _BITS)


def digests_in(entries: bytes) -> Iterator[int | None]:
    """Yields None for a block without a checksum, such as a hole."""
    whole = entries[: len(entries) - len(entries) % ENTRY.size]
    return (value if value ^ check == _BITS else None for value, check in ENTRY.iter_unpack(whole))


def _check(packed: bytes) -> bytes:
    return digest(packed).to_bytes(8)[4:]


class Store:
    def __init__(self, brick: str) -> None:
        self.brick, self.folder = brick, Path(brick, FOLDER)

    def epoch(self) -> int:
        """No file has inode number 0, so that slot holds it."""
        return int.from_bytes(self._read(0)[:4])

    def distrust(self) -> None:
        """Begins a new epoch. Call it after a power cut, which can keep a write and lose every trace of it,
        or keep half of a seal. A seal of an earlier epoch proves nothing without another copy."""
        with suppress(FileNotFoundError), opened(self.folder / "seals", os.O_WRONLY | os.O_SYNC) as table:
            try:
                os.pwrite(table, (self.epoch() + 1).to_bytes(4), 0)
            except OSError:  # a full disk must not keep the brick from starting
                os.ftruncate(table, 0)
                os.fsync(table)

    def seal(self, inode: int, gfid: str) -> Seal | None:
        slot = self._read(inode)
        if slot[:16] != uuid.UUID(gfid).bytes or slot[_SEAL.size :] != _check(slot[: _SEAL.size]):
            return None
        _, size, small, *times, epoch = _SEAL.unpack_from(slot)
        return Seal(gfid, size, small, Stamp(*times), epoch)

    def put(self, inode: int, seal: Seal) -> None:
        packed = _SEAL.pack(
            uuid.UUID(seal.gfid).bytes, seal.size, seal.digest, *astuple(seal.stamp), seal.epoch
        )
        self._write(inode, packed + _check(packed))

    def forget(self, inode: int, gfid: str) -> None:
        if self.seal(inode, gfid):
            self._write(inode, bytes(_SLOT))
        self.blocks(gfid).unlink(missing_ok=True)

    def blocks(self, gfid: str) -> Path:
        return self.folder / gfid[:2] / gfid

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Makes the brick's changes of sealed files wait, so hold it briefly."""
        self.folder.mkdir(mode=0o700, exist_ok=True)
        with opened(self.folder / "seals", os.O_WRONLY | os.O_CREAT) as table:
            fcntl.flock(table, fcntl.LOCK_EX)
            yield

    def _read(self, inode: int) -> bytes:
        with suppress(FileNotFoundError), opened(self.folder / "seals", os.O_RDONLY) as table:
            return os.pread(table, _SLOT, inode * _SLOT)
        return b""

    def _write(self, inode: int, slot: bytes) -> None:
        with opened(self.folder / "seals", os.O_WRONLY) as table:
            os.pwrite(table, slot, inode * _SLOT)


@contextmanager
def opened(path: Path | str, flags: int) -> Iterator[int]:
    descriptor = os.open(path, flags, 0o600)
    try:
        yield descriptor
    finally:
        os.close(descriptor)
