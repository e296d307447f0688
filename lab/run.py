"""Runs other programs, and reports their failures in one line."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from lab.errors import LabError, TimedOut


def run(
    argv: Sequence[str],
    *,
    stdin: str | None = None,
    env: Mapping[str, str] | None = None,
    timeout: float = 120,
) -> str:
    """Returns the program's output. Raises LabError with its last line if it fails.

    Kills it after `timeout` seconds, and raises TimedOut.
    """
    try:
        done = subprocess.run(
            argv,
            input=stdin,
            stdin=subprocess.DEVNULL if stdin is None else None,
            env=env,
            capture_output=True,
            text=True,
            timeout=timeout,
        )
    except FileNotFoundError as error:
        raise LabError(f"{argv[0]} is not installed; `make up` installs it") from error
    except subprocess.TimeoutExpired as error:
        raise TimedOut(f"{' '.join(argv)}: not done after {timeout:.0f} s") from error
    if done.returncode != 0:
        said = (done.stderr.strip() or done.stdout.strip()).splitlines()
        failure = LabError(f"{' '.join(argv)}: {said[-1] if said else f'exit status {done.returncode}'}")
        # For tracebacks: the last line of `kubectl exec` has only the exit code.
        for line in said[-20:-1]:
            failure.add_note(line)
        raise failure
    return done.stdout


def ok(argv: Sequence[str]) -> bool:
    """Returns whether the program succeeds, and discards its output."""
    done = subprocess.run(
        argv, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    )
    return done.returncode == 0


def start(log: Path, *command: str) -> subprocess.Popen[bytes]:
    """Starts a command in its own session. The command is killed if this process exits first.

    Linux may divide CPU time among sessions (autogroup, sched(7)), and every brick creates one. In our
    session, all glusterd processes and the API server together would get as much as a single brick.
    """
    with log.open("ab") as file:
        return subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *command],
            stdout=file,
            stderr=file,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )
