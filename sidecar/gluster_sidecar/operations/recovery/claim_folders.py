"""Rebuilds the PVCs' folders and records from what Kubernetes knows, while nobody else has the volume."""

from __future__ import annotations

import os
import shutil
from collections import Counter
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Final
from uuid import uuid4

from gluster_sidecar.claims.space import room, trash
from gluster_sidecar.claims.space.volume import NO_LIMIT, Volume
from gluster_sidecar.claims.store import folder_notes, homes, meter, records, tree
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import LEAST_SIZE, Damaged, Lending, Record
from gluster_sidecar.common.formats.recovery import DeclaredClaim, Reported
from gluster_sidecar.contract.changes import ASIDE_PREFIX, SetAside
from gluster_sidecar.contract.claims import DATA, FOLDER, Placement, State, directory
from gluster_sidecar.operations import marks

REMAINS: Final = "pvc-remains-"
"""Begins the IDs under which 0.3.0 has put remains of snapshots and of rolled-back PVCs into the trash."""


class ClaimFolders:
    """Leaves the folders with the IDs `spared` alone. Methods raise OSError."""

    def __init__(self, root: Path, now: datetime, spared: Collection[str] = ()) -> None:
        self._spared, self._assigned = spared, Counter[str]()
        self._volume, self._store, self._now = Volume(root), Store(root / FOLDER), now.replace(microsecond=0)

    def rebuild(self, claims: Sequence[DeclaredClaim], reported: Reported | None = None) -> None:
        self._store.root.mkdir(0o700, exist_ok=True)
        if self._volume.scratch.exists():  # a restore would go on with half of what it had loaded
            shutil.rmtree(self._volume.scratch)
        reported = reported or Reported(self._now)
        declared = {each.id for claim in claims for each in (claim, *claim.borrowers)}
        for identity in self._identities() - declared:
            self._retire(identity, reported)
        for claim in sorted(claims, key=lambda claim: claim.folder):
            if claim.id:
                self._provide(claim, reported)
            with self._volume.opened(claim.folder, make=True) as folder:
                os.fsync(folder)
        records.sync(self._store.root)
        room.delegate_to_jobs(self._volume)

    def finish(self, restored: Sequence[DeclaredClaim], mark: str) -> None:
        """Prepares the volume for the controller's return, after the last restore Job has ended."""
        self._volume.remove_abandoned()
        whole = {claim.id for claim in restored}
        for identity in self._identities():
            record, folder = self._read(identity), self._store.folder(identity)
            if not (record and (folder / DATA).exists()) or record.state is State.REMOVING:
                continue
            if _is_old_remains(record):
                self._set_aside(record, "recovery")
            elif not record.aside:
                damage = mark and marks.after_loss(folder_notes.mark(folder), mark)
                folder_notes.set_mark(folder, "" if identity in whole else damage)
                if record.state is State.READY:  # the controller would take its own correction for growth
                    quota = meter.Meter(folder)
                    quota.set(base=self._usage(identity) - quota.counters().net)
        for identity in self._identities():
            folder_notes.set_rebuilt(self._store.folder(identity), False)

    def _identities(self) -> set[str]:
        return set(filter(records.ID.fullmatch, os.listdir(self._store.root))).difference(self._spared)

    def _read(self, identity: str) -> Record | None:
        try:
            return records.read(self._store.folder(identity))
        except Damaged:
            return None

    def _usage(self, identity: str) -> int:
        return tree.usage(data) if (data := self._store.folder(identity) / DATA).exists() else 0

    def _write(self, record: Record) -> None:
        """Replaces the record and the meter."""
        used = 0 if record.state is State.REMOVING else self._usage(record.id)
        if record.aside:
            record = replace(record, copied=used)
        elif not record.size:
            record = replace(record, size=max(2 * used, LEAST_SIZE))
        self._store.write(record)
        for other in (folder := self._store.folder(record.id)).glob(".record.*"):
            if other.name not in (record.file_name, record.lending):
                other.unlink()
        if record.lending:
            records.change_lending(folder, None, record.lending)
        meter.Meter(folder).recreate(meter.QuotaSettings(NO_LIMIT if record.aside else record.size, used))

    def _declared(self, claim: DeclaredClaim) -> Record:
        declared = Record(claim.id, claim.size, self._now, claim.title, id=claim.id, state=State.READY)
        return replace(declared, parameters=claim.parameters, modes=claim.modes, options=claim.options)

    def _owner(self, claim: DeclaredClaim, reported: Reported) -> Record:
        """Stands in for the lost record of a claim that has borrowers. Without a PVC or a report, it is an
        orphan."""
        record = replace(self._declared(claim), lending=Lending.LENT)
        if all(borrower.title != claim.title for borrower in claim.borrowers):
            return record
        if (entry := reported.entries.get(claim.id)) is None:
            return replace(record, title="")
        lending = Lending.RELEASED if entry.is_released else Lending.LENT
        return replace(record, title=entry.title, size=max(entry.size, claim.size), lending=lending)

    def _provide(self, claim: DeclaredClaim, reported: Reported) -> None:
        declared = self._owner(claim, reported) if claim.borrowers else self._declared(claim)
        self._make_folder(declared)
        self._write(record := self._read(claim.id) or declared)
        for borrower in claim.borrowers:
            if homes.of(self._store.folder(claim.id)):
                with suppress(FileExistsError):
                    homes.create_beside(self._store.folder(borrower.id), self._store.folder(claim.id))
            view = replace(self._declared(borrower), source=claim.id, origin=claim.id, is_view=True)
            self._write(self._read(borrower.id) or view)
        (data := self._store.folder(claim.id) / DATA).mkdir(0, exist_ok=True)
        if not data.stat().st_mode & 0o777:
            os.chown(data, record.parameters.owner, record.parameters.group)
            data.chmod(record.parameters.mode)

    def _make_folder(self, record: Record) -> None:
        """A lost PVC gets a home only where its whole size is free, because no controller could release it
        during the restore."""
        folder = self._store.folder(record.id)
        rooms = {
            each.name: each.room for each in homes.sets(self._store.root) if each.room and not each.is_leaving
        }
        if rooms and record.parameters.placement is Placement.HOME and not folder.exists():
            name = max(rooms, key=lambda name: rooms[name].free - self._assigned[name])
            if record.size <= min(trash.spare(rooms[name]) - self._assigned[name], rooms[name].size // 2):
                with suppress(homes.NotYet):
                    homes.create(folder, homes.Home(name, record.id))
                    self._assigned[name] += record.size
        if folder.exists() and homes.of(folder):
            folder_notes.set_rebuilt(folder, True)

    def _retire(self, identity: str, reported: Reported) -> None:
        """Deals with a folder that no PVC writes to."""
        record = self._read(identity) or self._remembered(identity, reported)
        is_needless = record.state in (State.CREATING, State.REMOVING) or record.is_for_backup
        if record.aside or identity.startswith(ASIDE_PREFIX):
            self._set_aside(record, "unknown command")
        elif _is_old_remains(record):
            self._set_aside(record, "recovery")
        elif record.is_view and record.origin.startswith(ASIDE_PREFIX):
            self._write(record)
        elif is_needless or not (self._store.folder(identity) / DATA).exists():
            self._write(Record(identity, LEAST_SIZE, self._now, id=identity, state=State.REMOVING))
        elif record.is_snapshot:  # it lacks files now, and must not pass for whole
            self._set_aside(record, "recovery (remains of a snapshot)")
        else:
            self._write(record)

    def _remembered(self, identity: str, reported: Reported) -> Record:
        """Stands in for a lost record. In doubt the folder is an orphan, which nothing removes by itself."""
        is_snapshot, folder = identity.startswith("snapshot-"), self._store.folder(identity)
        record = Record(identity, 0, self._now, is_snapshot=is_snapshot, id=identity, state=State.READY)
        if entry := reported.entries.get(identity):
            created = entry.created or self._now
            record = replace(record, title=entry.title, size=entry.size, created=created, aside=entry.aside)
            if entry.source.startswith(ASIDE_PREFIX) and entry.state is State.READY:
                is_view = not (folder / DATA).exists()
                record = replace(record, source=entry.source, origin=entry.source, is_view=is_view)
        deleted = reported.deleted.get(identity)
        if not deleted or folder_notes.is_undeleted(folder, deleted) or _has_changed(folder, reported.at):
            return record
        return replace(record, state=State.TRASHED, trashed=deleted)

    def _set_aside(self, record: Record, purpose: str) -> None:
        """An entry that is set aside already keeps its ID and its purpose."""
        aside = record.aside or SetAside(purpose, directory(record.id), is_finished=True)
        aside = replace(aside, is_damaged=True)
        self._write(replace(record, is_snapshot=False, state=State.READY, trashed=None, aside=aside))
        if not record.id.startswith(ASIDE_PREFIX):
            self._store.folder(record.id).rename(self._store.folder(_new_aside_id()))


def _is_old_remains(record: Record) -> bool:
    return record.id.startswith(REMAINS) and (record.state is State.TRASHED or record.aside is not None)


def _new_aside_id() -> str:
    return f"{ASIDE_PREFIX}{uuid4().hex[:12]}"


def _has_changed(folder: Path, since: datetime) -> bool:
    """Goes by the files alone, because the recovery has touched all folders."""
    with tree.unless_gone():
        for listing in tree.walk(folder / DATA, lambda entry: entry.stat(follow_symlinks=False).st_ctime):
            if max(listing.files.values(), default=0.0) > since.timestamp():
                return True
    return False
