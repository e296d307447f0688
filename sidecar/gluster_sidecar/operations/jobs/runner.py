"""Runs a Job and follows its log. The Job goes on if the operator's connection breaks."""

from __future__ import annotations

import contextlib
import io
import itertools
import math
import re
import sys
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import ClassVar, Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.kube.parse.jobs import container_end, has_finished
from gluster_sidecar.contract import NOT_STARTED_ANNOTATION
from gluster_sidecar.contract.backup import FAILED
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.contract.pods import has_ended
from gluster_sidecar.operations.lookup import find
from gluster_sidecar.storage_node.report import printable

INTERRUPTED: Final = 130
PAUSE_SECONDS: Final = 0.5
EXPLAIN_SECONDS: Final = 20.0
"""After this long, it says why the pod has not started."""
START_SECONDS: Final = 150.0
"""The kubelet tries a mount for two minutes."""


class JobFailed(Unavailable):
    """The job has run, and has failed."""


class JobNotStarted(JobFailed):
    """Its container has never run."""


class JobGoesOn(Unavailable):
    """The command cannot follow it any more."""


@dataclass(frozen=True, slots=True)
class JobRunner:
    """Methods raise Unavailable."""

    source: Source
    tell: Callable[[str], None]
    start_seconds: float = math.inf
    """After this long, a warning about a pod that has not started ends the Job."""

    OUT_OF_MEMORY: ClassVar[str] = "it ran out of memory"

    def create(self, body: Object) -> None:
        self.source.create(self._path("jobs"), body)

    def execute(self, body: Object, take: Callable[[str], None]) -> None:
        """Calls `take` with each line of the log but the failure. Ctrl-C stops the job. Raises JobFailed."""
        name, container = body["metadata"]["name"], body["spec"]["template"]["spec"]["containers"][0]["name"]
        try:
            self.create(body)
        except KeyboardInterrupt:
            self.remove(name)
            raise
        except Unavailable as error:
            if 400 <= error.status < 500:
                raise
            raise self._may_go_on(name, error) from error
        try:
            self.follow(name, container, take)
        except KeyboardInterrupt:
            self._interrupt(name, container, take)
            raise
        except JobFailed:
            raise
        except Unavailable as error:
            raise self._may_go_on(name, error) from error

    def _may_go_on(self, name: str, error: Unavailable) -> JobGoesOn:
        log = f"kubectl logs -n {self.source.namespace} --follow job/{name}"
        return JobGoesOn(f"{error}; the job may go on: {log}")

    def _interrupt(self, name: str, container: str, take: Callable[[str], None]) -> None:
        """A job that is stopped still tells, as JSON, how far it has come."""
        self._stop(name)
        with contextlib.suppress(Unavailable):
            if (pod := self._pod(name)) and pod["status"].get("phase", "Pending") != "Pending":
                for raw in self._log(pod, container):
                    if isinstance(raw, bytes) and raw.startswith(b"{") and raw.endswith(b"\n"):
                        take(raw.decode(errors="replace").rstrip())

    def _stop(self, name: str) -> None:
        self.source.merge(name, {"spec": {"activeDeadlineSeconds": 1}}, "jobs")

    def remove(self, name: str, kept_seconds: int = 0) -> None:
        """A suspended Job has no deadline, so it is resumed without a pod."""
        ends = {"activeDeadlineSeconds": 1, "ttlSecondsAfterFinished": kept_seconds}
        change = {"spec": {**ends, "suspend": False, "parallelism": 0}}
        with contextlib.suppress(Unavailable):  # the result stands without it
            self.source.merge(name, change, "jobs")

    def follow(self, name: str, container: str, take: Callable[[str], None], *, tidies: bool = True) -> None:
        pod, seen, failure = self._started(name), 0, ""
        while True:
            # The log is read once more after the pod has ended, for a stream may break at any time.
            for raw in itertools.islice(self._log(pod, container), seen, None):
                assert isinstance(raw, bytes)
                if not raw.endswith(b"\n"):
                    continue
                line, seen = raw.decode(errors="replace").rstrip(), seen + 1
                if line.startswith(FAILED):
                    failure = line.removeprefix(FAILED)
                else:
                    take(line)
            if is_over(pod, container):
                break
            time.sleep(PAUSE_SECONDS)
            if (again := self._pod(name)) is None:
                raise JobFailed(failure or killed("its pod was deleted"))
            pod = again
        if tidies and not has_ended(pod):
            self.remove(name)
        if not has_succeeded(pod, container):
            raise JobFailed(failure or killed(end_of(pod, container_end(pod, container), self.OUT_OF_MEMORY)))

    def _log(self, pod: Object, container: str) -> Iterable[object]:
        """A stream hides its errors. After a success the log is the result, so it must be whole."""
        path = f"/api/v1/namespaces/{self.source.namespace}/pods/{pod['metadata']['name']}/log"
        if has_succeeded(pod, container):
            return io.BytesIO(self.source.text(path, {"container": container}).encode())
        return self.source.watch(path, {"container": container, "follow": "true"})

    def _started(self, name: str) -> Object:
        began, last_reason, pod = time.monotonic(), "", None
        while True:
            was_there, pod = pod is not None, self._pod(name)
            if pod is None or "deletionTimestamp" in pod["metadata"]:
                self._require_startable(name)
            if pod and pod["status"].get("phase", "Pending") != "Pending":
                return pod
            if was_there and pod is None:
                raise JobFailed(killed("its pod was deleted"))
            if time.monotonic() - began > EXPLAIN_SECONDS:
                why = warning(self.source, self.source.namespace, pod["metadata"]["name"] if pod else name)
                if why and time.monotonic() - began > self.start_seconds:
                    self._stop(name)
                    raise JobNotStarted(f"job {name} cannot start: {why}")
                if why and why != last_reason:
                    self.tell(f"Waiting for job {name}: {why}")
                    last_reason = why
                time.sleep(4 * PAUSE_SECONDS)
            time.sleep(PAUSE_SECONDS)

    def _require_startable(self, name: str) -> None:
        try:
            item = find(self.source, self._path("jobs"), name)
        except Unavailable:  # the operator may only be allowed to create Jobs
            return
        if item and (why := (item["metadata"].get("annotations") or {}).get(NOT_STARTED_ANNOTATION)):
            raise JobNotStarted(
                f"job {name} could not start ({why}): remove the cause, and repeat the command"
            )
        if (item is None or has_finished(item)) and self._pod(name) is None:
            raise JobFailed(killed("it has ended without a pod"))

    def _pod(self, name: str) -> Object | None:
        query = {"labelSelector": f"{JOB_NAME_LABEL}={name}"}
        return next(
            iter(self.source.get(f"/api/v1/namespaces/{self.source.namespace}/pods", query)["items"]), None
        )

    def _path(self, kind: str) -> str:
        return f"/apis/batch/v1/namespaces/{self.source.namespace}/{kind}"


class TidyJobRunner(JobRunner):
    """Removes each Job afterwards, because a pod that has ended still keeps its PVCs from being deleted."""

    def execute(self, body: Object, take: Callable[[str], None]) -> None:
        try:
            super().execute(body, take)
        except (JobFailed, KeyboardInterrupt):
            self.remove(body["metadata"]["name"])
            raise
        self.remove(body["metadata"]["name"])


def exit_code(work: Callable[[], None]) -> int:
    """Runs a command that has Jobs. Raises Unavailable."""
    try:
        work()
    except JobFailed as error:
        print(f"kubectl gluster: {printable(str(error))}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("Stopped. Nothing is lost, and the same command goes on from here.", file=sys.stderr)
        return INTERRUPTED
    return 0


def warning(source: Source, namespace: str, name: str) -> str:
    """Returns the last warning about an object; empty if none is known."""
    query = {"fieldSelector": f"involvedObject.name={name},type=Warning"}
    with contextlib.suppress(Unavailable):
        for event in source.get(f"/api/v1/namespaces/{namespace}/events", query)["items"][-1:]:
            # The kubelet puts the whole command of a failed mount before its output.
            return " ".join(
                re.sub(r"mount failed: .*\nOutput:", "", event["message"], flags=re.DOTALL).split()
            )
    return ""


def is_over(pod: Object, container: str) -> bool:
    """A webhook may have injected other containers that never end."""
    return has_ended(pod) or bool(container_end(pod, container) and len(pod["spec"]["containers"]) > 1)


def has_succeeded(pod: Object, container: str) -> bool:
    ended = container_end(pod, container)
    return bool(ended["exitCode"] == 0 if ended else pod["status"].get("phase") == "Succeeded")


def end_of(pod: Object, ended: Object | None, out_of_memory: str) -> str:
    if ended and ended.get("reason") == "OOMKilled":
        return out_of_memory
    if ended:
        return f"it ended with status {ended['exitCode']}"
    return str(pod["status"].get("message") or "its pod has failed")


def killed(why: str) -> str:
    return f"the job was killed ({why}); nothing is lost, and the same command goes on from here"
