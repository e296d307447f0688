"""Reads Kubernetes objects with `kubectl`, which has the same credentials as Pulumi's provider."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final
from urllib.parse import urlencode

from gluster_stack.connection import Object
from gluster_stack.connection.target import Target

ANSWER_SECONDS: Final = 10

NONSENSE: Final = (LookupError, TypeError, AttributeError)
"""The exceptions that reading a malformed object raises."""


class Unreadable(Exception):
    """A read from Kubernetes failed. The message gives the reason on one line."""


@dataclass(frozen=True, slots=True)
class Kubectl:
    program: str
    """The full path. Without it Python forks to start the program on macOS, and gRPC warns of forks."""
    target: Target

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
                done = subprocess.run(
                    [self.program, *flags, "get", "--raw", f"{path}?{urlencode(query)}"],
                    stdin=subprocess.DEVNULL,
                    capture_output=True,
                    timeout=ANSWER_SECONDS,
                    close_fds=False,
                )
            if done.returncode == 0:
                found: Sequence[Object] = json.loads(done.stdout)["items"]
                return found
        except subprocess.TimeoutExpired:
            raise Unreadable(f"kubectl has not answered for {ANSWER_SECONDS} s") from None
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise Unreadable(f"kubectl: {error}") from error
        said = done.stderr.decode(errors="replace").strip().splitlines()
        raise Unreadable(f"kubectl: {said[-1] if said else f'status {done.returncode}'}")
