"""Gives stored PVCs their homes, and releases homes so that none traps its PVC: see `contract.homes`.

Nothing here is stored. Each round finds the same reasons again, and the next look at a folder finishes a
release that the volume option names.
"""

from __future__ import annotations

import logging
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.placement import fullness, relative
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store import homes, records, tree
from gluster_sidecar.claims.store.homes import Home, ReplicaSet
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.claims.usage.auditor import has_meter
from gluster_sidecar.claims.usage.recount import Recount
from gluster_sidecar.contract.claims import Placement, State
from gluster_sidecar.contract.homes import CROWDED, MOST_GROUPS, Request

from . import workplaces
from .purger import allowance

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 1.0
REASON: Final = "StorageHomeReleased"
CRITICAL: Final = 0.95
"""From this share on, no rebalance is fast enough, and every PVC that can still grow is released."""
MORE_ROOM: Final = 1.5
"""A release is worth it if another replica set has this many times the free share."""
FILLS: Final = "its replica set is filling up"


def is_crowded(used: float, emptiest: float) -> bool:
    """Takes the used shares of a replica set and of the emptiest other one.

    >>> is_crowded(0.79, 0.0), is_crowded(0.8, 0.5), is_crowded(0.9, 0.88), is_crowded(0.99, 0.95)
    (False, True, False, True)
    """
    return used >= CROWDED and 1 - emptiest > MORE_ROOM * (1 - used)


def groups_to_shed(name: str, used: Mapping[str, float], groups: Mapping[Home, float]) -> Iterator[str]:
    """Yields the largest groups of that replica set, until it would not be crowded after a rebalance. `used`
    has each set's used share, and `groups` the share of a set that each group takes.

    >>> groups = {Home("a", "small"): 0.1, Home("a", "large"): 0.4}
    >>> [*groups_to_shed("a", {"a": 0.85, "b": 0.0}, {**groups, Home("a", "medium"): 0.35})]
    ['large']
    >>> [*groups_to_shed("a", {"a": 0.85, "b": 0.0}, groups)]
    []
    """
    fixed = {each: sum(share for home, share in groups.items() if home.set == each) for each in used}
    # Sparse files and shared blocks take less than their meters say.
    scale = min(1.0, used[name] / (fixed[name] or 1.0))
    fixed = {each: min(share, used[each]) for each, share in fixed.items()}
    for home in sorted((home for home in groups if home.set == name), key=lambda home: -groups[home]):
        spread = (sum(used.values()) - sum(fixed.values())) / len(used)
        if not is_crowded(fixed[name] + spread, min(fixed[each] for each in used if each != name) + spread):
            return
        fixed[name] -= scale * groups[home]
        yield home.group


class Releases:
    """One thread calls `round`. It raises OSError. `announce` gets the reason and text of an Event."""

    def __init__(
        self, provisioner: Provisioner, recount: Recount, announce: Callable[[Record, str, str], None]
    ) -> None:
        self._provisioner, self._store, self._placer = provisioner, provisioner.store, provisioner.placer
        self._recount, self._announce = recount, announce
        self._wanted: dict[str, str] = {}
        """Why each group is being released."""
        self.backed: Mapping[str, int] = {}
        """The usage beyond which a PVC's writes must wait for its release, as in `Purger.round`."""

    def round(self, leaving: frozenset[str]) -> Request:
        """`leaving` has the bricks that a shrink is about to drain."""
        with self._placer.lock:
            self._placer.leaving = leaving
        sets = homes.sets(self._store.root)
        if not sets or self._store.lacks_records or not all(each.room for each in sets):
            self._wanted, self.backed = {}, {}  # a spread PVC would need the set that is down
            return Request()
        can_begin = not any(each.has_old_clients for each in sets)
        if len(sets) == 1:
            self._wanted, self.backed = {}, {}
            return Request(can_begin, are_marked=self._mark_all())
        self.backed = dict(self._backed(sets))
        folders = self._finish_releases(sets)
        for group, why in self._reasons(sets, folders):
            if len(self._wanted) < MOST_GROUPS:
                self._wanted.setdefault(group, why)
        occupied = {home.set for home in folders.values()}
        cleared = (each for each in sets if self._placer.is_leaving(each) and each.name not in occupied)
        bricks = frozenset(brick for each in cleared for brick in each.bricks)
        return Request(can_begin, releases=tuple(sorted(self._wanted)), cleared=bricks)

    def _mark_all(self) -> bool:
        """Returns whether all have their marks that should."""
        known = {record.id: record for record in self._store.all()}
        for record in known.values():
            if not self._store.home(record.id) and (group := _group_for(record, known)):
                if not self._provisioner.copies.leads():
                    return False
                try:
                    with tree.unless_gone():
                        homes.mark(self._store.folder(record.id), group)
                        self._store.refresh_home(record.id)
                except homes.NotYet:
                    return False
        return True

    def _finish_releases(self, sets: Sequence[ReplicaSet]) -> dict[Path, Home]:
        """Returns the folders that still have a home."""
        folders = {}
        for record in self._store.all():
            home = self._store.home(record.id)
            if home and home.group in self._wanted:
                with tree.unless_gone():
                    home = self._store.refresh_home(record.id)
            if home:
                folders[self._store.folder(record.id)] = home
        if self._wanted or self._placer.leaving or self.backed:
            for place in workplaces.folders(self._store.root / workplaces.FOLDER):
                with tree.unless_gone():
                    if its := homes.of(place):
                        folders[place] = its
        folders |= dict(self._unlisted(sets, folders))
        done = self._wanted.keys() - {home.group for home in folders.values()}
        for record in self._store.all() if done else ():
            if record.id in done and record.state is State.READY:
                why = self._wanted[record.id]
                text = f"PVC {record.title} is spread over all replica sets from now on, because {why}"
                self._announce(record, REASON, text)
        self._wanted = {group: why for group, why in self._wanted.items() if group not in done}
        return folders

    def _unlisted(
        self, sets: Sequence[ReplicaSet], known: Mapping[Path, Home]
    ) -> Iterator[tuple[Path, Home]]:
        """Yields the further homes of the sets that await their drain, such as one with a damaged record."""
        for each in sets:
            if self._placer.is_leaving(each) and not each.is_leaving:
                for name in filter(records.ID.fullmatch, homes.names(self._store.root, each.name)):
                    with tree.unless_gone():
                        if (folder := self._store.folder(name)) not in known and (home := homes.of(folder)):
                            yield folder, home

    def _reasons(self, sets: Sequence[ReplicaSet], folders: Mapping[Path, Home]) -> Iterator[tuple[str, str]]:
        """Yields the groups to release, the most urgent first, and why."""
        known = {record.id: record for record in self._store.all()}
        for crowded in _crowded(sets):
            for folder, home in folders.items():
                record = known.get(folder.name)
                grows = record and (has_meter(record) or record.state is State.CREATING)
                is_workplace = folder.parent != self._store.root  # no meter says how much a Job will write
                if home.set == crowded.name and (is_workplace or (grows and fullness(crowded) >= CRITICAL)):
                    yield home.group, FILLS
            yield from ((group, FILLS) for group in self._largest(crowded, sets))
        leaving = {each.name for each in sets if self._placer.is_leaving(each)}
        for home in folders.values():
            if home.set in leaving:
                yield home.group, "its replica set leaves the storage"
        yield from self._misfits(known)

    def _misfits(self, known: Mapping[str, Record]) -> Iterator[tuple[str, str]]:
        for record in known.values():
            home, other = self._store.home(record.id), relative(record)
            if home and not other and record.parameters.placement is Placement.SPREAD:
                yield home.group, "it has outgrown its replica set"
            # A growth has interrupted the marking, or a Job has made a folder during a release.
            if other in known and bool(home) != bool(others := self._store.home(other)):
                yield next(filter(None, (home, others))).group, "its snapshots or set-aside files are spread"

    def _largest(self, crowded: ReplicaSet, sets: Sequence[ReplicaSet]) -> Iterator[str]:
        usage, inodes = self._recount.used.copy(), self._recount.inodes.copy()
        for amounts, rooms in (
            (usage, {each.name: each.room for each in sets if each.room}),
            (inodes, {each.name: each.inodes for each in sets if each.inodes and each.inodes.size}),
        ):
            if len(rooms) == len(sets):
                sums = Counter[Home]()
                for identity, amount in amounts.items():
                    if (home := self._store.home(identity)) and home.group not in self._wanted:
                        sums[home] += amount
                used = {name: 1 - room.free / room.size for name, room in rooms.items()}
                groups = {home: amount / rooms[crowded.name].size for home, amount in sums.items()}
                yield from groups_to_shed(crowded.name, used, groups)

    def _backed(self, sets: Sequence[ReplicaSet]) -> Iterator[tuple[str, int]]:
        """Keeps fast writers from filling a crowded set while their release is under way."""
        rooms = {each.name: each.room for each in _crowded(sets) if each.room}
        for record in filter(has_meter, self._store.all() if rooms else ()):
            if (home := self._store.home(record.id)) and home.set in rooms:
                try:
                    backed = Meter(self._store.folder(record.id)).used() + allowance(rooms[home.set]) // 2
                except OSError as error:
                    log.warning("cannot reserve space for PVC %s: %s", record.id, error)
                    continue
                if backed < record.size:
                    yield record.id, max(1, backed)


def _crowded(sets: Sequence[ReplicaSet]) -> list[ReplicaSet]:
    emptiest = min(map(fullness, sets))
    return [each for each in sets if is_crowded(fullness(each), emptiest)]


def _group_for(record: Record, known: Mapping[str, Record]) -> str:
    """Returns the group of a stored folder; empty if it stays spread."""
    if record.state is State.REMOVING and not any(other.needs == record.id for other in known.values()):
        return ""
    identity, seen = record.id, set[str]()
    while (found := known.get(identity)) and identity not in seen:
        seen.add(identity)
        if found.aside and not relative(found):  # of a static PVC
            return ""
        if not relative(found):
            return "" if found.parameters.placement is Placement.SPREAD else identity
        identity = relative(found)
    return identity
