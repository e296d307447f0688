"""Counts the files of each claim now and then, and corrects its meter.

The count goes through a mount, so heals, rebalances and lost disks do not change it. It finds what the
clients could not report: the last second of a machine that lost power, and the writes of old clients.
"""

from __future__ import annotations

import errno
import logging
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.contract.claims import DATA, State
from gluster_sidecar.errors import SidecarError

from . import tree
from .meter import Counters, Meter, QuotaSettings
from .records import Record
from .store import Store

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 5.0
"""The pause between two rounds. A client reports its charges well within it."""
IDLE_SECONDS: Final = 30.0
"""How often a claim is counted whose clients report nothing, as long as that takes little time."""
REST_AFTER_CHANGE: Final = 5
REST_WHILE_CHANGING: Final = 50
REST_WHILE_IDLE: Final = 100
"""The time until the next count as a multiple of the last one's; for idle claims, of all counts together."""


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


@dataclass(slots=True)
class _Count:
    before: Counters
    usage: int | None
    """None if the count has failed."""
    took: float
    ended: float
    seen: Counters
    """The counters in the last round."""
    is_applied: bool = False
    unconfirmed: int = 0
    """The correction that the last count asked for while folders were renamed."""

    def correction(self, used: int, counters: Counters, limit: int) -> int:
        """A client adds the limit to both counters when it renames a folder, which a count can miss or see
        twice. Such a count is believed only as far as the one before it agrees."""
        if self.is_applied or self.usage is None:
            return 0
        during = counters.since(self.before)
        moved = min(during.taken, during.freed) // max(limit, 1) * limit
        wanted = corrected(used, self.usage, during.since(Counters(moved, moved))) - used
        granted = _agreed(wanted, self.unconfirmed) if moved else wanted
        self.is_applied, self.unconfirmed = True, wanted - granted
        return granted


class Recount:
    """One thread calls `round`, `ROUND_SECONDS` apart. Any may read `used`."""

    def __init__(self, store: Store, clock: Callable[[], float] = time.monotonic) -> None:
        self._store, self._clock = store, clock
        self._counts: dict[str, _Count] = {}
        self.used: dict[str, int] = {}
        """By ID. A claim whose meter cannot be read is absent."""
        self.names: dict[str, int] = {}
        """By the last count."""
        self.is_urgent = False
        """While inodes are scarce, claims that change are counted more often."""

    def round(self) -> None:
        known = self._store.all()
        for gone in self.used.keys() - {record.id for record in known}:
            del self.used[gone]
            self.names.pop(gone, None)
            self._counts.pop(gone, None)
        idle = max(IDLE_SECONDS, REST_WHILE_IDLE * sum(count.took for count in self._counts.values()))
        for record in known:
            try:
                if record.is_snapshot or record.is_view or record.aside:
                    self.used[record.id] = record.copied
                elif record.state is State.READY:
                    self.used[record.id] = self._tend(record, idle)
                elif record.state is State.TRASHED and record.id not in self.used:
                    self.used[record.id] = Meter(self._store.folder(record.id)).used()
            except (OSError, SidecarError) as error:
                self.used.pop(record.id, None)
                self._counts.pop(record.id, None)
                log.warning("the usage of %s is not known: %s", record.id, error)

    def _tend(self, record: Record, idle: float) -> int:
        meter = Meter(self._store.folder(record.id))
        terms, counters = self._read(record, meter)
        count = self._counts.get(record.id)
        used = terms.base + counters.net
        if terms.limit != record.size:
            with self._store.locked(record.id) as found:
                if found is not None and found.state is State.READY:
                    meter.set(limit=found.size)
        if count is not None and (correction := count.correction(used, counters, record.size)):
            log.info("%s uses %d bytes, not %d", record.id, used + correction, used)
            meter.set(base=terms.base + correction)
            used += correction
        if count is None or self._clock() - count.ended >= _rest(count, counters, idle, self.is_urgent):
            self._counts[record.id] = self._count(meter, counters, count.unconfirmed if count else 0)
        else:
            count.seen = counters
        return max(0, used)

    def _read(self, record: Record, meter: Meter) -> tuple[QuotaSettings, Counters]:
        try:
            return meter.terms(), meter.counters()
        except OSError as error:
            if error.errno != errno.EIO:
                raise
        # With two copies, writers of different files can split it, and no heal can choose.
        log.warning("recreating the unreadable usage counter of %s", record.id)
        terms = QuotaSettings(record.size, self.used.get(record.id, 0))
        meter.recreate(terms)
        self._counts.pop(record.id, None)
        return terms, Counters()

    def _count(self, meter: Meter, counters: Counters, unconfirmed: int) -> _Count:
        began, usage = self._clock(), None
        try:
            usage = tree.usage(
                meter.folder / DATA, lambda names: self.names.update({meter.folder.name: names})
            )
        except OSError as error:
            log.warning("the files of %s cannot be counted: %s", meter.folder.name, error)
        return _Count(
            counters, usage, self._clock() - began, self._clock(), counters, unconfirmed=unconfirmed
        )


def _rest(count: _Count, counters: Counters, idle: float, is_urgent: bool) -> float:
    if counters == count.before:
        return idle
    if counters == count.seen or is_urgent:
        return REST_AFTER_CHANGE * count.took
    return max(IDLE_SECONDS, REST_WHILE_CHANGING * count.took)
