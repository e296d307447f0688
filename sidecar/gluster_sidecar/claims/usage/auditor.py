"""Counts a claim's files when its meter may be wrong, and else once a day, and corrects the meter.

The count goes through a mount, so heals, rebalances and lost disks do not change it. What has been counted
and what must be is kept in the meters, so a new leader repeats nothing and forgets nothing.
"""

from __future__ import annotations

import logging
import secrets
import threading
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Final

from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.bricks import FOLDER_INODES, Bricks
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.meter import NAME_BYTES, Audit, Counters, Meter
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract.claims import DATA, State
from gluster_sidecar.errors import SidecarError

from . import doubts

log = logging.getLogger(__name__)

WATCH_SECONDS: Final = 10.0
"""The pause between two calls of `watch`."""
TURN_SECONDS: Final = 8.0
"""A living client moves its ticket within two seconds."""
REPORT_SECONDS: Final = 5.0
"""A client reports its charges well within this time."""
DAY_SECONDS: Final = 86400.0
SUSPICION_SECONDS: Final = 3600.0
"""How long a suspicion waits for the claim to come to rest."""
IDLE_SECONDS: Final = 30.0
"""The least time between two counts of a claim. One without a charge for so long is at rest."""
REST_AFTER_CHANGE: Final = 5
REST_WHILE_CHANGING: Final = 50
SMALL_NAMES: Final = 10_000


def corrected(estimate: int, counted: int, during: Counters) -> int:
    """Returns the usage nearest to the clients' estimate that a count allows.

    The count may or may not include what the clients took and freed while it ran.

    >>> [corrected(estimate, 100, Counters(taken=30, freed=10)) for estimate in (50, 120, 200)]
    [90, 120, 130]
    """
    return min(max(estimate, counted - during.freed, 0), counted + during.taken)


def _agreed(first: int, second: int) -> int:
    """Returns as much of two corrections as both ask for.

    >>> _agreed(-900, -800), _agreed(5, 7), _agreed(-900, 0), _agreed(-1, 1)
    (-800, 5, 0, 0)
    """
    return sorted((first, second, 0))[1]


@dataclass(frozen=True, slots=True)
class _Count:
    audit: Audit
    """As it was before the count: this answers no later doubts."""
    before: Counters
    inodes_before: Counters
    usage: int | None
    """None if the count has failed."""
    inodes: int
    per_folder: int
    took: float
    ended: float


@dataclass(slots=True)
class _Watched:
    audit: Audit
    counters: Counters
    changed_at: float
    turned_at: float
    count: _Count | None = None
    """One that is not applied yet."""
    is_due: bool = False
    is_counting: bool = False
    unconfirmed: int = 0
    """The correction that the last count asked for while folders were renamed."""
    used: int = 0

    @property
    def names(self) -> int:
        """About how many a count will find."""
        changed = (self.counters.turnover - self.audit.turnover) % 2**64
        most = self.used // NAME_BYTES
        return min(most, self.audit.inodes + changed // NAME_BYTES) if self.audit.counted_at else most

    def correction(self, usage: int, used: int, during: Counters, limit: int) -> int:
        """A client adds the limit to both counters when it renames a folder, which a count can miss or see
        twice. Such a count is believed only as far as the one before it agrees."""
        moved = min(during.taken, during.freed) // max(limit, 1) * limit
        wanted = corrected(used, usage, during.since(Counters(moved, moved))) - used
        granted = _agreed(wanted, self.unconfirmed) if moved else wanted
        self.unconfirmed = wanted - granted
        return granted


class _Unwanted(Exception):
    """The claim was deleted while it was counted."""


class Auditor:
    """One thread calls `watch`, `WATCH_SECONDS` apart. Any number call `count`. `wall` gives the seconds
    since the epoch."""

    def __init__(self, store: Store, clock: Callable[[], float], wall: Callable[[], float]) -> None:
        self._store, self._clock, self._wall = store, clock, wall
        self._watched: dict[str, _Watched] = {}
        self._choosing = threading.Lock()
        self._per_folder: int | None = None
        """The inodes that a folder takes, as of the last watch. None if a replica set did not answer."""
        self.inodes: dict[str, int] = {}
        """What each claim takes, as of the last watch."""

    def watch(self, report_seconds: float = REPORT_SECONDS) -> None:
        """Applies the counts that have ended, and finds out which are due."""
        claims = {record.id: record for record in self._store.all() if has_meter(record)}
        for gone in self._watched.keys() - claims.keys():
            del self._watched[gone]
            self.inodes.pop(gone, None)
        try:
            outage = doubts.last_outage(self._store.root)
        except OSError as error:
            outage = None
            log.warning("cannot tell whether bricks have restarted: %s", error)
        try:
            self._per_folder = Bricks(self._store.root).inodes_per_folder()
        except OSError as error:
            self._per_folder = None
            log.warning("no spread claim is counted until all replica sets answer: %s", error)
        for record in claims.values():
            try:
                watched = self._examine(meter := Meter(self._store.folder(record.id)), outage)
                if watched.count and self._clock() - watched.count.ended >= report_seconds:
                    self._apply(meter, watched, watched.count, record.size)
                if not watched.audit.doubts and (cause := self._gap_in_terms(meter)):
                    meter.prepare_sums()
                    watched.audit = doubts.doubted(meter, watched.audit, cause)
                self.inodes[record.id] = (
                    watched.audit.inodes if (inodes := meter.inodes()) is None else inodes
                )
                watched.is_due = self._is_due(watched)
            except (OSError, SidecarError) as error:
                log.warning("cannot tell whether the usage of %s is right: %s", record.id, error)

    def count(self, *, only_small: bool = False) -> bool:
        """Counts one claim, those in doubt and small ones first. Returns False if none is due."""
        with self._choosing:
            due = [
                (not watched.audit.doubts, watched.names, identity, watched)
                for identity, watched in self._watched.copy().items()
                if watched.is_due and not (watched.is_counting or watched.count)
                if (watched.names <= SMALL_NAMES or not only_small) and self._inodes_per_folder(identity)
            ]
            if not due:
                return False
            *_, identity, watched = min(due)
            if not (per_folder := self._inodes_per_folder(identity)):
                return False
            watched.is_counting = True
        try:
            watched.count = self._count(identity, watched, per_folder)
        except _Unwanted:
            pass
        finally:
            watched.is_due = watched.is_counting = False
        return True

    def _examine(self, meter: Meter, outage: int | None) -> _Watched:
        watched, now = self._watched.get(meter.folder.name), self._clock()
        is_turn_over = watched is not None and now - watched.turned_at >= TURN_SECONDS
        audit, counters = doubts.examine(meter, outage, is_turn_over=is_turn_over)
        if watched is None:
            watched = self._watched[meter.folder.name] = _Watched(audit, counters, now, now)
        if audit.turn != watched.audit.turn:
            watched.turned_at = self._clock()
        if counters != watched.counters:
            watched.changed_at = now
        watched.audit, watched.counters = audit, counters
        watched.used = meter.used()
        return watched

    def _inodes_per_folder(self, identity: str) -> int | None:
        return FOLDER_INODES if self._store.home(identity) else self._per_folder

    def _gap_in_terms(self, meter: Meter) -> str:
        """Returns what only a count can add to them; empty if nothing."""
        if meter.is_blank():
            return "its meter has lost its terms"
        is_current = self._inodes_per_folder(meter.folder.name) in (None, meter.terms().per_folder)
        return "" if is_current else "its inodes are not known for these replica sets"

    def _is_due(self, watched: _Watched) -> bool:
        audit, is_at_rest = watched.audit, self._clock() - watched.changed_at >= IDLE_SECONDS
        age = abs(self._wall() - audit.counted_at)  # the last leader's clock may have been ahead
        if age >= DAY_SECONDS or not audit.counted_at:
            return True
        factor = REST_AFTER_CHANGE if is_at_rest else REST_WHILE_CHANGING
        return age >= max(IDLE_SECONDS, factor * audit.took) and bool(
            audit.doubts
            or (audit.suspicions and age >= SUSPICION_SECONDS)
            or (is_at_rest and (audit.suspicions or audit.is_rough))
        )

    def _count(self, identity: str, watched: _Watched, per_folder: int) -> _Count:
        before, inodes_before, usage, inodes = watched.counters, Counters(), None, 0

        def add(listing: tree.Listing[int]) -> None:
            nonlocal inodes
            inodes += len(listing.files) + per_folder * len(listing.folders)
            if self._watched.get(identity) is not watched:
                raise _Unwanted

        meter, audit, began = Meter(self._store.folder(identity)), watched.audit, self._clock()
        try:
            before, inodes_before = meter.counters(), meter.inode_counters()
            usage = tree.usage(meter.folder / DATA, add)
        except OSError as error:
            log.warning("the files of %s cannot be counted: %s", identity, error)
        ended = self._clock()
        return _Count(audit, before, inodes_before, usage, inodes, per_folder, ended - began, ended)

    def _apply(self, meter: Meter, watched: _Watched, count: _Count, limit: int) -> None:
        audit = replace(watched.audit, counted_at=self._wall(), took=count.took, serial=secrets.randbits(64))
        if watched.audit.serial != count.audit.serial:  # the meter is new, or another leader has counted
            audit = watched.audit
        elif count.usage is None:
            audit = replace(audit, doubts=audit.doubts or 1)
        else:
            terms, counters, asked = meter.terms(), meter.counters(), count.audit
            used, during = terms.base + counters.net, counters.since(count.before)
            if correction := watched.correction(count.usage, used, during, limit):
                log.info("%s uses %d bytes, not %d", meter.folder.name, used + correction, used)
                meter.set(base=terms.base + correction)
            had_reason = bool(asked.doubts or asked.suspicions or asked.is_rough or correction)
            if correction or not watched.unconfirmed:
                meter.set_blank(False)
                had_reason |= _correct_inodes(meter, count)
            audit = replace(
                audit,
                doubts=max(audit.doubts - asked.doubts, watched.unconfirmed != 0),
                suspicions=max(audit.suspicions - asked.suspicions, 0),
                is_rough=had_reason and during != Counters(),
                inodes=count.inodes,
                turnover=count.before.turnover,
            )
        unconfirmed, watched.unconfirmed = watched.unconfirmed, 0  # a repetition must not confirm itself
        meter.set_audit(audit)
        watched.unconfirmed = unconfirmed
        watched.audit, watched.is_due, watched.count = audit, False, None


def _correct_inodes(meter: Meter, count: _Count) -> bool:
    """Returns whether the meter was wrong."""
    meter.prepare_sums()
    base, counters = meter.terms().inode_base, meter.inode_counters()
    right = corrected(base + counters.net, count.inodes, counters.since(count.inodes_before)) - counters.net
    meter.set(inode_base=right, per_folder=count.per_folder)
    return right != base


def has_meter(record: Record) -> bool:
    """Whether pods can change the files of this folder."""
    return record.state is State.READY and not (record.is_snapshot or record.is_view or record.aside)
