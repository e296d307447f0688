"""Calls Kubernetes through `kubectl`, which has the credentials, or with the pod's service account."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Final, Protocol
from urllib.parse import urlencode

from gluster_sidecar.errors import ApiError, Conflict, ObservationError

from . import Object
from .kubectl import RawRequests, run_kubectl

ANSWER_SECONDS: Final = 10.0
WRITER: Final = "gluster-operator"
"""The field manager for an operator's writes through this command. The Pulumi provider takes over the fields
of any manager named `kubectl...`."""


class Unavailable(ObservationError):
    """Something could not be read; the text says what and why, on one line."""


class Changed(Unavailable):
    """The object was modified after it was read."""


class Source(Protocol):
    @property
    def namespace(self) -> str: ...

    def get(self, path: str, query: Mapping[str, str]) -> Object:
        """The answer to a GET. Raises Unavailable."""

    def text(self, path: str, query: Mapping[str, str]) -> str:
        """Like `get`, for a response that is not JSON, such as a log. Raises Unavailable."""

    def execute(
        self,
        pod: str,
        container: str,
        command: tuple[str, ...],
        seconds: float = ANSWER_SECONDS,
        stdin: str = "",
    ) -> str:
        """Runs a program in a container for up to `seconds` and returns its output. Raises Unavailable."""

    def merge(self, name: str, change: Object, kind: str = "configmaps") -> None:
        """Merges `change` into an object of the namespace. A `resourceVersion` in `change` prevents it from
        overwriting concurrent writes. Raises Changed, Unavailable."""

    def create(self, path: str, body: Object) -> None:
        """Posts an object to a collection. Raises Unavailable."""

    def watch(self, path: str, query: Mapping[str, str]) -> Iterator[object]:
        """Yields an item per existing object, then one per change, until the server ends the watch. Raises
        Unavailable."""

    def forward(self, what: str, port: int, to: int) -> Iterator[int]:
        """Forwards a local port (any free one if `port` is 0) to port `to` of a pod of `what`, such as
        `deployment/NAME`. Yields the local port once it listens, and ends with the pod. Raises
        Unavailable."""

    def close(self) -> None:
        """Ends all watches."""


@dataclass(frozen=True, slots=True)
class Kubectl:
    """Uses `kubectl get --raw`, which sends one request per call and skips API discovery."""

    namespace: str
    options: tuple[str, ...] = ()
    """Such as `--context=NAME`."""
    _watches: list[subprocess.Popen[bytes]] = field(default_factory=list)
    _requests: RawRequests = field(default_factory=RawRequests, compare=False, repr=False)
    answer_seconds: float | None = None
    """Overrides `ANSWER_SECONDS`."""

    @classmethod
    def of(cls, namespace: str | None, options: tuple[str, ...]) -> Kubectl:
        """The namespace defaults to that of the kubeconfig context. Raises Unavailable."""
        if namespace is None:
            words = ("config", "view", "--minify", "--output=jsonpath={..namespace}")
            namespace = run_kubectl(("kubectl", *options, *words), ANSWER_SECONDS, Unavailable).strip()
        return cls(namespace or "default", options)

    def get(self, path: str, query: Mapping[str, str]) -> Object:
        return _parsed(path, self.text(path, query))

    def text(self, path: str, query: Mapping[str, str]) -> str:
        return run_kubectl(self._command(path, query), self.answer_seconds or ANSWER_SECONDS, Unavailable)

    def execute(
        self,
        pod: str,
        container: str,
        command: tuple[str, ...],
        seconds: float = ANSWER_SECONDS,
        stdin: str = "",
    ) -> str:
        where = ("exec", f"--namespace={self.namespace}", pod, f"--container={container}")
        return self._run((*where, *(["--stdin"] if stdin else []), "--", *command), seconds, stdin or None)

    def merge(self, name: str, change: Object, kind: str = "configmaps") -> None:
        what = ("patch", f"--namespace={self.namespace}", kind, name, "--type=merge")
        how = (f"--field-manager={WRITER}", f"--patch={json.dumps(change)}")
        try:
            self._run((*what, *how))
        except Unavailable as error:
            if "(Conflict)" in str(error):  # this is how kubectl prints the API server's reason
                raise Changed(str(error)) from error
            raise

    def create(self, path: str, body: Object) -> None:
        self._post(path, body)

    def post(self, path: str, body: Object) -> Object:
        """Like `create`, and returns the object as the API server has completed it."""
        return _parsed(path, self._post(path, body))

    def delete(self, path: str) -> None:
        """Deletes an object, and lets Kubernetes delete what it owns. Raises Unavailable."""
        self._run(("delete", *self._raw(f"{path}?propagationPolicy=Background")))

    def watch(self, path: str, query: Mapping[str, str]) -> Iterator[object]:
        command = self._command(path, {**query, "watch": "true"})
        null = subprocess.DEVNULL
        with subprocess.Popen(command, stdin=null, stdout=subprocess.PIPE, stderr=null) as process:
            self._watches.append(process)
            yield from process.stdout or ()
            self._watches.remove(process)

    def forward(self, what: str, port: int, to: int) -> Iterator[int]:
        where = (f"--namespace={self.namespace}", "--address=127.0.0.1", what, f"{port or ''}:{to}")
        command = ("kubectl", *self.options, "port-forward", *where)
        null, pipe = subprocess.DEVNULL, subprocess.PIPE
        with subprocess.Popen(command, stdin=null, stdout=pipe, stderr=subprocess.STDOUT) as process:
            assert process.stdout
            try:
                said = process.stdout.readline().decode(errors="replace").strip()
                if not (listens := re.match(r"Forwarding from 127\.0\.0\.1:(\d+) ", said)):
                    raise Unavailable(f"kubectl: {said or 'port-forward has ended'}")
                yield int(listens[1])
                for _ in process.stdout:  # a line for each connection
                    pass
            finally:
                process.terminate()

    def close(self) -> None:
        for process in self._watches:
            process.terminate()

    def _run(self, words: tuple[str, ...], seconds: float | None = None, stdin: str | None = None) -> str:
        seconds = seconds or self.answer_seconds or ANSWER_SECONDS
        return run_kubectl(("kubectl", *self.options, *words), seconds, Unavailable, stdin=stdin)

    def _command(self, path: str, query: Mapping[str, str]) -> tuple[str, ...]:
        return ("kubectl", *self.options, "get", *self._raw(f"{path}?{urlencode(query)}" if query else path))

    def _post(self, path: str, body: Object) -> str:
        return self._run(("create", *self._raw(path), "--filename=-"), stdin=json.dumps(body))

    def _raw(self, path: str) -> tuple[str, ...]:
        return self._requests.arguments(path, self.options, self._run)


def _parsed(path: str, text: str) -> Object:
    try:
        response = json.loads(text)
    except ValueError as error:
        raise Unavailable(f"{path}: incomplete answer: {error}") from error
    if not isinstance(response, dict):
        raise Unavailable(f"{path}: the response is not a JSON object")
    return response


@dataclass(frozen=True, slots=True)
class InPod:
    """Uses the sidecar's API client with the pod's service account."""

    namespace: str
    api: Any
    may_execute: bool = False
    """Only the account of the scheduled scrub has that permission."""

    @classmethod
    def of(cls, namespace: str | None) -> InPod:
        """Raises ApiError outside of a pod."""
        from gluster_sidecar.contract.settings import Settings

        from .client import Api

        own = os.environ.get("GLUSTER_SIDECAR_K8SNAMESPACE", Settings().namespace)
        return cls(namespace or own, Api.in_cluster(os.environ))

    def get(self, path: str, query: Mapping[str, str]) -> Object:
        found: Object = self.api.get(path, query)
        return found

    def text(self, path: str, query: Mapping[str, str]) -> str:
        raise Unavailable("a pod of the storage may not read logs: run this where kubectl is")

    def execute(
        self,
        pod: str,
        container: str,
        command: tuple[str, ...],
        seconds: float = ANSWER_SECONDS,
        stdin: str = "",
    ) -> str:
        if stdin or not self.may_execute:
            raise Unavailable(
                "a pod of the storage may not run anything in others: run this where kubectl is"
            )
        path = f"/api/v1/namespaces/{self.namespace}/pods/{pod}"
        try:
            return str(self.api.execute(path, container, command, seconds))
        except ApiError as error:
            raise Unavailable(str(error)) from error

    def merge(self, name: str, change: Object, kind: str = "configmaps") -> None:
        try:
            self.api.merge(f"/api/v1/namespaces/{self.namespace}/{kind}/{name}", change)
        except Conflict as error:
            raise Changed(str(error)) from error

    def create(self, path: str, body: Object) -> None:
        raise Unavailable("a pod of the storage may not create objects: run this where kubectl is")

    def watch(self, path: str, query: Mapping[str, str]) -> Iterator[object]:
        yield from self.api.watch(path, query)

    def forward(self, what: str, port: int, to: int) -> Iterator[int]:
        raise Unavailable("a pod of the storage has no browser: run this where kubectl is")

    def close(self) -> None:
        """Does nothing: the watches end with this process."""


def source(namespace: str | None, options: tuple[str, ...]) -> Source:
    """Uses kubectl, or the service account in a pod without kubectl. Raises Unavailable or ApiError."""
    if shutil.which("kubectl") is None and "KUBERNETES_SERVICE_HOST" in os.environ:
        return InPod.of(namespace)
    return Kubectl.of(namespace, options)
