"""Checks of caches and fast paths, which `wait_for` would pass on one lucky try."""

import os
import time
from collections.abc import Callable

ROUND_SECONDS = 0.25
"""A client asks its bricks for changes this often (TICK in fuse-leases.c)."""
STALE_ROUNDS = 9
"""The last round begins after the two seconds that docs/sharing.md allows."""
IN_A_ROW, TRIES = 3, 10


def await_fresh(what: str, is_fresh: Callable[[], bool]) -> None:
    """Counts stale answers instead of seconds, so a busy machine or a call that blocks costs one round."""
    for _ in range(STALE_ROUNDS):
        if is_fresh():
            return
        time.sleep(ROUND_SECONDS)
    raise AssertionError(f"still stale after {STALE_ROUNDS} polling rounds: {what}")


def assert_repeatable(what: str, attempt: Callable[[], bool]) -> None:
    """Requires successes in a row, of a fast path that a pause of the machine can make a client miss.

    What the docs promise must hold in every try, so assert that within `attempt`.
    """
    outcomes: list[bool] = []
    while outcomes[-IN_A_ROW:] != [True] * IN_A_ROW:
        assert len(outcomes) < TRIES, f"never {IN_A_ROW} times in a row: {what}: {outcomes}"
        outcomes.append(attempt())


def new_names(count: int) -> list[str]:
    """Names that no earlier try has used."""
    return [os.urandom(8).hex() for _ in range(count)]
