"""Lets one operation at a time change a folder. Its Job is the lock, so there is nothing to renew.

A Job looks for others when it starts, and goes on only if it finds none. Of two that do so at once, at least
one sees the other. Functions raise Unavailable.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import datetime
from typing import Final, NamedTuple

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source
from gluster_sidecar.common.kube.parse.jobs import has_finished
from gluster_sidecar.contract.changes import FOLDERS, LOCK_LABEL, RECOVERY, overlap
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.contract.pods import has_ended
from gluster_sidecar.operations.changes.errors import Refused
from gluster_sidecar.operations.orders import HELPER

from .writers import bound_claims

PAUSE_SECONDS: Final = 1.0
PATIENCE_SECONDS: Final = 90.0
"""Enough for a later Job to start and give up, and for a pod to stop."""


class Holder(NamedTuple):
    """A Job that runs, or still may. The least has the best right."""

    is_stopping: bool
    created: datetime
    job: str
    namespace: str
    folders: tuple[str, ...]
    pod: str
    is_suspended: bool
    annotations: Mapping[str, str]
    """Those of its pod."""

    @property
    def operation(self) -> str:
        return self.job.partition(HELPER)[0]

    @property
    def leads_recovery(self) -> bool:
        return self.job.startswith(RECOVERY) and HELPER not in self.job

    def minds(self, other: Holder) -> bool:
        """A recovery excludes all changes, but stops those that are under way instead of waiting."""
        if other.operation == self.operation or other.is_suspended:
            return False
        if self.job.startswith(RECOVERY):
            return self.leads_recovery and other.leads_recovery
        if other.job.startswith(RECOVERY):
            return bool(self.folders)
        return any(overlap(ours, theirs) for ours in self.folders for theirs in other.folders)


def take(storage: Source) -> Holder:
    """Returns this pod's Job, which has the lock until it ends. Raises Refused."""
    end = time.monotonic() + PATIENCE_SECONDS
    while True:
        present = [*holders(storage)]
        here = (storage.namespace, os.uname().nodename)
        if (own := next((each for each in present if (each.namespace, each.pod) == here), None)) is None:
            raise Refused("this Job is not that of an operation: use the `kubectl gluster` of this release")
        if (rival := min(filter(own.minds, present), default=None)) is None:
            return own
        if rival < own or time.monotonic() > end:
            look = f"get pods -l {JOB_NAME_LABEL}=" if rival.is_stopping else "logs --follow job/"
            raise Refused(
                "another command is changing these files, so repeat this one when that has ended:"
                f" kubectl -n {rival.namespace} {look}{rival.job}"
            )
        time.sleep(PAUSE_SECONDS)


def holders(storage: Source) -> Iterator[Holder]:
    """A team can label any Job of its namespace, so such a Job locks only the folders of that namespace."""
    found = [*_labelled(storage)]
    is_ours = all(holder.namespace == storage.namespace for holder in found)
    owned = {(claim.namespace, claim.folder) for claim in (() if is_ours else bound_claims(storage))}
    for holder in found:
        if holder.namespace == storage.namespace:
            yield holder
        elif not holder.job.startswith(RECOVERY):
            folders = tuple(folder for folder in holder.folders if (holder.namespace, folder) in owned)
            if folders or holder.is_suspended:
                yield holder._replace(folders=folders)


def _labelled(storage: Source) -> Iterator[Holder]:
    query = {"labelSelector": f"{LOCK_LABEL}={storage.namespace}"}
    pods = storage.get("/api/v1/pods", query)["items"]
    items = storage.get("/apis/batch/v1/jobs", query)["items"]
    jobs = {(job["metadata"]["namespace"], job["metadata"]["name"]): job for job in items}
    with_pod = [
        ((pod["metadata"]["namespace"], pod["metadata"]["labels"].get(JOB_NAME_LABEL, "")), pod)
        for pod in pods
    ]
    yield from (_holder(key[1], jobs.get(key), pod) for key, pod in with_pod if not has_ended(pod))
    for key in jobs.keys() - dict(with_pod).keys():
        if not has_finished(jobs[key]):
            yield _holder(key[1], jobs[key], None)


def _holder(name: str, job: Object | None, pod: Object | None) -> Holder:
    metadata, folders = (job or pod or {})["metadata"], tuple[str, ...]()
    with suppress(KeyError, TypeError, ValueError, RecursionError):
        folders = tuple(map(str, json.loads(metadata["annotations"][FOLDERS])))
    spec, own = job["spec"] if job else {"activeDeadlineSeconds": 0}, pod["metadata"] if pod else {}
    return Holder(
        is_stopping="activeDeadlineSeconds" in spec or "deletionTimestamp" in own,
        created=datetime.fromisoformat(metadata["creationTimestamp"]),
        job=name,
        namespace=metadata["namespace"],
        folders=folders,
        pod=own.get("name", ""),
        is_suspended=bool(spec.get("suspend")) and not pod and HELPER in name,
        annotations=own.get("annotations", {}),
    )
