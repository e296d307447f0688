"""Which replica sets leave a shrinking volume, and whether the others have room. Pure.

The sidecars decide with these functions, and the stack's preview uses them to predict the result.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from .witnesses import is_witness

RESERVE: Final = 0.02
"""Part of a disk that a removal may not fill; glusterfs itself keeps the last 1 % (storage.reserve)."""

_GIB: Final = 1 << 30


class Disk(NamedTuple):
    """Bytes of a node's disk; None if not known."""

    used: int | None
    free: int | None


@dataclass(frozen=True, slots=True)
class Removal:
    needed: int
    """The bytes on the leaving sets, which have to move."""
    room: float
    """The bytes that the remaining sets can take; negative if they are already too full."""

    @property
    def too_much(self) -> str:
        """Why the remaining sets cannot take the data; empty if they can."""
        if self.needed <= self.room:
            return ""
        return (
            f"{self.needed / _GIB:.1f} GiB are on their disks, and the others have room for"
            f" {max(0.0, self.room) / _GIB:.1f} GiB"
        )


def leaving_sets(
    sets: Sequence[Sequence[int | None]], wanted: Collection[int], leaving: Collection[int]
) -> set[int]:
    """Returns the indices of the surplus sets, preferring those with the most leaving nodes.

    A spare may have replaced a leaving node, and a leaving node may have moved to another set. So the desired
    number of sets decides what is removed, not the leaving nodes alone. Only complete sets are removed.

    `sets` lists each set's nodes, with None for a foreign host. `wanted` are the nodes that should hold a
    brick.

    >>> leaving_sets([[1, 2], [3, 4], [5, 6]], {1, 2, 3, 4}, {5, 6})
    {2}
    >>> leaving_sets([[1, 2], [3, 4]], {1, 2, 1001}, {3, 4})
    {1}
    """
    if not sets:
        return set()
    too_many = len(sets) - (sum(map(is_witness, wanted)) or -(-len(wanted) // len(sets[0])))
    gone = [sum(node in leaving for node in one) for one in sets]
    order = sorted(range(len(sets)), key=lambda i: (-gone[i], -i))
    return {i for i in order[: max(0, too_many)] if gone[i]}


def weigh(leaving: Iterable[Sequence[Disk]], staying: Iterable[Sequence[Disk]]) -> Removal | None:
    """Compares the leaving sets' data with the room on the others; None unless all disks are known."""
    needed, kept = [held(one) for one in leaving], list(staying)
    sizes, free = [held(one) for one in kept], [_known(min, (disk.free for disk in one)) for one in kept]
    if any(value is None for value in (*needed, *free, *sizes)):
        return None
    room = sum(value or 0 for value in free)
    keep = RESERVE * (room + sum(value or 0 for value in sizes))
    return Removal(sum(value or 0 for value in needed), room - keep)


def held(disks: Iterable[Disk]) -> int | None:
    """Returns the bytes of one set's data; None unless all its disks are known. The disks hold the same data,
    so the fullest one counts."""
    return _known(max, (disk.used for disk in disks))


def _known(choose: Callable[[list[int]], int], values: Iterable[int | None]) -> int | None:
    found = list(values)
    known = [value for value in found if value is not None]
    return choose(known) if len(known) == len(found) else None
