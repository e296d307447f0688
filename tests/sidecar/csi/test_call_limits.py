"""Calls that wait for a volume that hangs leave workers for the others."""

from __future__ import annotations

from contextlib import ExitStack

from gluster_sidecar.csi.call_limits import SHORT_SECONDS, WAITERS, WORKERS, CallLimiter

LONG = 10 * SHORT_SECONDS


def test_a_call_waits_long_while_there_are_workers_to_spare() -> None:
    assert WAITERS < WORKERS
    patience = CallLimiter(2)
    with ExitStack() as waiting:
        assert waiting.enter_context(patience.timeout(LONG, hangs=False)) == LONG
        with patience.timeout(LONG, hangs=False) as seconds:
            assert seconds == LONG
            assert waiting.enter_context(patience.timeout(LONG, hangs=False)) == SHORT_SECONDS
        assert waiting.enter_context(patience.timeout(LONG, hangs=False)) == LONG


def test_a_known_hang_gets_a_short_timeout_and_uses_no_worker() -> None:
    patience = CallLimiter(1)
    with patience.timeout(LONG, hangs=True) as short, patience.timeout(LONG, hangs=False) as long:
        assert (short, long) == (SHORT_SECONDS, LONG)
    with patience.timeout(SHORT_SECONDS / 2, hangs=True) as seconds:
        assert seconds == SHORT_SECONDS / 2
