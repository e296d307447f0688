"""Changes the stack with a `pulumi up` that is killed halfway, and finishes the change with another."""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from gluster_sidecar.contract import PLAN_NAME

from lab import stack
from lab.cluster import Lab
from lab.errors import LabError, TimedOut
from lab.run import run
from lab.waiting import wait_for

UP = ("up", "--yes", "--skip-preview")
UP_SECONDS = 1800.0
HARMLESS = ("same", "read", "refresh")
"""Steps that change nothing. The project refreshes before each command."""
ADOPT = {"PULUMI_K8S_UPSERT_EXISTING_OBJECTS": "true"}
"""Takes over what the killed Pulumi has created but not recorded (docs/how-to/pulumi-killed.md)."""


@dataclass(frozen=True)
class Updates:
    """The lab's stack. All methods raise LabError."""

    lab: Lab
    project: Path
    settings: Path
    """A copy of the stack's settings. The project's own file never changes."""

    @contextmanager
    def killed(self, **changes: int) -> Iterator[None]:
        """Applies the project's settings with these changes. Kills Pulumi once the sidecars have the new
        plan, and runs it again after the `with` block."""
        self.reset()
        for key, value in changes.items():
            self._pulumi("config", "set", key, str(value))
        before = self._plan()
        with subprocess.Popen(
            self._command(*UP),
            env=stack.environment(self.lab),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        ) as first:
            try:
                wait_for("a new plan", lambda: self._plan() != before or first.poll() is not None, UP_SECONDS)
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(first.pid, signal.SIGKILL)
        try:
            yield
        finally:
            self._finish()
        if first.returncode != -signal.SIGKILL:
            raise LabError(f"pulumi up exited with {first.returncode} before it could be killed")

    def pending(self) -> tuple[str, ...]:
        """Returns the steps of `pulumi preview` with the project's settings."""
        self.reset()
        steps = json.loads(self._pulumi("preview", "--json")).get("steps", ())
        return tuple(f"{step['op']} {step['urn']}" for step in steps if step["op"] not in HARMLESS)

    def reset(self) -> None:
        shutil.copy(self.project / self.settings.name, self.settings)

    def _finish(self) -> None:
        """Follows docs/how-to/pulumi-killed.md."""
        env = stack.environment(self.lab)
        run(["pulumi", "--cwd", str(self.project), "cancel", "--yes", stack.STACK], env=env)
        try:
            self._pulumi(*UP)
        except TimedOut:
            raise  # another try would only report the lock that this one left
        except LabError:
            run(self._command(*UP), env=env | ADOPT, timeout=UP_SECONDS)
            self._pulumi(*UP)  # the variable became an input of the provider

    def _plan(self) -> str:
        return self.lab.kubectl("get", "configmap", PLAN_NAME, "-o", "jsonpath={.data}")

    def _pulumi(self, *words: str) -> str:
        return run(self._command(*words), env=stack.environment(self.lab), timeout=UP_SECONDS)

    def _command(self, *words: str) -> list[str]:
        where = ("--cwd", str(self.project), "--stack", stack.STACK, "--config-file", str(self.settings))
        return ["pulumi", *words, *where]


@contextmanager
def updating(lab: Lab, project: Path) -> Iterator[Updates]:
    """Yields the stack of the Pulumi project in that folder."""
    with TemporaryDirectory() as folder:
        yield Updates(lab, project, Path(folder, f"Pulumi.{stack.STACK}.yaml"))
