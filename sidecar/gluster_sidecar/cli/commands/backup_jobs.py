"""Runs a Job from the template of the backups' CronJob, and follows its log.

The Job has the volume and the credentials, and goes on if the operator's connection breaks.
"""

from __future__ import annotations

import contextlib
import itertools
import secrets
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.contract import BACKUP, NOT_STARTED_ANNOTATION
from gluster_sidecar.contract.backup import COMMAND, FAILED, MOUNT_POINT, Verb
from gluster_sidecar.kube import Object
from gluster_sidecar.kube.access import Source, Unavailable

from .claims import find

PAUSE_SECONDS: Final = 0.5
EXPLAIN_SECONDS: Final = 20.0
"""After this long, it says why the pod has not started."""
KEPT_SECONDS: Final = 24 * 3600
"""How long a Job stays with its log after it has ended."""


class JobFailed(Unavailable):
    """The job has run, and has failed."""


@dataclass(frozen=True, slots=True)
class Jobs:
    """Methods raise Unavailable."""

    source: Source
    tell: Callable[[str], None]

    def run(self, verb: Verb, words: Sequence[str], take: Callable[[str], None]) -> None:
        """Calls `take` with each line of the log but the failure. Ctrl-C stops the job. Raises JobFailed."""
        name = f"{BACKUP}-{verb}-{secrets.token_hex(3)}"
        self.source.create(self._path("jobs"), job(self._template(), name, verb, words))
        try:
            self._follow(name, take)
        except KeyboardInterrupt:
            self.source.merge(name, {"spec": {"activeDeadlineSeconds": 1}}, "jobs")
            raise
        except JobFailed:
            raise
        except Unavailable as error:
            log = f"kubectl logs -n {self.source.namespace} --follow job/{name}"
            raise Unavailable(f"{error}; the job may go on: {log}") from error

    def _template(self) -> Object:
        if (found := find(self.source, self._path("cronjobs"), BACKUP)) is None:
            raise Unavailable(
                f"no storage cluster in namespace {self.source.namespace} has backups: name the storage's"
                " with -n, or give its stack the setting `backup` (docs/backup.md)"
            )
        return found

    def _follow(self, name: str, take: Callable[[str], None]) -> None:
        core, seen, failure = f"/api/v1/namespaces/{self.source.namespace}", 0, ""
        pod = self._started(name)
        while True:
            # The log is read once more after the pod has ended, for a stream may break at any time.
            has_ended, log = _has_ended(pod), f"{core}/pods/{pod['metadata']['name']}/log"
            for raw in itertools.islice(self.source.watch(log, {"follow": "true"}), seen, None):
                assert isinstance(raw, bytes)
                if not raw.endswith(b"\n"):
                    continue
                line, seen = raw.decode(errors="replace").rstrip(), seen + 1
                if line.startswith(FAILED):
                    failure = line.removeprefix(FAILED)
                else:
                    take(line)
            if has_ended:
                break
            time.sleep(PAUSE_SECONDS)
            if (again := self._pod(name)) is None:
                raise JobFailed(failure or _killed("its pod was deleted"))
            pod = again
        if pod["status"]["phase"] != "Succeeded":
            raise JobFailed(failure or _killed(_end_of(pod)))

    def _started(self, name: str) -> Object:
        began, said, pod = time.monotonic(), "", None
        while True:
            was_there, pod = pod is not None, self._pod(name)
            if pod is None or "deletionTimestamp" in pod["metadata"]:
                self._require_startable(name)
            if pod and pod["status"].get("phase", "Pending") != "Pending":
                return pod
            if was_there and pod is None:
                raise JobFailed(_killed("its pod was deleted"))
            if time.monotonic() - began > EXPLAIN_SECONDS:
                why = warning(self.source, self.source.namespace, pod["metadata"]["name"] if pod else name)
                if why and why != said:
                    self.tell(f"Waiting for job {name}: {(said := why)}")
                time.sleep(4 * PAUSE_SECONDS)
            time.sleep(PAUSE_SECONDS)

    def _require_startable(self, name: str) -> None:
        try:
            item = find(self.source, self._path("jobs"), name)
        except Unavailable:  # the operator may only be allowed to create Jobs
            return
        if item and (why := (item["metadata"].get("annotations") or {}).get(NOT_STARTED_ANNOTATION)):
            raise JobFailed(f"job {name} could not start ({why}): remove the cause, and repeat the command")

    def _pod(self, name: str) -> Object | None:
        query = {"labelSelector": f"batch.kubernetes.io/job-name={name}"}
        return next(
            iter(self.source.get(f"/api/v1/namespaces/{self.source.namespace}/pods", query)["items"]), None
        )

    def _path(self, kind: str) -> str:
        return f"/apis/batch/v1/namespaces/{self.source.namespace}/{kind}"


def job(cron_job: Object, name: str, verb: Verb, words: Sequence[str]) -> Object:
    """The CronJob owns it, so that a destroy takes it along."""
    template, owner = cron_job["spec"]["jobTemplate"], cron_job["metadata"]
    pod = template["spec"]["template"]["spec"]
    # Kubernetes would expand $(NAME).
    container = {**pod["containers"][0], "args": [*COMMAND, verb, *(w.replace("$", "$$") for w in words)]}
    if verb is Verb.LIST:  # works while the volume is down
        container["volumeMounts"] = [
            one for one in container["volumeMounts"] if one["mountPath"] != MOUNT_POINT
        ]
        pod = {**pod, "volumes": [one for one in pod["volumes"] if "persistentVolumeClaim" not in one]}
    reference = {"apiVersion": "batch/v1", "kind": "CronJob", "name": owner["name"], "uid": owner["uid"]}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name, "labels": template["metadata"]["labels"], "ownerReferences": [reference]},
        "spec": {
            "backoffLimit": 0,
            "ttlSecondsAfterFinished": 600 if verb is Verb.LIST else KEPT_SECONDS,
            "template": {**template["spec"]["template"], "spec": {**pod, "containers": [container]}},
        },
    }


def warning(source: Source, namespace: str, name: str) -> str:
    """Returns the last warning about an object; empty if none is known."""
    query = {"fieldSelector": f"involvedObject.name={name},type=Warning"}
    with contextlib.suppress(Unavailable):
        for event in source.get(f"/api/v1/namespaces/{namespace}/events", query)["items"][-1:]:
            return str(event["message"])
    return ""


def _has_ended(pod: Object) -> bool:
    return pod["status"].get("phase") in ("Succeeded", "Failed")


def _end_of(pod: Object) -> str:
    for container in pod["status"].get("containerStatuses") or ():
        if (ended := container["state"].get("terminated")) and ended.get("reason") == "OOMKilled":
            return "it ran out of memory, so raise backup.memory"
        if ended:
            return f"it ended with status {ended['exitCode']}"
    return str(pod["status"].get("message") or "its pod has failed")


def _killed(why: str) -> str:
    return f"the job was killed ({why}); no backup is lost, and the same command goes on from here"
