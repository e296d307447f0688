"""What `kubectl gluster claims restore` and `claims discard` ask of the leader. Methods raise Refusal."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store import folder_notes
from gluster_sidecar.codec import encode
from gluster_sidecar.contract.claims import Restored, State
from gluster_sidecar.contract.refusal import Code, Refusal

from . import report
from .service import attributes


@dataclass(frozen=True, slots=True)
class TrashCalls:
    provisioner: Provisioner
    storage_class: str
    sources: Callable[[], report.Sources]

    def restore(self, identity: str, title: str) -> Any:
        record = self.provisioner.restore(identity, title)
        self.provisioner.asked[record.id] = time.monotonic()  # its objects follow
        modes = record.modes or ("ReadWriteMany",)
        restored = Restored(record.size, self.storage_class, attributes(record), modes, record.options)
        mark = folder_notes.mark(self.provisioner.store.folder(record.id))
        return encode(replace(restored, id=record.id, mark=mark, metadata=record.metadata))

    def discard(self, identity: str, others: Sequence[str] = ()) -> None:
        """Deletes orphans as their classes would, and ends the time of claims in the trash."""
        entries = {entry.id: entry for entry in report.entries(self.sources())}
        for each in (identity, *others):
            found = entries.get(each)
            if found is not None and found.state in (State.TRASHED, State.REMOVING):
                self.provisioner.purge(each)
            elif found is not None and found.state is State.ORPHAN:
                self.provisioner.delete(each, is_snapshot=found.is_snapshot)
            elif found is not None or self.provisioner.store.refresh(each):  # else it has gone by itself
                raise Refusal(Code.FAILED_PRECONDITION, f"{each} is neither an orphan nor in the trash")
