"""Reads Kubernetes objects with `kubectl`, which has the same credentials as Pulumi's provider."""

from __future__ import annotations

import json
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Final
from urllib.parse import urlencode

from gluster_sidecar.common.kube.kubectl import RawRequests, run_kubectl

from gluster_stack.connection import Object
from gluster_stack.connection.target import Target

ANSWER_SECONDS: Final = 10


class Unreadable(Exception):
    """A read from Kubernetes failed. The message gives the reason on one line."""


@dataclass(frozen=True, slots=True)
class Kubectl:
    program: str
    """The full path. Without it Python forks to start the program on macOS, and gRPC warns of forks."""
    target: Target
    _requests: RawRequests = field(default_factory=RawRequests, compare=False, repr=False)

    @staticmethod
    def find(context: str | None) -> Kubectl:
        """Returns the `kubectl` on the PATH. Raises Unreadable if there is none."""
        if (program := shutil.which("kubectl")) is None:
            raise Unreadable("there is no `kubectl`")
        return Kubectl(program, Target.of(context))

    def items(self, path: str, query: Mapping[str, str]) -> Sequence[Object]:
        """Returns the items of a list request. Raises Unreadable."""
        try:
            with self.target.flags() as flags:
                run = partial(self._run, flags)
                output = run(("get", *self._requests.arguments(f"{path}?{urlencode(query)}", flags, run)))
            items: Sequence[Object] = json.loads(output)["items"]
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise Unreadable(f"kubectl: {error}") from error
        return items

    def execute(self, namespace: str, pod: str, container: str, command: Sequence[str]) -> str:
        """Returns the output of a command in a container. Raises Unreadable."""
        try:
            with self.target.flags() as flags:
                return self._run(flags, ("exec", "-n", namespace, pod, "-c", container, "--", *command))
        except OSError as error:
            raise Unreadable(f"kubectl: {error}") from error

    def _run(self, flags: Sequence[str], words: Sequence[str]) -> str:
        return run_kubectl([self.program, *flags, *words], ANSWER_SECONDS, Unreadable, stdin="")
