"""Follows the bricks' journals of changes (server-journal.c in sidecar/glusterfs). They know no claims."""

from __future__ import annotations

import struct
from collections.abc import Generator, Iterator
from dataclasses import dataclass
from enum import IntEnum
from typing import Final, NamedTuple

from gluster_sidecar.claims.store.bricks import Bricks

_RECORD: Final = struct.Struct(">QQQBB")
_DOWN: Final = 1
"""In place of a position. No journal has it."""
LONGEST_WRITE: Final = 4 << 20
"""No request is longer. An arbiter gets one byte in place of each."""


class Kind(IntEnum):
    ATTRIBUTES = 0
    WRITTEN = 1
    ERASED = 2
    NAME = 3
    MISSED = 4
    """A copy that runs has missed a change, so what was read of the inode may be stale."""
    GAP = 255
    """Anything may have changed."""


class Change(NamedTuple):
    kind: int
    inode: int = 0
    start: int = 0
    end: int = 0
    name: bytes = b""


@dataclass(slots=True)
class Journal:
    bricks: Bricks
    positions: dict[str, int]
    """By brick. With these, another process can go on for 15 minutes."""

    def changes(self) -> Iterator[Change]:
        """Yields those since the last call, and those under way; most of them several times."""
        sets = self.bricks.sets()
        names = {brick for copies in sets for brick in copies}
        is_whole = names == self.positions.keys()
        self.positions = {brick: self.positions.get(brick, _DOWN) for brick in names}
        for copies in sets:
            witnesses = absent = 0
            written: set[tuple[int, int]] = set()
            for number, brick in enumerate(copies):
                before = self.positions[brick]
                witnesses += yield from self._read(brick, written, follows_gap=witnesses < number)
                absent += before == self.positions[brick] == _DOWN
            # With three copies, a change needs two, so any two know of it.
            is_whole &= 2 * witnesses > len(copies) or 0 < witnesses == len(copies) - absent
        if not is_whole:
            yield Change(Kind.GAP)

    def _read(
        self, brick: str, written: set[tuple[int, int]], *, follows_gap: bool
    ) -> Generator[Change, None, bool]:
        """Returns whether nothing is missing. `written` collects the inodes and offsets of the set's writes.

        An arbiter is the last of its set. If a full copy's records are missing, it alone may know of a write.
        """
        end = None
        while end is None or self.positions[brick] < end:
            page = self.bricks.page(brick, self.positions[brick])
            if page is None or page.position != self.positions[brick]:
                self.positions[brick] = page.position if page else _DOWN
                return False
            end, at = end or page.end, 0
            while (name_at := at + _RECORD.size) <= len(page.records):
                inode, offset, length, kind, name_length = _RECORD.unpack_from(page.records, at)
                if len(name := page.records[name_at : name_at + name_length]) < name_length:
                    break
                at = name_at + name_length
                if kind == Kind.WRITTEN:
                    if follows_gap and length == 1 and (inode, offset) not in written:
                        length = LONGEST_WRITE
                    written.add((inode, offset))
                if kind != Kind.MISSED or self.positions.get(name.decode()) != _DOWN:
                    yield Change(kind, inode, offset, offset + length, name)
            self.positions[brick] += at
        return True
