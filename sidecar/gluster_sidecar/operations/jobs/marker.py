"""Marks a PVC while a Job changes it, so that it is not backed up half done. Methods raise Unavailable."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field

from gluster_sidecar.common.kube.access import Changed, Source, Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.contract import CHANGED_BY_ANNOTATION, RESTORING_ANNOTATION
from gluster_sidecar.operations import marks
from gluster_sidecar.operations.lookup import claims_path, find
from gluster_sidecar.operations.orders import Order, Verb


@dataclass(slots=True)
class Marker:
    there: Source
    """In the PVC's namespace."""
    claim: Claim
    purpose: str
    remaining: Callable[[str], str] = lambda found: ""
    """Returns the mark that a PVC has after the change, if it had that one before."""
    takes_over: bool = False
    """Whether a mark that the change will clear becomes its own meanwhile."""
    annotations: Mapping[str, str] = field(default_factory=dict)
    """As they were before the last Job."""
    _job: str = ""

    @property
    def found(self) -> str:
        return self.annotations.get(RESTORING_ANNOTATION, "")

    @property
    def former(self) -> str:
        return marks.before(self.found, self.purpose)

    def order(self, verb: Verb, identity: str = "") -> Order:
        folder = self.claim.folder.strip("/")
        return Order(
            verb, identity, self.claim.title, folder, self.purpose, self.former, resumes=bool(self.found)
        )

    def read(self) -> None:
        self.annotations = self._current()[0]
        self._job = self.annotations.get(CHANGED_BY_ANNOTATION, "")

    def begin(self, job: str) -> None:
        mark = self.remaining(self.found) or ("" if self.takes_over else self.found) or self.purpose
        change = {RESTORING_ANNOTATION: mark, CHANGED_BY_ANNOTATION: job}
        if not self._write(job, change):
            raise Unavailable(f"another command has just changed {self.claim.title}: repeat this one")
        self._job = job

    def cancel(self) -> None:
        """The Job has touched nothing."""
        keys = (RESTORING_ANNOTATION, CHANGED_BY_ANNOTATION)
        self._write(self._job, {key: self.annotations.get(key, "") for key in keys})

    def finish(self, more: Mapping[str, str] | None = None) -> None:
        self._write(self._job, {RESTORING_ANNOTATION: self.remaining(self.found), **(more or {})})

    def _write(self, job: str, change: Mapping[str, str]) -> bool:
        """Returns False if another Job has come since. The marks are then that one's."""
        while True:
            annotations, version = self._current()
            if annotations.get(CHANGED_BY_ANNOTATION, "") not in (self._job, job):
                return False
            metadata = {
                "resourceVersion": version,
                "annotations": {key: text or None for key, text in change.items()},
            }
            with suppress(Changed):
                self.there.merge(self.claim.name, {"metadata": metadata}, "persistentvolumeclaims")
                return True

    def _current(self) -> tuple[Mapping[str, str], str]:
        item = find(self.there, claims_path(self.claim.namespace), self.claim.name)
        if item is None or item["metadata"]["uid"] != self.claim.uid:
            raise Unavailable(f"PVC {self.claim.title} has been deleted: see `kubectl gluster claims trash`")
        return item["metadata"].get("annotations") or {}, item["metadata"]["resourceVersion"]
