"""Runs `kubectl` on an operator's machine, for the stack and for `kubectl gluster`.

Avoids `system.processes.run`, which needs system features that macOS lacks. It would also take the terminal
away from a credential plugin that prompts for a password.
"""

from __future__ import annotations

import subprocess
from collections.abc import Sequence


def run_kubectl(
    command: Sequence[str], seconds: float, error_type: type[Exception], *, stdin: str | None = None
) -> str:
    """Returns the output, or raises `error_type` with one line. Without `stdin`, kubectl inherits ours."""
    try:
        with subprocess.Popen(
            command,
            stdin=None if stdin is None else subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            close_fds=False,  # or Python forks on macOS, and Pulumi's gRPC warns of forks
        ) as process:
            try:
                output, errors = process.communicate(stdin.encode() if stdin else None, seconds)
            except subprocess.TimeoutExpired:
                process.kill()
                raise error_type(f"kubectl has not answered for {round(seconds, 1):g} s") from None
    except OSError as error:
        raise error_type(f"kubectl cannot be started: {error.strerror}") from error
    if process.returncode != 0:
        lines = errors.decode(errors="replace").strip().splitlines() or [f"status {process.returncode}"]
        raise error_type(f"kubectl: {lines[-1]}")
    return output.decode(errors="replace")
