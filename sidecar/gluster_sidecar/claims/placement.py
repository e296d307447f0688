"""Chooses the replica set for each new folder, and counts the promises by set. Methods raise OSError."""

from __future__ import annotations

import errno
import threading
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from gluster_sidecar.contract.claims import Placement, folder_id
from gluster_sidecar.contract.homes import CROWDED
from gluster_sidecar.contract.refusal import Code, Refusal

from .store import homes
from .store.bricks import Room
from .store.catalog import Store
from .store.homes import Home, ReplicaSet
from .store.records import Record


def relative(record: Record) -> str:
    """Returns the ID of the folder whose home a snapshot, a view or set-aside files share; else empty."""
    if record.aside:
        return folder_id(record.aside.folder)
    return record.origin if record.is_snapshot or record.is_view else ""


def fullness(replica_set: ReplicaSet) -> float:
    """Returns the used share of its bytes or of its inodes, whichever is higher."""
    rooms = filter(None, (replica_set.room, replica_set.inodes))
    return max((1 - room.free / room.size for room in rooms if room.size), default=0.0)


def spread(record: Record) -> Record:
    return replace(record, parameters=replace(record.parameters, placement=Placement.SPREAD))


def _create(folder: Path, home: Home, *, is_first_attempt: bool) -> None:
    """Two sets must never have the same name. Only a first attempt may skip those that are down."""
    try:
        homes.create(folder, home)
    except OSError as error:
        if error.errno != errno.ENOTCONN or not is_first_attempt:
            raise
        homes.create(folder, home, is_nowhere_else=True)


class Placer:
    """`kept` returns the bytes of the trash by ID. `overcommit` is in percent; 0 for no bound."""

    def __init__(self, store: Store, overcommit: int, kept: Callable[[], Mapping[str, int]]) -> None:
        self._store, self._overcommit, self._kept = store, overcommit, kept
        self.lock = threading.Lock()
        """Held from the choice of a home until the store has noted it."""
        self.leaving = frozenset[str]()
        """The bricks of the replica sets that a shrink is about to drain."""
        self._unfinished = set[str]()
        """The IDs that may have a folder without a record. `Store.load` removes those of earlier terms."""

    def is_leaving(self, replica_set: ReplicaSet) -> bool:
        return replica_set.is_leaving or not self.leaving.isdisjoint(replica_set.bricks)

    def place(self, record: Record) -> tuple[Record, Home | None]:
        """Returns a new record as it must be stored, and its home. Raises Refusal during an outage."""
        if other := relative(record):
            return record, self._store.home(other)
        if not (sets := homes.sets(self._store.root)):
            return record, None
        up = {replica_set: replica_set.room for replica_set in sets if replica_set.room}
        if up and 2 * record.size > max(room.size for room in up.values()):
            record, why = spread(record), "it asks for more than half of a set"
        elif record.parameters.placement is Placement.SPREAD:
            why = "its class says so"
        elif self._store.lacks_records:
            why = ""
        elif chosen := self._roomiest(record, up, len(sets)):
            return record, Home(chosen.name, record.id)
        else:
            why = "no healthy set has the room for it"
        if down := [str(number) for number, each in enumerate(sets, start=1) if each not in up]:
            cause = "the controller has restarted since, so an earlier attempt may have put the PVC there"
            raise Refusal(
                Code.UNAVAILABLE,
                f"replica set {', '.join(down)} is down, and "
                + (f"the PVC must be spread over all sets, because {why}" if why else cause)
                + "; it is bound when the set is back",
            )
        return record, None

    def settle(self, record: Record, home: Home | None) -> Record:
        """Creates the folder and writes the record. A folder from an earlier attempt stays where it is."""
        folder, is_retry = self._store.folder(record.id), record.id in self._unfinished
        self._unfinished.add(record.id)
        with suppress(homes.NotYet, FileExistsError):
            if home and (other := relative(record)):
                homes.create_beside(folder, self._store.folder(other))
            elif home:
                _create(folder, home, is_first_attempt=not (is_retry or self._store.lacks_records))
        try:
            if home or is_retry:
                self._store.refresh_home(record.id)
        except FileNotFoundError:  # `write` makes a spread one
            self._store.note_home(record.id, None)
        written = self._store.write(record)
        self._unfinished.discard(record.id)
        return written

    def expanded(self, record: Record, more: int) -> Record:
        """Returns the record of a PVC that grows by `more`. It asks to be spread if its home cannot promise
        that, and `space.releases` does the rest."""
        if self._overcommit and (home := self._store.home(record.id)):
            sets = homes.sets(self._store.root)
            its = {each: each.room for each in sets if each.name == home.set and each.room}
            if len(sets) > 1 and any(left < more for left in self._unpromised(its, len(sets)).values()):
                return spread(record)
        return record

    def _roomiest(self, record: Record, up: Mapping[ReplicaSet, Room], all_sets: int) -> ReplicaSet | None:
        """A crowded set comes last, because it would soon release the home."""
        left = self._unpromised(up, all_sets)
        fit = [
            each
            for each in up
            if not self.is_leaving(each) and (left[each] >= record.size or not self._overcommit)
        ]
        return max(fit, key=lambda each: (fullness(each) < CROWDED, left[each], up[each].free), default=None)

    def _unpromised(self, rooms: Mapping[ReplicaSet, Room], all_sets: int) -> dict[ReplicaSet, int]:
        """Each set bears an equal part of what is spread."""
        kept, promised = self._by_set(self._kept()), self._by_set(self._store.promises())

        def part(amounts: Counter[str], name: str) -> int:
            return amounts[name] + amounts[""] // all_sets

        percent = self._overcommit or 100
        return {
            each: (room.size - part(kept, each.name)) * percent // 100 - part(promised, each.name)
            for each, room in rooms.items()
        }

    def _by_set(self, amounts: Mapping[str, int]) -> Counter[str]:
        sums = Counter[str]()
        for identity, amount in amounts.items():
            sums[home.set if (home := self._store.home(identity)) else ""] += amount
        return sums
