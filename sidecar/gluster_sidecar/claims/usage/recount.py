"""Knows the usage of each claim from its meter, and keeps the meters in repair."""

from __future__ import annotations

import errno
import logging
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Final

from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.meter import Meter, QuotaSettings
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract.claims import State
from gluster_sidecar.errors import SidecarError

from .auditor import Auditor, has_meter

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 5.0
"""The pause between two readings."""
READERS: Final = 8


class Recount:
    """One thread calls `read`, `ROUND_SECONDS` apart, and others drive the `auditor`. Any may read `used`."""

    def __init__(
        self,
        store: Store,
        clock: Callable[[], float] = time.monotonic,
        wall: Callable[[], float] = time.time,  # noqa: TID251
    ) -> None:
        self._store, self.auditor = store, Auditor(store, clock, wall)
        self.used: dict[str, int] = {}
        """By ID. A claim is absent if its meter cannot be read, or is new and awaits a count."""

    @property
    def inodes(self) -> dict[str, int]:
        return self.auditor.inodes.copy()

    def round(self) -> None:
        """Does all in the caller's thread, for a caller that comes `ROUND_SECONDS` apart."""
        self.read()
        self.auditor.watch(report_seconds=0)
        self.read()
        while self.auditor.count():
            pass

    def read(self) -> None:
        known = self._store.all()
        for gone in self.used.keys() - {record.id for record in known}:
            del self.used[gone]
        with ThreadPoolExecutor(READERS, "usage") as pool:
            list(pool.map(self._update, known))

    def _update(self, record: Record) -> None:
        try:
            used = self._usage(record)
        except (OSError, SidecarError) as error:
            used = None
            log.warning("the usage of %s is not known: %s", record.id, error)
        if used is None:
            self.used.pop(record.id, None)
        else:
            self.used[record.id] = used

    def _usage(self, record: Record) -> int | None:
        meter, last = Meter(self._store.folder(record.id)), self.used.get(record.id)
        if record.is_snapshot or record.is_view or record.aside:
            return record.copied - self._store.shared(record)
        if record.state is State.CREATING:
            return None
        if has_meter(record):
            return self._tend(record, meter, last)
        if last is None and meter.terms().limit and not meter.is_blank():
            return meter.used()
        return last

    def _tend(self, record: Record, meter: Meter, last: int | None) -> int | None:
        try:
            terms, counters = meter.terms(), meter.counters()
        except OSError as error:
            if error.errno != errno.EIO:
                raise
            # With two copies, writers of different files can split it, and no heal can choose.
            log.warning("recreating the unreadable usage counter of %s", record.id)
            meter.recreate(QuotaSettings(record.size, last or 0))
            meter.set_blank(last is None)
            return last
        if terms.limit != record.size:
            with self._store.locked(record.id) as found:
                if found is None or found.state is not State.READY:
                    return last
                if not terms.limit:
                    meter.set_blank(True)
                    last = None
                meter.set(limit=found.size)
        if last is None and meter.is_blank():
            return None
        return max(0, terms.base + counters.net) if last is not None else meter.used()
