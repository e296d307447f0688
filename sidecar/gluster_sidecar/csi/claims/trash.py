"""Chooses the entries of the trash whose removal ends a shortage."""

from __future__ import annotations

import logging
import math
import os
import re
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.claims import DATA, State

from . import tree
from .bricks import Room
from .records import Record

log = logging.getLogger(__name__)

RESERVE: Final = 0.03
"""The share of each replica set that Jobs and copies leave to the applications."""
INODES: Final = -1
MEASUREMENT_SECONDS: Final = 600.0
"""How long a measurement is used. A rebalance moves the trash's files too."""
_LAST_BYTES: Final = 1 << 20
_REPLICA_SET: Final = re.compile(rb"<REPLICATE:[^>]*-replicate-([0-9]+)>")

Amounts = Counter[int]
"""Bytes by the index of their replica set, and the number of inodes under `INODES`."""
Goal = Callable[[Amounts], bool]
"""Says whether it is enough to free these amounts."""


def spare(room: Room) -> int:
    return max(0, room.free - int(RESERVE * room.size))


def writable(rooms: Sequence[Room], freed: Amounts | None = None, *, in_batches: bool = False) -> int:
    """Returns how many bytes of new files fit. GlusterFS leads single files away from a replica set that
    fills up, but batches spread by the sets' sizes. A set that is quite full refuses its share of both.

    >>> [writable([Room(100 << 20, mib << 20), Room(100 << 20, 60 << 20)]) >> 20 for mib in (60, 11, 0)]
    [114, 65, 0]
    >>> writable([Room(100 << 20, 11 << 20), Room(100 << 20, 60 << 20)], in_batches=True) >> 20
    20
    """
    rooms = [Room(room.size, room.free + (freed[index] if freed else 0)) for index, room in enumerate(rooms)]
    total = sum(room.size for room in rooms)
    limiting = (room for room in rooms if in_batches or not spare(room))
    shares = (max(spare(room), room.free - _LAST_BYTES) * total // max(room.size, 1) for room in limiting)
    return min([sum(map(spare, rooms)), *shares])


def room_for_files(rooms: Sequence[Room], needed: int, *, in_batches: bool = False) -> Goal:
    return lambda freed: writable(rooms, freed, in_batches=in_batches) >= needed


def expendable(records: Collection[Record], keeps_trash: bool) -> list[Record]:
    """Returns the entries that may go early, in the order in which they should."""
    needed = {record.needs for record in records}
    entries = [
        record
        for record in records
        if record.state is State.TRASHED and record.id not in needed and not record.aside
        if record.is_snapshot or not keeps_trash
    ]
    return sorted(entries, key=lambda record: (not record.is_snapshot, record.trashed, record.created))


def being_removed(records: Collection[Record]) -> set[str]:
    needed = {record.needs for record in records}
    return {record.id for record in records if record.state is State.REMOVING} - needed


def purgeable(records: Collection[Record], keeps_trash: bool) -> set[str]:
    """Returns the IDs of the entries whose space a write can count on."""
    return being_removed(records) | {entry.id for entry in expendable(records, keeps_trash)}


@dataclass(slots=True)
class _Measurement:
    rest: Iterator[Amounts]
    amounts: Amounts = field(default_factory=Counter)


class Selector:
    """Measures the entries' blocks, as a meter counts holes and knows no replica sets. It reads only as many
    files as a choice needs."""

    def __init__(self, hidden: Path) -> None:
        self._hidden, self._advanced = hidden, 0.0
        self._measurements: dict[tuple[Record, int], _Measurement] = {}

    def retain(self, entries: Collection[Record]) -> None:
        """Forgets the measurements of all other entries, and old ones."""
        kept = set(entries) if time.monotonic() - self._advanced < MEASUREMENT_SECONDS else set()
        self._measurements = {key: value for key, value in self._measurements.items() if key[0] in kept}

    def select(
        self, entries: Sequence[Record], sets: int, goal: Goal, seconds: float = math.inf
    ) -> list[Record] | None:
        """Returns the first entries that reach the goal, without those that it can do without. The list is
        empty if all together fall short. Returns None after `seconds`, and the next call goes on."""
        deadline, total, chosen = time.monotonic() + seconds, Amounts(), dict[Record, Amounts]()
        for entry in entries:
            if goal(total):
                break
            measurement = self._measurements.setdefault(
                (entry, sets), _Measurement(_allocations(self._hidden / entry.id / DATA, sets))
            )
            while not goal(measurement.amounts) and (more := next(measurement.rest, None)) is not None:
                measurement.amounts += more
                self._advanced = time.monotonic()
                if self._advanced > deadline:
                    return None
            chosen[entry] = measurement.amounts
            total += measurement.amounts
        if not goal(total):
            return []
        for entry in reversed([*chosen]):
            if goal(total - chosen[entry]):
                total -= chosen.pop(entry)
        return [*chosen]


def _allocations(top: Path, sets: int) -> Iterator[Amounts]:
    """Yields what each folder and file takes. What cannot be read counts as nothing."""
    links = Counter[int]()
    try:
        for listing in tree.walk(top, lambda entry: entry.stat(follow_symlinks=False)):
            yield Counter({INODES: sets * len(listing.folders)})
            for name, status in listing.files.items():
                if status.st_nlink > 1:  # only its last link frees a file
                    links[status.st_ino] += 1
                    if links[status.st_ino] != status.st_nlink:
                        continue
                places = _replica_sets(f"{tree.path_of(listing.handle)}/{name}", sets)
                yield Counter({INODES: 1, **dict.fromkeys(places, 512 * status.st_blocks // len(places))})
    except OSError as error:
        log.warning("cannot measure %s in the trash: %s", top.parent.name, error)


def _replica_sets(path: str, sets: int) -> Sequence[int]:
    """Returns the set that has the file, or all if the client does not say."""
    if sets > 1:
        with suppress(OSError):
            if match := _REPLICA_SET.search(os.getxattr(path, "glusterfs.pathinfo", follow_symlinks=False)):
                return [int(match[1])]
    return range(sets)
