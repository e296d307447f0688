"""Checks of caches and fast paths, which `wait_for` would pass on one lucky try."""

import os
import time
from collections.abc import Callable

ROUND_SECONDS = 0.25
"""A client asks its bricks for changes this often (TICK in fuse-leases.c)."""
STALE_ROUNDS = 9
"""The last round begins after the two seconds that docs/sharing.md allows."""
TRIES, TRIES_WITH_A_MISS, MOST_MISSES = 5, 15, 4


def await_fresh(what: str, is_fresh: Callable[[], bool]) -> None:
    """Counts stale answers instead of seconds, so a busy machine or a call that blocks costs one round."""
    for _ in range(STALE_ROUNDS):
        if is_fresh():
            return
        time.sleep(ROUND_SECONDS)
    raise AssertionError(f"still stale after {STALE_ROUNDS} polling rounds: {what}")


def assert_repeatable(what: str, attempt: Callable[[], bool]) -> None:
    """Requires a fast path in all of five tries. A pause of the machine can make a client miss it, so up to
    four misses are excused among fifteen tries.

    What the docs promise must hold in every try, so assert that within `attempt`.
    """
    outcomes: list[bool] = []
    while len(outcomes) < (TRIES if all(outcomes) else TRIES_WITH_A_MISS):
        outcomes.append(attempt())
        assert outcomes.count(False) <= MOST_MISSES, f"missed too often: {what}: {outcomes}"


def new_names(count: int) -> list[str]:
    """Names that no earlier try has used."""
    return [os.urandom(8).hex() for _ in range(count)]
