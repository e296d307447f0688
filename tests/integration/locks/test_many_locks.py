"""A client keeps many locks apart, and limits those of a claim."""

import errno
import os
import random

import pytest
from gluster_sidecar.contract.claims import directory
from gluster_sidecar.csi.holder.targets import LIMITING

from tests.integration.claims.provisioned import MIB, A, B, claims_on
from tests.integration.mounts.held_mounts import PLACE, await_successor, held_mount
from tests.sharing.remote import applications

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
CREATE = os.O_RDWR | os.O_CREAT
LIMIT = 65_536


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("locks"), "2x2") as claims:
        yield claims


@pytest.fixture
def holder(claims):
    with held_mount(claims.pool, A, [f"xlator-option={LIMITING}"]) as holder:
        yield holder


def held(claims, record):
    return applications([claims.pool.enter(A)], f"{PLACE}/{directory(record.shown)}")


def test_a_hand_over_keeps_what_overlapping_calls_have_left(claims, holder):
    record, dice, size = claims.new(MIB), random.Random(1), 60
    with held(claims, record) as start, applications([claims.pool.enter(B)], claims.inside(record)) as remote:
        application, other = start(0), remote(0)
        fds = {name: [application.call("open", name, CREATE) for _ in range(2)] for name in "abc"}
        types = {name: ["LOCK_UN"] * size for name in fds}
        for _ in range(3):
            for _ in range(100):
                name, how = dice.choice("abc"), dice.choice(["LOCK_UN", "LOCK_SH", "LOCK_EX"])
                first, length = dice.randrange(size - 8), dice.randint(1, 9)
                application.lock_range(dice.choice(fds[name]), how, first, length)
                types[name][first : first + length] = [how] * length
            assert holder.replace() is None
            assert {name: other.locks_by_byte(name, size) for name in fds} == types
        assert holder.reported() == []


def test_one_call_replaces_thousands_of_ranges(claims, holder):
    record = claims.new(MIB)
    with held(claims, record) as start, applications([claims.pool.enter(B)], claims.inside(record)) as remote:
        application, other = start(0), remote(0)
        for how in ("LOCK_UN", "LOCK_EX", "LOCK_SH"):
            [fd] = application.hold_ranges(how, 1, 4_000)
            application.lock_range(fd, how, 0, 0)
            assert other.locks_by_byte(f"{how}-0", 4) == [how] * 4
        assert holder.reported() == []


def test_a_claim_gets_no_lock_past_its_limit(claims, holder):
    with held(claims, claims.new(100 * MIB)) as start, held(claims, claims.new(MIB)) as neighbours:
        crowd, neighbour = [start(0) for _ in range(8)], neighbours(0)
        for number, application in enumerate(crowd):
            application.begin("hold_ranges", f"crowd-{number}", 32, LIMIT // 32 // len(crowd))
        fds = [application.end() for application in crowd]
        application, fd = crowd[0], fds[0][0]

        def refusal(how, first, length=1):
            return application.begin("lock_range", fd, how, first, length).errno()

        assert refusal("LOCK_EX", 1) == errno.ENOLCK
        assert refusal("LOCK_SH", 0) == 0
        assert neighbour.hold_ranges("free", 1, 2)
        assert refusal("LOCK_UN", 100_000) == 0  # splits the last lock, so the claim is past the limit
        assert [why for why in await_successor(holder) if "lock" in why] == []
        assert refusal("LOCK_UN", 2) == 0
        assert refusal("LOCK_EX", 1) == errno.ENOLCK
        assert refusal("LOCK_UN", 4) == refusal("LOCK_EX", 1) == 0
        assert crowd[1].locks_by_byte("crowd-0-0", 7) == [
            *("LOCK_SH", "LOCK_EX"),
            *["LOCK_UN"] * 4,
            "LOCK_EX",
        ]
        assert holder.reported() == []
