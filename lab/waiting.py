"""Waiting for a condition instead of for a time."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

from lab.errors import LabError

STEP = 0.1
MOST_STEP = 2.0
"""The minimum and maximum polling interval, in seconds."""


def pause_after(took: float, least: float = STEP, most: float = MOST_STEP) -> float:
    """Returns the seconds to rest after a poll: twice as long as it `took`, within the limits.

    Many polls start a process, so on a small machine a few waiters could otherwise starve the work that they
    wait for.
    """
    return min(max(least, 2 * took), most)


def looks(step: float = STEP, most: float = MOST_STEP) -> Iterator[float]:
    """Paces an endless polling loop, yielding the seconds since the first poll."""
    started = time.monotonic()
    while True:
        asked = time.monotonic()
        yield asked - started
        time.sleep(pause_after(time.monotonic() - asked, step, most))


def wait_for(
    what: str,
    condition: Callable[[], bool],
    seconds: float,
    why_not: Callable[[], str] = lambda: "",
    most_step: float = MOST_STEP,
) -> None:
    """Returns once `condition` holds. Raises LabError after `seconds`, with the reason from `why_not`."""
    for waited in looks(most=most_step):
        if condition():
            return
        if waited > seconds:
            reason = why_not()
            raise LabError(f"not within {seconds:.0f} s: {what}" + (f" ({reason})" if reason else ""))
