"""The set-aside entries of the volume. Each appears and goes by one rename. Methods raise OSError."""

from __future__ import annotations

import secrets
import shutil
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from gluster_sidecar.claims.space.volume import NO_LIMIT, Volume
from gluster_sidecar.claims.store import records, tree
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.store.records import LEAST_SIZE, Damaged, Record
from gluster_sidecar.contract.changes import ASIDE_PREFIX, SetAside
from gluster_sidecar.contract.claims import DATA, State

from .aside import Aside
from .errors import Refused


@dataclass(frozen=True, slots=True)
class AsideStore:
    volume: Volume

    def all(self) -> list[Record]:
        return [record for record in self._records(ASIDE_PREFIX) if record.aside]

    def get(self, identity: str) -> tuple[Record, SetAside]:
        """Raises Refused if it is missing, or if a PVC shows its files."""
        for viewer in self._records(""):
            if viewer.needs == identity:
                raise Refused(f"{viewer.title} uses the files of {identity}: delete it first")
        for record in self._records(identity):
            if record.id == identity and record.aside:
                return record, record.aside
        raise Refused(f"{identity} is gone: `kubectl gluster claims set-aside` lists what there is")

    def opened(self, record: Record) -> Aside:
        assert record.aside
        return Aside(self.volume.hidden / record.id, self.volume.root / record.aside.folder)

    def begin(self, title: str, about: SetAside, say: Callable[[str], None], *, resumes: bool) -> Record:
        """Goes on with the entry of an interrupted attempt, so that one undo reverses all attempts."""
        for record in self.all():
            if record.aside and replace(record.aside, former_mark=about.former_mark) == about:
                if resumes:
                    return record
                self.update(record, is_finished=True)
        identity, now = ASIDE_PREFIX + secrets.token_hex(4), datetime.now(UTC).replace(microsecond=0)  # noqa: TID251
        record = Record(identity, LEAST_SIZE, now, title, id=identity, state=State.READY, aside=about)
        with self.volume.workplace(identity, say, about.folder, is_kept=True) as draft:
            (draft / DATA).mkdir()
            draft.chmod(0o711)
            Aside(draft, self.volume.root / about.folder).imitate(())
            Meter(draft).set(limit=NO_LIMIT)
            records.write(draft, record)
        records.sync(self.volume.hidden)
        return record

    def update(self, record: Record, *, is_finished: bool) -> None:
        assert record.aside
        used, about = tree.usage(self.opened(record).data), replace(record.aside, is_finished=is_finished)
        Meter(folder := self.volume.hidden / record.id).set(limit=NO_LIMIT, base=used)
        records.write(folder, replace(record, size=max(used, LEAST_SIZE), copied=used, aside=about))

    def remove(self, record: Record) -> None:
        """The controller and the next Job remove what an interruption leaves in the scratch space."""
        self.volume.scratch.mkdir(0o700, exist_ok=True)
        doomed = (self.volume.hidden / record.id).rename(self.volume.scratch / record.id)
        records.sync(self.volume.hidden)
        shutil.rmtree(doomed, ignore_errors=True)

    def _records(self, prefix: str) -> Iterator[Record]:
        for folder in sorted(self.volume.hidden.iterdir()) if self.volume.hidden.exists() else ():
            if folder.name.startswith(prefix) and records.ID.fullmatch(folder.name):
                with suppress(Damaged), tree.unless_gone():  # the controller reports the first
                    yield from filter(None, [records.read(folder)])
