"""Rebuilds the claims' folders and records from what Kubernetes knows, while nobody else has the volume."""

from __future__ import annotations

import os
import shutil
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Final
from uuid import uuid4

from gluster_sidecar.claims import meter, records, tree
from gluster_sidecar.claims.records import Damaged, Record
from gluster_sidecar.claims.store import Store
from gluster_sidecar.claims.volume import Volume
from gluster_sidecar.contract.claims import DATA, FOLDER, State
from gluster_sidecar.contract.recovery import DeclaredClaim

REMAINS: Final = "pvc-remains-"
"""Begins the ID of what is left of a snapshot, or of a claim that was put back to its backup."""
LEAST_SIZE: Final = 1 << 30


class ClaimFolders:
    """Methods raise OSError."""

    def __init__(self, root: Path, now: datetime) -> None:
        self._volume, self._store, self._now = Volume(root), Store(root / FOLDER), now.replace(microsecond=0)

    def rebuild(self, claims: Sequence[DeclaredClaim]) -> None:
        self._store.root.mkdir(0o700, exist_ok=True)
        if self._volume.scratch.exists():  # a restore would go on with half of what it had loaded
            shutil.rmtree(self._volume.scratch)
        for identity in set(os.listdir(self._store.root)) - {claim.id for claim in claims}:
            if records.ID.fullmatch(identity):
                self._retire(identity)
        for claim in sorted(claims, key=lambda claim: claim.folder):
            if claim.id:
                self._provide(claim)
            with self._volume.opened(claim.folder, make=True) as folder:
                if claim.starts_empty:
                    self._empty(claim, folder)
                os.fsync(folder)
        records.sync(self._store.root)

    def _read(self, identity: str) -> Record | None:
        try:
            return records.read(self._store.folder(identity))
        except Damaged:
            return None

    def _write(self, record: Record, used: int = 0) -> None:
        """Replaces the record and the meter. The controller counts a claim's usage when it starts."""
        self._store.write(record)
        for other in (folder := self._store.folder(record.id)).glob(".record.*"):
            if other.name != record.file_name:
                other.unlink()
        meter.Meter(folder).recreate(meter.QuotaSettings(record.size, used))

    def _provide(self, claim: DeclaredClaim) -> None:
        declared = Record(claim.id, claim.size, self._now, claim.title, id=claim.id, state=State.READY)
        declared = replace(declared, parameters=claim.parameters, modes=claim.modes, options=claim.options)
        self._write(record := self._read(claim.id) or declared)
        (data := self._store.folder(claim.id) / DATA).mkdir(0, exist_ok=True)
        if not data.stat().st_mode & 0o777:
            os.chown(data, record.parameters.owner, record.parameters.group)
            data.chmod(record.parameters.mode)

    def _retire(self, identity: str) -> None:
        """Deals with a folder that no claim has. A snapshot lacks files now, and must not pass for whole."""
        record, folder = self._read(identity), self._store.folder(identity)
        is_needless = record and (record.state in (State.CREATING, State.REMOVING) or record.is_for_backup)
        if is_needless or not (folder / DATA).exists():
            self._write(Record(identity, LEAST_SIZE, self._now, id=identity, state=State.REMOVING))
        elif identity.startswith("snapshot-"):
            self._trash(identity, record.title if record else identity)
            folder.rename(self._store.folder(f"{REMAINS}{uuid4()}"))
        else:  # without its record, it becomes an orphan, which nothing removes by itself
            counted, used = self._counted(identity)
            self._write(record or counted, used)

    def _counted(self, identity: str) -> tuple[Record, int]:
        used = tree.usage(self._store.folder(identity) / DATA)
        return Record(identity, max(2 * used, LEAST_SIZE), self._now, id=identity, state=State.READY), used

    def _trash(self, identity: str, title: str) -> None:
        record, used = self._counted(identity)
        self._write(replace(record, title=title, state=State.TRASHED, trashed=self._now), used)

    def _empty(self, claim: DeclaredClaim, folder: int) -> None:
        if names := [name for name in os.listdir(folder) if claim.folder or name != FOLDER]:
            identity = f"{REMAINS}{uuid4()}"
            (data := self._store.folder(identity) / DATA).mkdir(parents=True)
            # The record comes first, so that an interrupted move leaves its files under the claim's name.
            self._trash(identity, claim.title)
            for name in names:
                os.rename(name, data / name, src_dir_fd=folder)
            self._trash(identity, claim.title)  # again, now that there are files to count
