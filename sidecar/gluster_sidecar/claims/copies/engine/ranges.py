"""Copies parts of a file, and reads no hole. What the bricks do not copy is read and written."""

from __future__ import annotations

import ctypes
import errno
import os
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.common.system import libc

from . import on_bricks
from .files import BLOCK, Pace

END: Final = 2**63 - 1
CHUNK: Final = 1 << 20
SYNC_BYTES: Final = 16 << 20
"""An application's fsync may have to wait for all that the copy has left unsynced on that disk."""
CLONE_BYTES: Final = 128 << 20
"""Of one request, while the bricks' file system shares the blocks instead of copying them."""
CLONE_GAIN: Final = 64
"""That is about so many times as fast."""
_PUNCH_HOLE: Final = 3

Range = tuple[int, int]


def copy(
    source: int,
    target: int,
    ranges: Iterable[Range],
    size: int,
    pace: Pace,
    most: int = END,
    *,
    asks_bricks: bool = False,
) -> int:
    """Makes the target as long as `size`, and like the source in these ascending ranges.

    Stops after about `most` bytes, and returns the offset up to which it is done.
    """
    writer, done, unsynced = _Writer(source, target, os.fstat(target).st_size, pace), 0, 0
    os.posix_fadvise(source, 0, 0, os.POSIX_FADV_RANDOM)
    if asks_bricks:
        writer.gfid = on_bricks.gfid_of(source)
        writer.resize(size)  # so all that a declined request may leave behind gets overwritten
    for done, amount in (step for span in ranges for step in writer.copy(span, size)):  # noqa: B007
        if (unsynced := unsynced + amount) >= SYNC_BYTES:
            os.fdatasync(target)
            unsynced = 0
        if (most := most - amount) <= 0:
            break
    writer.resize(size)
    return done


@dataclass(slots=True)
class _Writer:
    source: int
    target: int
    length: int
    pace: Pace
    gfid: str = ""
    """The source's, if the bricks may copy it."""
    _stride: int = SYNC_BYTES

    def resize(self, size: int) -> None:
        if self.length != size:
            os.ftruncate(self.target, size)
            self.length = size

    def copy(self, span: Range, size: int) -> Iterator[tuple[int, int]]:
        """Yields after each step the offset that it has reached, and its work in bytes."""
        for start, end, is_data in _pieces(self.source, span, size):
            if is_data:
                yield from self._copy_data(start, end)
            else:
                self.pace(0)
                self._erase(min(start, size), min(end, size))
                yield end, 0

    def _copy_data(self, start: int, end: int) -> Iterator[tuple[int, int]]:
        while start < end:
            stop = min(end, (start // self._stride + 1) * self._stride)
            if self.gfid and (outcome := on_bricks.copy(self.gfid, self.target, start, stop)):
                self.pace(outcome.bytes_read)
                is_cloned = CLONE_GAIN * outcome.bytes_read < stop - start
                self._stride = CLONE_BYTES if is_cloned else SYNC_BYTES
                yield stop, max(outcome.bytes_read, (stop - start) // CLONE_GAIN)
            else:
                for at in range(start, stop, CHUNK):
                    self._send(at, amount := min(CHUNK, stop - at))
                    yield at + amount, amount
            start = stop

    def _send(self, start: int, amount: int) -> None:
        self.pace(amount)
        block = os.pread(self.source, amount, start)
        if block != bytes(len(block)) or 0 < len(block) < BLOCK:
            if os.pwrite(self.target, block, start) < len(block):
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            self.length = max(self.length, start + len(block))
        else:
            self._erase(start, start + amount)

    def _erase(self, start: int, end: int) -> None:
        if (length := min(end, self.length) - start) > 0:
            libc.call("fallocate", self.target, _PUNCH_HOLE, ctypes.c_int64(start), ctypes.c_int64(length))


def _pieces(source: int, span: Range, size: int) -> Iterator[tuple[int, int, bool]]:
    """Divides a range into holes and data."""
    at, end = span[0], min(span[1], size)
    while at < end:
        data, hole = _next_data(source, at, end) if end - at > BLOCK else (at, end)
        if at < data:
            yield at, data, False
        if data < hole:
            yield data, hole, True
        at = hole
    if at < span[1]:
        yield at, span[1], False


def _next_data(source: int, at: int, end: int) -> Range:
    try:
        data = min(os.lseek(source, at, os.SEEK_DATA), end)
        return data, min(os.lseek(source, data, os.SEEK_HOLE), end)
    except OSError as error:
        if error.errno != errno.ENXIO:
            raise
    return end, end
