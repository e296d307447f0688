"""The old name of a renamed folder is gone, even on a machine that cannot answer the recall at once."""

import signal

import pytest

from tests.integration.sharing.pools import CLIENT, CLIENTS, LAYOUTS, applications, option, shared_volume
from tests.sharing.remote import together

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A, B = CLIENTS


@pytest.fixture(scope="module", params=LAYOUTS)
def pool(tmp_path_factory, request):
    with shared_volume(tmp_path_factory.mktemp("recalls"), request.param) as pool:
        yield pool


@pytest.fixture
def start(pool):
    with applications(pool) as start:
        yield start


def test_a_frozen_client_neither_blocks_a_rename_nor_keeps_the_old_name(pool, start):
    a, b = start(0), start(1)
    client = int(pool.shell(B, f"echo {CLIENT}").split()[0])
    for number in range(3):
        a.call("mkdir", "old")
        b.each([("stat", "old/."), ("stat", "old/."), ("call", "kill", client, signal.SIGSTOP)])
        try:
            a.call("rename", "old", f"kept-{number}")
            b.begin("call", "chdir", "old")
        finally:
            pool.shell(B, f"kill -CONT {client}")
        with pytest.raises(FileNotFoundError):
            b.end()


def test_two_machines_rename_the_folders_that_the_other_has_cached(start):
    """Each rename holds the lock that the other's recall needs."""
    a, b = start(0), start(1)
    for number in range(30):
        first, second = (f"{number % 3}/{name}-{number}" for name in "ab")
        a.each([("call", "makedirs", name) for name in (first, second)])
        b.each([("stat", name) for name in (first, second)])
        together((a, "call", "rename", first, f"{first}.new"), (b, "call", "rename", second, f"{second}.new"))
        assert (b.exists(first), a.exists(second)) == (False, False)


def test_no_old_name_survives_a_changed_option_beside_busy_walkers(pool, start):
    a, b, walker = start(0), start(1), start(1)
    walker.begin("repeat", [("stat", "old/.")], 8)
    renames = 0
    with option(pool, "performance.open-behind", "off"):
        while not (renames and walker.has_answered()):
            a.call("mkdir", "old")
            b.stat("old")
            a.call("rename", "old", f"kept-{(renames := renames + 1)}")
            assert not b.exists("old")
    assert {"done", "ENOENT"} <= set(walker.end())
