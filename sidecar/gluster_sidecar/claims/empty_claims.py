"""Takes deleted PVCs that have no files out of the trash."""

from __future__ import annotations

import errno
import logging
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Final

from gluster_sidecar.contract.claims import DATA, State, directory
from gluster_sidecar.errors import SidecarError

from .provisioner import Provisioner
from .store import folder_notes, records
from .store.meter import Meter
from .store.records import Record

log = logging.getLogger(__name__)

FIRST_PAUSE: Final = 4.0
"""The pause between two attempts at a PVC doubles from this. Its meter lags, and a Job or an outage ends."""


@dataclass(slots=True)
class EmptyClaims:
    """One thread calls `round`."""

    provisioner: Provisioner
    clock: Callable[[], float] = time.monotonic
    _attempts: dict[Record, tuple[float, float]] = field(default_factory=dict)
    """When the next is due, and the pause that follows it."""

    def round(self, declared: Collection[str]) -> None:
        """`declared` has the IDs that PersistentVolumes name, as their handles or as owners."""
        self._attempts = {
            record: self._attempts.get(record, (0.0, FIRST_PAUSE))
            for record in self.provisioner.store.all()
            if record.state is State.TRASHED and not (record.is_snapshot or record.id in declared)
        }
        for record, (due, pause) in self._attempts.items():
            if self.clock() >= due and self.provisioner.copies.leads():
                self._attempts[record] = self.clock() + pause, 2 * pause
                try:
                    self._remove_if_empty(record)
                except (OSError, SidecarError) as error:
                    log.info(
                        "%s stays in the trash, because it is not known to be empty: %s", record.id, error
                    )

    def _remove_if_empty(self, record: Record) -> None:
        """The proof is `rmdir`. It needs every replica set, goes past all caches, and either fails or makes
        any later write fail."""
        store, meter = self.provisioner.store, Meter(self.provisioner.store.folder(record.id))
        with store.locked(record.id) as current:
            if current != record or self._may_have_had_files(meter):
                return
            with meter.without_jobs() as is_alone:
                if not is_alone or self._is_needed(record):
                    return
                try:
                    (meter.folder / DATA).rmdir()
                except OSError as error:
                    if error.errno not in (errno.ENOTEMPTY, errno.EEXIST):
                        raise
                    return
            records.sync(meter.folder)
            store.move(record, State.REMOVING)
        log.info("%s (%s) leaves the trash, because it has no files", record.id, record.title)

    def _may_have_had_files(self, meter: Meter) -> bool:
        """Whether a lost replica set or an unfinished change may be why it looks empty."""
        is_known = meter.terms().limit and not meter.is_blank()
        return not is_known or meter.used() > 0 or bool(folder_notes.mark(meter.folder))

    def _is_needed(self, record: Record) -> bool:
        """By a copy, a borrower, or the undo of a change that has set its files aside."""
        store, folder = self.provisioner.store, directory(record.id)
        return (
            store.lacks_records
            or bool(record.lending and store.damaged())
            or any(
                other.needs == record.id or (other.aside and other.aside.folder.strip("/") == folder)
                for other in store.all()
            )
        )
