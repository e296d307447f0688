"""Runs programs and waits for conditions, with the patience that a busy machine needs."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from functools import partial

from tests import waiting

LOCKED = "Another transaction is in progress"


def run(*command: str, text: str | None = None) -> str:
    """Standard output; raises CalledProcessError with the output in its notes."""
    try:
        return subprocess.run(
            command, input=text, capture_output=True, text=True, check=True, timeout=600
        ).stdout
    except subprocess.CalledProcessError as error:
        error.add_note(error.stdout[-2000:] + error.stderr)
        raise


wait_for = partial(waiting.wait_for, step=0.4)  # polling costs the API server more than it costs the test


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
