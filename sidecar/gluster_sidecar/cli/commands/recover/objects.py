"""The Jobs, PVCs and report that a recovery deals with. Functions raise Unavailable."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Final, cast

from gluster_sidecar.common.formats.recovery import Reported
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Changed, Kubectl, Source, Unavailable
from gluster_sidecar.common.kube.parse.jobs import container_end, has_finished
from gluster_sidecar.contract import BACKUP, CLAIMS_NAME, CONTROLLER, RESTORING_ANNOTATION, backup
from gluster_sidecar.contract.claims import FOLDER, State
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.contract.pods import has_ended
from gluster_sidecar.operations.lookup import VOLUMES, claims_path, find
from gluster_sidecar.storage_node.status.claims import parse_report

from .lock import RecoveryLock

PAUSE_SECONDS: Final = 1.0
_RESTORE: Final = [*backup.COMMAND, backup.Verb.RESTORE]


def stop_restores(source: Source, lock: RecoveryLock, tell: Callable[[str], None]) -> None:
    """Returns when no restore Job can write any more, such as the one of a command that was killed."""
    path, stopped = f"/apis/batch/v1/namespaces/{source.namespace}/jobs", set[str]()
    while True:
        jobs = source.get(path, {"labelSelector": f"name={BACKUP}"})["items"]
        pods = [pod for pod in _pods(source, BACKUP) if _restores(pod["spec"])]
        alive = {_job_of(pod) for pod in pods if not (has_ended(pod) or container_end(pod, backup.CONTAINER))}
        ended = {_job_of(pod) for pod in pods} - alive
        active = {job["metadata"]["name"] for job in jobs if _may_restore(job)} - ended
        if not (alive or active):
            return
        lock.require()  # after the lists, so that they have no Job of a successor
        for name in sorted((alive | active) - stopped):
            tell(
                f"Stopping the earlier restore, Job {name}. If its node is lost, delete its pod with --force."
            )
            if name in active:
                source.merge(name, {"spec": {"activeDeadlineSeconds": 1, "suspend": False}}, "jobs")
            stopped.add(name)
        time.sleep(PAUSE_SECONDS)


def _pods(source: Source, name: str) -> list[Object]:
    path = f"/api/v1/namespaces/{source.namespace}/pods"
    return list(source.get(path, {"labelSelector": f"name={name}"})["items"])


def _restores(pod_spec: Object) -> bool:
    return any(each.get("args", [])[: len(_RESTORE)] == _RESTORE for each in pod_spec["containers"])


def _job_of(pod: Object) -> str:
    return str(pod["metadata"]["labels"].get(JOB_NAME_LABEL, pod["metadata"]["name"]))


def _may_restore(job: Object) -> bool:
    return not has_finished(job) and _restores(job["spec"]["template"]["spec"])


def mark_damaged(source: Source, lock: RecoveryLock, title: str, new_mark: Callable[[str], str]) -> bool:
    """Returns False if there is no such PVC. `new_mark` gets its present one."""
    namespace, _, name = title.partition("/")
    while name and (claim := find(source, claims_path(namespace), name)):
        present = (claim["metadata"].get("annotations") or {}).get(RESTORING_ANNOTATION, "")
        if (mark := new_mark(present)) == present:
            return True
        lock.require()
        version = claim["metadata"]["resourceVersion"]
        change = {"metadata": {"resourceVersion": version, "annotations": {RESTORING_ANNOTATION: mark}}}
        with suppress(Changed):
            replace(cast(Kubectl, source), namespace=namespace).merge(name, change, "persistentvolumeclaims")
            return True
    return False


def last_report(source: Source) -> Reported | None:
    """Returns what the controller knew when it last had the volume."""
    if (item := find(source, f"/api/v1/namespaces/{source.namespace}/configmaps", CLAIMS_NAME)) is None:
        return None
    try:
        report = parse_report(item)
    except Unavailable:  # it has never reported
        return None
    # Any PersistentVolume that leads into a folder keeps it out of the trash, also a handwritten one.
    volumes = json.dumps([volume["spec"] for volume in source.get(VOLUMES, {})["items"]])
    in_use = set(re.findall(rf"{re.escape(FOLDER)}/+([-a-z0-9]+)", volumes))
    kept_for, deleted = _time_in_trash(source), dict[str, datetime]()
    for entry in (entry for entry in report.entries if entry.id not in in_use):
        end = re.match(r"until ([-\d]+ [:\d]+) UTC", entry.note)
        if entry.state is State.REMOVING:
            deleted[entry.id] = report.at
        elif entry.state is State.TRASHED and kept_for is not None and end:
            deleted[entry.id] = datetime.fromisoformat(end[1]).replace(tzinfo=UTC) - kept_for
    return Reported(report.at, {entry.id: entry for entry in (*report.entries, *report.set_aside)}, deleted)


def _time_in_trash(source: Source) -> timedelta | None:
    controller = find(source, f"/apis/apps/v1/namespaces/{source.namespace}/deployments", CONTROLLER) or {}
    days = re.search(r"--trash-days=(\d+)", json.dumps(controller.get("spec")))
    return timedelta(days=int(days[1])) if days else None
