"""Runs programs and waits for conditions, with the patience that a busy machine needs."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from pathlib import Path

from lab.waiting import looks

PATIENCE = 900
"""The timeout in seconds. Most waits take a few, or a hundred times as many on a busy machine. glusterd
releases a stale volume lock after three minutes, and abandons an unanswered probe after two."""
LOCKED = "Another transaction is in progress"


def run(*command: str, text: str | None = None) -> str:
    """Standard output; raises CalledProcessError with standard error in its notes."""
    try:
        return subprocess.run(
            command, input=text, capture_output=True, text=True, check=True, timeout=600
        ).stdout
    except subprocess.CalledProcessError as error:
        error.add_note(error.stderr)
        raise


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


def wait_for(what: str, condition: Callable[[], bool], seconds: float = PATIENCE) -> None:
    """Raises AssertionError with `what` if `condition` does not hold within `seconds`."""
    for waited in looks(step=0.4):  # polling costs the API server more than it costs the test
        if condition():
            return
        assert waited < seconds, f"not within {seconds:.0f} s: {what}"


def once_unlocked(ask: Callable[[], str]) -> str:
    """Calls `ask` until no other command holds the volume lock, and returns the output. Raises any other
    error of `ask`."""
    answers: list[str] = []

    def unlocked() -> bool:
        try:
            answers.append(ask())
        except subprocess.CalledProcessError as refused:
            if LOCKED not in refused.stdout + refused.stderr:
                raise
            return False
        return LOCKED not in answers[-1]

    wait_for("the volume is unlocked", unlocked)
    return answers[-1]
