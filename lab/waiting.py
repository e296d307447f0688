"""Waiting for a condition instead of for a time."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

from lab.errors import LabError

STEP = 0.1
MOST_STEP = 2.0
"""The minimum and maximum polling interval, in seconds."""


def looks(step: float = STEP) -> Iterator[float]:
    """Paces an endless polling loop, yielding the seconds since the first poll.

    Sleeps twice as long as the last poll took, and at least `step` seconds. Many polls start a process, so on
    a small machine a few waiters could otherwise starve the work that they wait for.
    """
    started = time.monotonic()
    while True:
        asked = time.monotonic()
        yield asked - started
        time.sleep(min(max(step, 2 * (time.monotonic() - asked)), MOST_STEP))


def wait_for(
    what: str, condition: Callable[[], bool], seconds: float, why_not: Callable[[], str] = lambda: ""
) -> None:
    """Returns once `condition` holds. Raises LabError after `seconds`, with the reason from `why_not`."""
    for waited in looks():
        if condition():
            return
        if waited > seconds:
            reason = why_not()
            raise LabError(f"not within {seconds:.0f} s: {what}" + (f" ({reason})" if reason else ""))
