"""Waits for a condition, with the patience that a busy machine needs."""

from collections.abc import Callable

from lab.waiting import STEP, looks

PATIENCE = 900
"""The timeout in seconds. Most waits take a few, or a hundred times as many on a busy machine. glusterd
releases a stale volume lock after three minutes, and abandons an unanswered probe after two."""


def wait_for(
    what: str, condition: Callable[[], bool], seconds: float = PATIENCE, step: float = STEP
) -> float:
    """Returns the seconds until `condition` held. Raises AssertionError with `what` after `seconds`."""
    for waited in looks(step):
        if condition():
            break
        assert waited < seconds, f"not within {seconds:.0f} s: {what}"
    return waited
