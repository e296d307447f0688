"""Counts the files of each claim now and then, and corrects its meter.

The count goes through a mount, so heals, rebalances and lost disks do not change it. It finds what the
clients could not report: the last second of a machine that lost power, and the writes of old clients.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.contract.claims import DATA, State
from gluster_sidecar.errors import SidecarError

from . import tree
from .meter import Counters, Meter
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


@dataclass(slots=True)
class _Count:
    before: Counters
    found: int
    took: float
    ended: float
    seen: Counters
    """The counters in the last round."""
    is_applied: bool = False


class Recount:
    """One thread calls `round`, `ROUND_SECONDS` apart. Any may read `used`."""

    def __init__(self, store: Store, clock: Callable[[], float] = time.monotonic) -> None:
        self._store, self._clock = store, clock
        self._counts: dict[str, _Count] = {}
        self.used: dict[str, int] = {}
        """By ID. A claim whose meter cannot be read is absent."""

    def round(self) -> None:
        known = self._store.all()
        for gone in self.used.keys() - {record.id for record in known}:
            del self.used[gone]
            self._counts.pop(gone, None)
        idle = max(IDLE_SECONDS, REST_WHILE_IDLE * sum(count.took for count in self._counts.values()))
        for record in known:
            try:
                if record.is_snapshot or record.is_view:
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
        terms, counters, count = meter.terms(), meter.counters(), self._counts.get(record.id)
        used = terms.base + counters.net
        if terms.limit != record.size:
            with self._store.locked(record.id) as found:
                if found is not None and found.state is State.READY:
                    meter.set(limit=found.size)
        if count is not None and not count.is_applied:
            if (right := corrected(used, count.found, counters.since(count.before))) != used:
                log.info("%s uses %d bytes, not %d", record.id, right, used)
                meter.set(base=right - counters.net)
            used, count.is_applied = right, True
        if count is None or self._clock() - count.ended >= _rest(count, counters, idle):
            began, found_bytes = self._clock(), tree.usage(meter.folder / DATA)
            self._counts[record.id] = _Count(
                counters, found_bytes, self._clock() - began, self._clock(), counters
            )
        else:
            count.seen = counters
        return max(0, used)


def _rest(count: _Count, counters: Counters, idle: float) -> float:
    if counters == count.before:
        return idle
    if counters == count.seen:
        return REST_AFTER_CHANGE * count.took
    return max(IDLE_SECONDS, REST_WHILE_CHANGING * count.took)
