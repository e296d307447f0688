"""The lease has one holder. Another takes it at once after a release, and otherwise only after it expires."""

from __future__ import annotations

import threading

import pytest
from gluster_sidecar.common.kube.election import DURATION_SECONDS, RENEW_SECONDS, Lease, LeaseRenewer

from lab.waiting import wait_for
from tests.sidecar.common.kube.fakes import OneLease


def pair(api: OneLease) -> tuple[Lease, Lease]:
    return tuple(Lease(api, "default", name) for name in "ab")  # type: ignore[arg-type, return-value]


def test_a_free_lease_goes_to_the_first_and_to_nobody_else() -> None:
    for stored in (None, {"metadata": {"name": "gluster-actor", "resourceVersion": "0"}}):
        api = OneLease(stored)
        a, b = pair(api)
        assert a.contend(0)
        assert not b.contend(1)
        assert a.held(1)
        assert not b.held(1)


def test_an_unrenewed_lease_expires_for_its_holder_before_a_takeover() -> None:
    a, b = pair(OneLease())
    assert a.contend(0)
    assert not b.contend(1)
    end = 1 + DURATION_SECONDS
    assert not a.held(end - 1)
    assert not b.contend(end - 0.1)
    assert b.contend(end)
    assert not a.contend(end), "it must see that it is taken"


def test_the_successor_polls_the_lease_and_need_not_wait() -> None:
    api = OneLease()
    a, b = pair(api)
    assert a.contend(0)
    asked = api.asked
    for now in range(DURATION_SECONDS + 1):
        b.watch(now)
    assert api.asked == asked + 2
    assert b.contend(DURATION_SECONDS), "it has seen for as long that nobody renewed it"


def test_the_lease_is_renewed_only_as_often_as_needed() -> None:
    api = OneLease()
    a, b = pair(api)
    assert a.contend(0)
    assert a.contend(RENEW_SECONDS - 1)
    assert api.version == 1
    for now in range(RENEW_SECONDS, 100, RENEW_SECONDS):
        assert a.contend(now)
        assert not b.contend(now + 1)
        assert api.asked == 1 + now // RENEW_SECONDS, "only the other one has to look"


def test_a_lease_changed_by_another_writer_is_read_again() -> None:
    api = OneLease()
    a, _ = pair(api)
    assert a.contend(0)
    assert api.stored
    api.replace("", {**api.stored, "metadata": {**api.stored["metadata"], "labels": {"by": "hand"}}})
    assert a.contend(RENEW_SECONDS)
    assert a.held(RENEW_SECONDS + 1)


def test_a_released_lease_is_acquired_at_once() -> None:
    a, b = pair(OneLease())
    assert a.contend(0)
    a.release(1)
    assert not a.held(1)
    assert b.contend(1)


def test_the_lease_is_kept_during_a_slow_step() -> None:
    """If only the loop renewed the lease, a command that outlasts it would allow a second leader."""
    now, may, api, stop = [0.0], [True], OneLease(), threading.Event()
    a, b = pair(api)
    assert a.contend(0)
    keeper = LeaseRenewer(a, lambda: now[0], lambda: may[0], 0.01)
    keeper.start(stop)
    for now[0] in range(RENEW_SECONDS, 120, RENEW_SECONDS):
        version = now[0] // RENEW_SECONDS + 1
        wait_for("it is renewed", lambda version=version: api.version == version, 30)  # type: ignore[misc]
        assert not b.contend(now[0])
    may[0] = False  # the step hangs
    end = now[0] + DURATION_SECONDS
    while now[0] < end:
        now[0] += 1
        b.contend(now[0])
    assert b.held(end)
    assert not a.held(end)
    may[0] = True
    keeper.check()
    stop.set()


def test_renewal_does_not_acquire_a_lease() -> None:
    api = OneLease()
    a, _ = pair(api)
    assert not a.renew(0)
    assert a.contend(0)
    a.release(1)
    assert not a.renew(2)
    assert api.stored
    assert not api.stored["spec"]["holderIdentity"]


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_a_dead_renewal_thread_is_detected() -> None:
    def fails() -> bool:
        raise ValueError("nobody thought of that")

    keeper = LeaseRenewer(pair(OneLease())[0], lambda: 0, fails, 0.01)
    keeper.start(threading.Event())

    def noticed() -> bool:
        try:
            keeper.check()
        except RuntimeError:
            return True
        return False

    wait_for("it is noticed", noticed, 30)
