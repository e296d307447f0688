"""Waiting for a condition instead of for a time."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

from lab.errors import LabError

STEP = 0.1
MOST_STEP = 2.0
"""Seconds between two looks, at least and at most."""


def looks(step: float = STEP) -> Iterator[float]:
    """Without end, one for each look at what is awaited: the seconds since the first.

    Between two it rests twice as long as the last one took, `step` seconds at least. Many a look is a
    process, and those of a few who wait would leave a small machine no time for what they wait for.
    """
    started = time.monotonic()
    while True:
        asked = time.monotonic()
        yield asked - started
        time.sleep(min(max(step, 2 * (time.monotonic() - asked)), MOST_STEP))


def wait_for(
    what: str, condition: Callable[[], bool], seconds: float, why_not: Callable[[], str] = lambda: ""
) -> None:
    """Returns once `condition` holds. Raises LabError after `seconds`, with what `why_not` says."""
    for waited in looks():
        if condition():
            return
        if waited > seconds:
            reason = why_not()
            raise LabError(f"not within {seconds:.0f} s: {what}" + (f" ({reason})" if reason else ""))
