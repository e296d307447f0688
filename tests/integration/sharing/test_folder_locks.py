"""A program that has locked a folder, as Badger does, opens its files on one machine at a time."""

import os
from contextlib import ExitStack
from errno import EIO

import pytest

from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, await_successor, held_mount
from tests.integration.sharing.pools import CLIENTS, LAYOUTS, await_volfile, cut_off, option, shared_volume
from tests.sharing import remote

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A, B = CLIENTS


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("folder-locks"), "2x2") as pool, ExitStack() as mounts:
        pool.shell(A, "hostname first-node")
        pool.holders = [mounts.enter_context(held_mount(pool, machine)) for machine in CLIENTS]
        yield pool


@pytest.fixture
def start(pool, request):
    enter = [pool.enter(machine) for machine in CLIENTS]
    with remote.applications(enter, f"{PLACE}/{request.node.name}") as start:
        yield start


def lock_folder(application, how="LOCK_EX"):
    fd = application.call("open", ".", os.O_RDONLY)
    application.lock("flock", fd, how)
    return fd


def can_write(application):
    return not application.begin("write", "LOCK", "a pid").errno()


def test_the_second_holder_opens_no_file_and_is_told_the_first(pool, start):
    first, second = start(0), start(1)
    lock_folder(first)
    first.write("LOCK", "first")
    fd = lock_folder(second)
    for name in ("LOCK", "new"):
        with pytest.raises(BlockingIOError):
            second.write(name, "second")
    assert ["first-node", start.name] in pool.holders[1].in_use()
    second.call("close", fd)
    assert (second.read("LOCK"), second.call("listdir")) == ("first", ["LOCK"])


@pytest.mark.parametrize("end", ["close", "unlock", "exit", "crash"])
def test_the_lock_moves_when_its_holder_ends(pool, start, end):
    first, second = start(0), start(1)
    fd = lock_folder(first)
    log = first.call("open", "log", os.O_WRONLY | os.O_CREAT | os.O_SYNC)
    match end:
        case "close":
            first.call("close", fd)
        case "unlock":
            first.lock("flock", fd, "LOCK_UN")
        case "exit":
            first.begin("call", "_exit", 0)
        case "crash":
            pool.holders[0].kill()
    lock_folder(second)
    wait_for("the second holder writes", lambda: can_write(second))
    if end == "crash":
        assert pool.holders[0].replace() is None
        assert first.begin("pwrite", log, "late").errno() == EIO
        assert not can_write(first)


def test_a_holder_that_was_cut_off_changes_no_file_until_it_locks_again(pool, start):
    first, second = start(0), start(1)
    locks = lock_folder(first), lock_folder(second)
    log = first.call("open", "log", os.O_WRONLY | os.O_CREAT | os.O_SYNC)
    with cut_off(pool, A, *LAYOUTS["2x2"][0]):
        wait_for("the second holder writes", lambda: can_write(second))
        second.write("log", "second")
    wait_for("the first is back", lambda: not first.begin("call", "mkdir", os.urandom(4).hex()).errno())
    second.call("close", locks[1])
    assert first.begin("pwrite", log, "first").errno() == EIO
    await_successor(pool.holders[0])
    assert first.begin("pwrite", log, "first").errno() == first.begin("call", "unlink", "log").errno() == EIO
    first.call("close", locks[0])
    lock_folder(first)
    wait_for("it reads", lambda: not first.begin("read", "log").errno())
    assert first.read("log") == "second"


def test_readers_share_the_lock_and_keep_a_writer_out(start):
    readers = start(0), start(1)
    readers[0].write("data", "text")
    fds = [lock_folder(reader, "LOCK_SH") for reader in readers]
    assert [reader.read("data") for reader in readers] == ["text"] * 2
    readers[1].call("close", fds[1])
    lock_folder(readers[1])
    assert not can_write(readers[1])


def test_the_lock_of_a_parent_process_counts(pool, start):
    lock_folder(first := start(0))
    assert can_write(first)
    assert "unavailable" in pool.shell(B, f"cd {PLACE}/{start.name}; flock -o . cat LOCK 2>&1 || true")


def test_the_lock_ends_with_a_descriptor_that_was_listed(start):
    first, second = start(0), start(1)
    fd = lock_folder(first)
    first.call("listdir", fd)
    other = first.call("open", ".", os.O_RDONLY)
    assert can_write(first)
    first.call("close", other)
    lock_folder(second)
    assert not can_write(second)
    first.call("close", fd)
    wait_for("the second holder writes", lambda: can_write(second))


def test_the_holder_keeps_the_lock_from_a_rival_through_a_hand_over_and_a_new_graph(pool, start):
    first, second = start(0), start(1)
    lock_folder(first)
    assert can_write(first)
    lock_folder(second)
    assert not can_write(second)  # its client goes on trying

    await_successor(pool.holders[0])
    assert (can_write(first), can_write(second)) == (True, False)
    with option(pool, "performance.quick-read", "off"):
        await_volfile(pool, A, "quick-read", there=False)
        assert (can_write(first), can_write(second)) == (True, False)
    await_volfile(pool, A, "quick-read", there=True)
    assert (can_write(first), can_write(second)) == (True, False)
