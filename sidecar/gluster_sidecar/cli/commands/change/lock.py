"""Lets one Job at a time change a PVC. The Job itself is the lock, because it outlives a killed command.

A command creates its Job without a pod, looks for others, and starts it only if it finds none. Of two that do
so at once, at least one sees the other.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from typing import Final, NamedTuple

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.kube.parse.jobs import has_finished
from gluster_sidecar.contract.changes import FOLDERS, LOCK_LABEL, overlap
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.contract.pods import has_ended

RESERVED_SECONDS: Final = 45
"""Kubernetes then ends a Job that its command has not started."""
PAUSE_SECONDS: Final = 0.5
PATIENCE: Final = 180
"""In pauses. It is enough for such a Job to end, and for a pod to stop."""
TIE_PATIENCE: Final = 10


class Rival(NamedTuple):
    namespace: str
    job: str
    is_running: bool
    """Otherwise it has not started, or is stopping."""

    def error(self) -> Unavailable:
        look = "logs --follow job/" if self.is_running else f"get pods -l {JOB_NAME_LABEL}="
        return Unavailable(
            "another command is changing these files, so repeat this one when that has ended:"
            f" kubectl -n {self.namespace} {look}{self.job}"
        )


@dataclass(frozen=True, slots=True)
class ChangeLock:
    """Methods raise Unavailable."""

    storage: Source
    folders: Collection[str]
    namespaces: Collection[str]
    """Those in which imports into these folders would run."""
    tell: Callable[[str], None]

    def await_free(self) -> None:
        for attempt in range(PATIENCE):
            if (rival := self._rival()) is None:
                return
            if rival.is_running or attempt == PATIENCE - 1:
                raise rival.error()
            if attempt == TIE_PATIENCE:
                self.tell(f"Waiting for job {rival.job} of an earlier command to end")
            time.sleep(PAUSE_SECONDS)

    def start(self, home: Source, job: Object, prepare: Callable[[], None]) -> None:
        """Creates the Job in the namespace of `home`. Calls `prepare` under the lock, before it gets a
        pod."""
        job, name = deepcopy(job), job["metadata"]["name"]
        job["spec"] |= {"parallelism": 0, "completions": 1, "activeDeadlineSeconds": RESERVED_SECONDS}
        for metadata in (job["metadata"], job["spec"]["template"]["metadata"]):
            metadata["labels"] = {**metadata["labels"], LOCK_LABEL: self.storage.namespace}
            metadata["annotations"] = {
                **metadata.get("annotations", {}),
                FOLDERS: json.dumps([*self.folders]),
            }
        try:
            home.create(f"/apis/batch/v1/namespaces/{home.namespace}/jobs", job)
            self._win(name)
            prepare()
            home.merge(name, {"spec": {"parallelism": 1, "activeDeadlineSeconds": None}}, "jobs")
        except (Unavailable, KeyboardInterrupt):
            with suppress(Unavailable):
                home.merge(name, {"spec": {"activeDeadlineSeconds": 1, "ttlSecondsAfterFinished": 0}}, "jobs")
            raise

    def _win(self, name: str) -> None:
        """In a tie, the Job with the later name gives up at once, and the other waits for that."""
        for attempt in range(TIE_PATIENCE):
            if (rival := self._rival(but=name)) is None:
                return
            if rival.is_running or rival.job < name or attempt == TIE_PATIENCE - 1:
                raise rival.error()
            time.sleep(PAUSE_SECONDS)

    def _rival(self, but: str = "") -> Rival | None:
        rivals = (
            rival for space in {self.storage.namespace, *self.namespaces} for rival in self._rivals(space)
        )
        return max(
            (rival for rival in rivals if rival.job != but), key=lambda rival: rival.is_running, default=None
        )

    def _rivals(self, namespace: str) -> Iterator[Rival]:
        jobs = self._concerned(f"/apis/batch/v1/namespaces/{namespace}/jobs")
        pods = self._concerned(f"/api/v1/namespaces/{namespace}/pods")
        by_job = {pod["metadata"]["labels"].get(JOB_NAME_LABEL, ""): pod for pod in pods}
        yield from (Rival(namespace, job, False) for job, pod in by_job.items() if not has_ended(pod))
        for job in jobs:
            pod, status, spec = (
                by_job.get(name := job["metadata"]["name"]),
                job.get("status") or {},
                job["spec"],
            )
            if not (has_finished(job) or status.get("succeeded") or (pod and has_ended(pod))):
                is_stopping = status.get("failed") or (pod and "deletionTimestamp" in pod["metadata"])
                yield Rival(namespace, name, not (is_stopping or spec.get("activeDeadlineSeconds")))

    def _concerned(self, path: str) -> list[Object]:
        items = self.storage.get(path, {"labelSelector": f"{LOCK_LABEL}={self.storage.namespace}"})["items"]
        return [
            item
            for item in items
            if any(overlap(ours, theirs) for theirs in _folders(item) for ours in self.folders)
        ]


def _folders(item: Object) -> list[str]:
    with suppress(KeyError, TypeError, ValueError):
        return [*map(str, json.loads(item["metadata"]["annotations"][FOLDERS]))]
    return []
