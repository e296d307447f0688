"""Starts a pod on a node, and runs the probe in it."""

from __future__ import annotations

import json
import secrets
from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any, Final

from gluster_sidecar.common.kube.access import Unavailable

from .manifests import CONTAINER, PROBE_FILE, PROBE_FOLDER, probe_pod
from .results import Failure
from .sandbox import POD, REQUEST_SECONDS, Sandbox

ADVICE: Final = "Look the error up in docs/how-to/pod-cannot-mount.md."
MOST_ERRORS: Final = 2
"""After so many calls in a row without an answer, further ones would only wait for the timeout as well."""
UNREPEATABLE: Final = ("exchange", "hold")
"""A second call would find what the first one has left."""


@dataclass(slots=True)
class ProbePod:
    """Methods raise Failure and Unavailable."""

    sandbox: Sandbox
    node_name: str
    name: str
    _errors: int = 0

    @classmethod
    def start(cls, sandbox: Sandbox, node_name: str, config_map: str, claims: Mapping[str, str]) -> ProbePod:
        spec = probe_pod(sandbox.client, node_name, config_map, claims)
        pod = cls(sandbox, node_name, sandbox.create(POD, secrets.token_hex(4), spec=spec))
        try:
            pod._await_start()
        except (Failure, Unavailable):
            pod.delete()
            raise
        return pod

    def run(self, operation: str, *arguments: object) -> Any:
        """Returns the value of one of `probe.OPERATIONS`."""
        self.sandbox.require_open()
        if self._errors >= MOST_ERRORS:
            raise Unavailable(f"The pod on {self.node_name} is given up after repeated errors.")
        seconds = self.sandbox.timeout
        command = ("python3", f"{PROBE_FOLDER}/{PROBE_FILE}", f"{seconds:g}", operation, *map(str, arguments))

        def ask() -> list[str]:
            # If the kubelet crashes meanwhile, the API server reports a success without output.
            text = self.sandbox.api.execute(self.name, CONTAINER, command, seconds + REQUEST_SECONDS)
            return [text] if text or operation in UNREPEATABLE else []

        try:
            (text,) = self.sandbox.wait(ask, _has_not_begun) or [""]
            answer = json.loads(text)
        except (Unavailable, ValueError) as error:
            self._errors += 1
            raise Unavailable(f"The pod on {self.node_name} does not answer: {error}") from error
        if "error" in answer:
            self._errors += 1
            raise Failure(f"The mount on {self.node_name} fails: {answer['error']}.", ADVICE)
        self._errors = 0
        return answer["value"]

    def delete(self) -> None:
        self.sandbox.delete(POD, self.name)

    def _await_start(self) -> None:
        sandbox = self.sandbox
        if not sandbox.wait(lambda: sandbox.status(POD, self.name)["phase"] != "Pending"):
            why = sandbox.warning(self.name)
            raise Failure(f"A pod with the PVC has not started within {sandbox.timeout:g} s: {why}", ADVICE)
        if (status := sandbox.status(POD, self.name))["phase"] != "Running":
            why = status.get("message") or "its container has ended. Is the image for this architecture?"
            raise Unavailable(f"The node does not run the check's pod: {why}")


def _has_not_begun(error: Unavailable) -> bool:
    """As during a restart of the kubelet. A command that has begun gets no HTTP error."""
    return error.status >= HTTPStatus.INTERNAL_SERVER_ERROR
