"""Copies what a PVC's object says to its folder, where it outlasts the object."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, field, replace

from gluster_sidecar.claims.store import folder_notes
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Damaged
from gluster_sidecar.contract.claims import State
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.errors import ApiError

from .cluster import Cluster
from .report import MARK_LENGTH


@dataclass(slots=True)
class ClaimNotes:
    store: Store
    _noted_marks: dict[tuple[object, str, str], str] = field(default_factory=dict)
    """By the lease's term, ID and the PVC's UID."""

    def note_marks(self, cluster: Cluster, term: object) -> None:
        """Copies each PVC's mark to its folder, from which it returns after a time in the trash, or to a new
        PVC of a retained volume."""
        marks, store = cluster.marks_by_handle(), self.store
        earlier, self._noted_marks = self._noted_marks, {}
        known = (record for record in store.all() if record.id in marks)
        # The unmarked first, so that a borrower's mark follows at once on one that another has cleared.
        for record in sorted(known, key=lambda record: marks[record.id][1]):
            (claim, text), folder = marks[record.id], store.folder(record.id)
            key, mark = (term, record.id, claim.uid), text[:MARK_LENGTH]
            is_heir = record.lender and record.lender not in marks and not record.is_read_only
            with suppress(OSError, ApiError):  # the next round tries again, as on a full disk
                if not (mark or key in earlier) and (left := folder_notes.inherited_mark(folder, claim.uid)):
                    cluster.mark(claim, left)
                    continue
                if is_heir and (mark or earlier.get(key) != mark):  # the files outlive this borrower
                    folder_notes.pass_mark(folder, store.folder(record.lender), mark)
                if earlier.get(key) != mark:
                    folder_notes.set_mark(folder, mark)
                    folder_notes.note_holder(folder, claim.uid)
                self._noted_marks[key] = mark

    def note_metadata(self, cluster: Cluster) -> None:
        """Copies each PVC's name, labels and annotations to its record, because the PVC is gone before the
        driver learns of its deletion. A retained volume can get a PVC of another name."""
        wanted, store = cluster.metadata_by_handle(), self.store
        for known in store.all():
            title, metadata = wanted.get(known.id, noted := (known.title, known.metadata))
            if (title, metadata) != noted:
                with suppress(OSError, Damaged, Refusal), store.locked(known.id) as record:
                    if record is not None and record.state is State.READY:
                        store.write(replace(record, title=title, metadata=metadata))
