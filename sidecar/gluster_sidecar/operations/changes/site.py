"""A PVC as a Job sees it that has the whole volume."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from pathlib import Path

from gluster_sidecar.claims.space import room
from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.meter import NAME_BYTES, Meter
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract.changes import SetAside
from gluster_sidecar.contract.claims import is_provisioned

from .aside import Aside
from .aside_store import AsideStore


@dataclass(slots=True)
class VolumeSite:
    """Methods raise OSError."""

    volume: Volume
    title: str
    about: SetAside
    say: Callable[[str], None]
    resumes: bool = False
    """Whether the PVC is still marked, so that this may be the repetition of a change."""
    keeps_journal: bool = False
    """Whether a change can be undone that has only added files."""
    aside_id: str = ""
    """Empty if nothing is set aside."""

    @property
    def target(self) -> Path:
        return self.volume.root / self.about.folder

    def room(self) -> room.Available:
        return room.available(self.volume)

    def make_room(self, needed: int) -> None:
        room.make_room(self.volume, needed, self.say)

    @contextmanager
    def scratch(self) -> Iterator[Path]:
        self.make_room(NAME_BYTES)
        with (
            self.volume.opened(self.about.folder, make=not is_provisioned(self.about.folder)),
            self.volume.workplace(secrets.token_hex(8), self.say, self.about.folder) as place,
            self._bypassing_meter(),
        ):
            yield place

    @contextmanager
    def aside(self, *, is_needed: bool = True, is_last: bool = True) -> Iterator[Aside]:
        self.keeps_journal |= is_needed
        store = AsideStore(self.volume)
        self.make_room(NAME_BYTES)
        with self.volume.opened(self.about.folder, make=not is_provisioned(self.about.folder)):
            record = store.begin(self.title, self.about, self.say, resumes=self.resumes)
        self.aside_id = record.id
        try:
            with self._bypassing_meter():
                yield store.opened(record)
        except BaseException:
            with suppress(OSError):  # the entry is whole without its usage
                self._close(store, record, is_finished=False)
            raise
        self._close(store, record, is_finished=is_last)

    def recount(self) -> None:
        """Clients do not charge what is renamed into a PVC or out of it. Until the controller's next count,
        a PVC that was full would stay so."""
        if is_provisioned(self.about.folder):
            meter = Meter(self.target.parent)
            meter.set(base=tree.usage(self.target) - meter.counters().net)

    def _bypassing_meter(self) -> AbstractContextManager[None]:
        return Meter(self.target.parent).bypassed() if is_provisioned(self.about.folder) else nullcontext()

    def _close(self, store: AsideStore, record: Record, *, is_finished: bool) -> None:
        aside = store.opened(record)
        if aside.has_files or (self.keeps_journal and any(aside.notes())):
            store.update(record, is_finished=is_finished)
        else:
            store.remove(record)
            self.aside_id = ""
