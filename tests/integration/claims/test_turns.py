"""A busy claim beside a quiet one. The busy one's steps are the clock, so no test judges a time."""

import fcntl
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from statistics import median

import pytest
from gluster_sidecar.csi.holder.targets import LIMITING

from tests.integration.claims import loads
from tests.integration.claims.provisioned import MIB, A, B, claims_on
from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, held_mount

pytestmark = pytest.mark.lab
WRITERS = 64


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("turns"), "1x3") as made:
        yield made


@contextmanager
def quiet_pod(folder):
    stop = threading.Event()

    def run():
        for number in count():
            loads.save_and_read(folder, number)
            if stop.wait(0.05):
                return

    with ThreadPoolExecutor() as pool:
        result = pool.submit(run)
        try:
            yield
        finally:
            stop.set()
        result.result()


def await_turns(folder, steps):
    """Without turns, each request of a save waits for a part of every writer's step."""
    numbers = count()

    def steps_in_a_save():
        before = steps()
        loads.save_and_read(folder, next(numbers))
        return steps() - before

    wait_for("few steps overtake a save", lambda: 0 < median(steps_in_a_save() for _ in range(15)) < 20)


@pytest.mark.parametrize("machine", [A, B], ids=["same node", "other node"])
def test_a_quiet_claim_does_not_queue_behind_a_busy_one(claims, machine):
    quiet, busy = claims.new(16 * MIB), claims.new(64 * MIB)
    with loads.running("small writers", WRITERS, claims.path(busy)) as steps:
        await_turns(claims.path(quiet, machine), steps)


@pytest.mark.thorough
def test_requests_that_wait_for_turns_keep_their_data_through_a_hand_over(claims):
    quiet, busy = claims.new(16 * MIB), claims.new(256 * MIB)
    with held_mount(claims.pool, A, [f"xlator-option={LIMITING}"]) as holder:
        held = claims.path(busy, place=PLACE)
        contents = {f"file{number}": os.urandom(2 * MIB + number) for number in range(16)}

        def write(name):
            with (held / name).open("wb", buffering=0) as file:
                for start in range(0, len(contents[name]), 300_001):
                    file.write(contents[name][start : start + 300_001])

        with loads.running("small writers", WRITERS, held) as steps:
            await_turns(claims.path(quiet, B), steps)
            with quiet_pod(claims.path(quiet, B)), ThreadPoolExecutor(16) as pool:
                results = pool.map(write, contents)
                assert holder.replace() is None
                list(results)
            steps()
    assert [name for name in contents if (claims.path(busy, B) / name).read_bytes() != contents[name]] == []


@pytest.mark.thorough
def test_waiters_for_a_lock_take_no_turn_from_its_holder(claims):
    quiet, busy = claims.new(16 * MIB), claims.new(64 * MIB)
    path = claims.path(busy) / "counter"
    path.write_text("0")

    def add(_):
        with path.open("r+") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            value = int(file.read())
            file.seek(0)
            file.write(str(value + 1))

    with loads.running("small writers", 32, claims.path(busy)) as steps:
        await_turns(claims.path(quiet), steps)
        with quiet_pod(claims.path(quiet)), ThreadPoolExecutor(20) as pool:
            list(pool.map(add, range(40)))
    assert (claims.path(busy, B) / "counter").read_text() == "40"
