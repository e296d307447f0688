"""Purges the trash early, where that frees room which a write, a copy or a Job needs."""

from __future__ import annotations

import logging
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Final

from . import room_requests, shortages, trash, workplaces
from .bricks import Bricks, Room
from .meter import Meter
from .provisioner import Provisioner
from .records import Record
from .room_requests import Policy
from .shortages import LOW, NOISE_BYTES, NOISE_INODES, Growth, Shortage
from .trash import INODES
from .volume import NO_LIMIT

log = logging.getLogger(__name__)

MEASURING_SECONDS: Final = 2.0
"""How long a round may read the trash. Waiting writes get no news meanwhile."""


@dataclass(frozen=True, slots=True)
class _Demand:
    """What a PVC's meter says in one round."""

    used: int
    taken: int
    requested: int = 0
    """The bytes of a write that has waited."""
    is_blocked: bool = False
    is_writing: bool = False


class Purger:
    """One thread calls `round`. `purge` gets an entry of the trash, and why it must go."""

    def __init__(self, provisioner: Provisioner, purge: Callable[[Record, str], None]) -> None:
        self._provisioner, self._purge, self._root = provisioner, purge, provisioner.store.root
        self._scratch, self._bricks = self._root / workplaces.FOLDER, Bricks(self._root)
        self._selector, self._growth = trash.Selector(self._root), Growth()
        self._entries: list[Record] = []
        self._demands: dict[Record, _Demand] = {}
        self._exhausted: set[int] = set()
        """The full replica sets that the trash cannot relieve. No write waits for them."""
        self._is_freeing = False

    def round(self, claims: Sequence[Record], keeps_trash: bool) -> dict[str, int]:
        """Returns the usage beyond which a PVC's writes must wait, for those that can get there."""
        with _logging_errors("Jobs"):
            self._offer(Policy(keeps_trash))
        records = self._provisioner.store.all()
        if (entries := trash.expendable(records, keeps_trash)) != self._entries:
            self._entries, self._exhausted = entries, set()
        self._selector.retain(entries)
        self._is_freeing = bool(trash.being_removed(records) - self._provisioner.unremoved)
        if not (entries or self._is_freeing):
            self._demands = {}
            self._growth.forget()
            return {}
        volume, least = os.statvfs(self._root), min(map(trash.spare, self._bricks.rooms()))
        inodes = Room(volume.f_files, volume.f_ffree)
        self._read_demands([claim for claim in claims if claim.size > least or _has_run_out(inodes)])
        rooms = self._bricks.rooms()  # after the meters, or the writes in between would count as room
        self._serve_writes(rooms, inodes)
        self._serve_growth(rooms, inodes)
        self._serve_jobs(rooms)
        return self._backed(rooms)

    def _offer(self, policy: Policy) -> None:
        """Prepares for the Jobs' requests while the disks still have room for that."""
        if room_requests.read_policy(self._root) != policy:
            room_requests.write_policy(self._root, policy)
        if not Meter(self._scratch).terms().limit:
            self._scratch.mkdir(0o700, exist_ok=True)
            Meter(self._scratch).set(limit=NO_LIMIT)

    def _read_demands(self, claims: Sequence[Record]) -> None:
        earlier, self._demands = self._demands, {}
        for claim in claims:
            with _logging_errors(claim.id):
                meter = Meter(self._root / claim.id)
                counters, reported = meter.counters(), meter.take_wanted()
                before = earlier.get(claim, _Demand(0, counters.taken))
                self._demands[claim] = _Demand(
                    max(0, meter.terms().base + counters.net),
                    counters.taken,
                    reported or (before.requested if counters.taken == before.taken else 0),
                    # A request counts from its second report: the first can outlive its wait.
                    is_blocked=bool(reported and before.requested),
                    is_writing=counters.taken != before.taken,
                )

    def _serve_writes(self, rooms: Sequence[Room], inodes: Room) -> None:
        full = {index for index, room in enumerate(rooms) if room.free <= shortages.margin(index, room)}
        self._exhausted &= full
        for claim, demand in self._demands.items():
            title = claim.title or claim.id
            # The client does not say which set has the file.
            for index, room in enumerate(rooms) if demand.is_blocked else ():
                if not self._relieve(shortages.of_write(title, demand.requested, index, room), rooms):
                    self._note_exhausted(index, rooms)
            if demand.is_writing and _has_run_out(inodes):
                goal = shortages.freeing(INODES, NOISE_INODES)
                self._relieve(Shortage(f"PVC {title} needs its inodes", (goal,)), rooms)

    def _note_exhausted(self, index: int, rooms: Sequence[Room]) -> None:
        if (lacking := shortages.margin(index, rooms[index]) - rooms[index].free) >= 0:
            goal = shortages.freeing(index, lacking + NOISE_BYTES)
            if self._selector.select(self._entries, len(rooms), goal, MEASURING_SECONDS) == []:
                self._exhausted.add(index)

    def _serve_growth(self, rooms: Sequence[Room], inodes: Room) -> None:
        self._growth.observe(resources := {**dict(enumerate(rooms)), INODES: inodes})
        # Jobs and copies say how many bytes they need, so their speed is no forecast.
        is_announced = bool(self._provisioner.copies.bytes_left() or workplaces.folders(self._scratch))
        for key in resources:
            shortage = self._growth.shortage(key, looks_ahead=key == INODES or not is_announced)
            if shortage and not self._relieve(shortage, rooms):
                self._growth.settle(key)

    def _serve_jobs(self, rooms: Sequence[Room]) -> None:
        needs = []
        with _logging_errors("Jobs"):
            needs = [("a restore", needed, False) for needed in room_requests.pending(self._scratch)]
        # What a copy has left includes holes, so it counts only once room is low.
        if any(room.free < LOW * room.size for room in rooms):
            needs.append(("a snapshot or clone", self._provisioner.copies.bytes_left(), True))
        for who, needed, in_batches in needs:
            if needed > trash.writable(rooms, in_batches=in_batches):
                goal = trash.room_for_files(rooms, needed, in_batches=in_batches)
                self._relieve(Shortage(f"{who} needs its space", (goal,)), rooms)

    def _relieve(self, shortage: Shortage | None, rooms: Sequence[Room]) -> bool:
        """Returns whether room may be coming. Nothing more is purged until it has come."""
        if shortage and not self._is_freeing:
            self._is_freeing = self._frees_scratch() or self._frees_trash(shortage, rooms)
        return self._is_freeing

    def _frees_scratch(self) -> bool:
        has_remains = workplaces.retire_dead(self._scratch)  # no grace: the trash would go instead
        return has_remains and workplaces.FOLDER not in self._provisioner.unremoved

    def _frees_trash(self, shortage: Shortage, rooms: Sequence[Room]) -> bool:
        for goal in shortage.goals:
            chosen = self._selector.select(self._entries, len(rooms), goal, MEASURING_SECONDS)
            if chosen and not self._has_more_room(rooms):
                for entry in chosen:
                    self._purge(entry, shortage.cause)
            if chosen != []:
                return True
        return False

    def _has_more_room(self, rooms: Sequence[Room]) -> bool:
        self._bricks.commit()
        pairs = zip(rooms, self._bricks.rooms(), strict=False)
        return any(after.free > before.free + NOISE_BYTES for before, after in pairs)

    def _backed(self, rooms: Sequence[Room]) -> dict[str, int]:
        """A file must fit on one set, so the fullest counts."""
        watched = {index: room for index, room in enumerate(rooms) if index not in self._exhausted}
        if not watched:
            return {}
        allowance = min(_allowance(index, room) for index, room in watched.items())
        backed = {}
        for claim, demand in self._demands.items():
            # A write goes on, to succeed or to fail, once the trash has nothing more for it.
            granted = demand.requested if demand.is_blocked and not self._is_freeing else 0
            if (usage := demand.used + granted + allowance) < claim.size:
                backed[claim.id] = max(1, usage)
        return backed


def _allowance(index: int, room: Room) -> int:
    """How much a PVC may write before the next round."""
    return max(trash.spare(room), room.free // 2) if room.free > shortages.margin(index, room) else 0


def _has_run_out(inodes: Room) -> bool:
    return inodes.free < NOISE_INODES < inodes.size


@contextmanager
def _logging_errors(whom: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        log.warning("cannot make room for %s: %s", whom, error)
