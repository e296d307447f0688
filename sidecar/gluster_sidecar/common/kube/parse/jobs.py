"""Jobs with their pods, and the leader's report about them. Pure."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Final

from gluster_sidecar.codec import decode
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.model.jobs import Job
from gluster_sidecar.contract import (
    JOBS_ANNOTATION,
    NOT_STARTED_ANNOTATION,
    START_SECONDS_ANNOTATION,
    STATUS_NAME,
)
from gluster_sidecar.contract.jobs import START_SECONDS, JobTrouble
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

LONGEST_CAUSE: Final = 300


def job(item: Object, pods: Iterable[Object]) -> Job:
    """Raises one of `MALFORMED_OBJECT_ERRORS`."""
    meta, status = item["metadata"], item.get("status") or {}
    annotations = meta.get("annotations") or {}
    conditions, has_ended = _true_conditions(item), has_finished(item)
    own_pods = [pod for pod in pods if _controller(pod).get("uid") == meta["uid"]]
    obstacle = "" if has_ended or item["spec"].get("suspend") else _obstacle(meta["name"], own_pods)
    if not (has_ended or obstacle):
        obstacle = _injected_containers(item, own_pods)
    seconds = annotations.get(START_SECONDS_ANNOTATION, str(START_SECONDS)).strip()
    if not re.fullmatch("[0-9]{1,9}", seconds):
        ignored = f"{START_SECONDS_ANNOTATION}={seconds[:20]!r} is ignored: it must be a number, such as 7200"
        obstacle, seconds = obstacle and f"{obstacle}; {ignored}", START_SECONDS
    return Job(
        name=meta["name"],
        version=meta["resourceVersion"],
        cron_job=_controller(item).get("name", ""),
        created=datetime.fromisoformat(meta["creationTimestamp"]),
        start_seconds=int(seconds),
        failed_pods=status.get("failed", 0),
        has_ended=has_ended,
        failure=_cause(conditions["Failed"]) if "Failed" in conditions else "",
        obstacle=obstacle,
        not_started=annotations.get(NOT_STARTED_ANNOTATION, ""),
    )


def has_finished(item: Object) -> bool:
    return bool(_true_conditions(item).keys() & {"Complete", "Failed"})


def _true_conditions(item: Object) -> dict[str, Object]:
    conditions = (item.get("status") or {}).get("conditions") or ()
    return {entry["type"]: entry for entry in conditions if entry["status"] == "True"}


def job_troubles(maps: Iterable[Object]) -> tuple[JobTrouble, ...]:
    """Returns none for a report that is missing or damaged. The leader then writes what there is."""
    for item in maps:
        with contextlib.suppress(*MALFORMED_OBJECT_ERRORS):
            if item["metadata"]["name"] == STATUS_NAME:
                stored = json.loads(item["metadata"]["annotations"][JOBS_ANNOTATION])
                troubles = (decode(JobTrouble, entry) for entry in stored)
                return tuple(trouble for trouble in troubles if trouble.since.tzinfo)
    return ()


def _controller(item: Object) -> Object:
    owners = item["metadata"].get("ownerReferences") or ()
    return next((owner for owner in owners if owner.get("controller")), {})


def _obstacle(name: str, pods: Sequence[Object]) -> str:
    alive = [pod for pod in pods if pod["status"].get("phase") not in ("Succeeded", "Failed")]
    staying = [pod for pod in alive if "deletionTimestamp" not in pod["metadata"]]
    if any(pod["status"].get("phase") == "Running" for pod in staying):
        return ""
    if staying:
        return f"pod {staying[0]['metadata']['name']}: {_why_pending(staying[0]['status'])}"
    if alive:
        return f"pod {alive[0]['metadata']['name']} is terminating; if its node is lost, delete the Job"
    if any(pod["status"]["phase"] == "Succeeded" for pod in pods):
        return ""
    return f"no pod is created; see `kubectl describe job {name}`"


def container_end(pod: Object, container: str) -> Object | None:
    """Returns how that container has ended; None if it has not."""
    states = {entry["name"]: entry["state"] for entry in pod["status"].get("containerStatuses") or ()}
    ended: Object | None = states.get(container, {}).get("terminated")
    return ended


def _injected_containers(item: Object, pods: Sequence[Object]) -> str:
    """Names those that keep a pod running after its work. Its CronJob would never run again."""
    for pod in pods:
        statuses = pod["status"].get("containerStatuses") or ()
        running = [entry["name"] for entry in statuses if "running" in entry["state"]]
        if running and container_end(pod, item["spec"]["template"]["spec"]["containers"][0]["name"]):
            return (
                f"pod {pod['metadata']['name']} has ended but for the injected container {running[0]};"
                " exempt this namespace from the injection"
            )
    return ""


def _why_pending(status: Object) -> str:
    for condition in status.get("conditions") or ():
        if condition["type"] == "PodScheduled" and condition["status"] == "False":
            return _cause(condition)
    for container in status.get("containerStatuses") or ():
        if waiting := container["state"].get("waiting"):
            return _cause(waiting)
    return "Pending"


def _cause(state: Object) -> str:
    text = ": ".join(filter(None, (state.get("reason"), state.get("message"))))
    return " ".join(text.split())[:LONGEST_CAUSE] or "no reason given"
