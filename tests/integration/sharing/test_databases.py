"""A database that shares memory through a file works on one machine at a time."""

import os
from contextlib import ExitStack

import pytest

from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, held_mount
from tests.integration.sharing.pools import CLIENTS, applications, shared_volume
from tests.sharing import remote
from tests.sharing.remote import together

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A, B = CLIENTS
CREATE = os.O_RDWR | os.O_CREAT
WAL = "pragma journal_mode=wal"
COUNT = "select count(*) from rows"


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("databases"), "2x2") as pool:
        pool.shell(A, "hostname first-node")
        with ExitStack() as mounts:
            pool.holders = [mounts.enter_context(held_mount(pool, machine)) for machine in CLIENTS]
            yield pool


@pytest.fixture
def start(pool, request):
    enter = [pool.enter(machine) for machine in CLIENTS]
    with remote.applications(enter, f"{PLACE}/{request.node.name}") as start:
        yield start


def with_rows(application, rows):
    """It keeps the database open, and syncs nothing."""
    for sql in (WAL, "pragma synchronous=off", "create table if not exists rows (who, number, filler)"):
        application.keep_querying("db", sql)
    for number in range(rows):
        application.keep_querying("db", f"insert into rows values ('kept', {number}, randomblob(2000))")
    return application


def open_lmdb(application, name):
    """The lock calls of mdb_env_open(). Returns the descriptor."""
    fd = application.call("open", name, CREATE)
    application.join_lmdb(fd)
    return fd


def test_sqlite_fails_on_a_second_machine_and_names_the_first(pool, start):
    first, second = with_rows(start(0), 3), start(1)
    assert second.keep_querying("db", "insert into rows values ('lost', 0, '')") == "locking protocol"
    assert ["first-node", "db-shm"] in pool.holders[1].in_use()
    assert with_rows(first, 2).keep_querying("db", COUNT) == [[5]]
    assert start(0).query("db", COUNT) == [[5]]


def test_sqlite_moves_with_all_commits_when_its_process_dies(start):
    holder = with_rows(start(0), 1)
    for turn in range(1, 7):
        successor = start(turn % 2).begin("keep_querying", "db", COUNT)
        with_rows(holder, 5).begin("call", "_exit", 0)
        while (rows := successor.end()) == "locking protocol":
            successor.begin("keep_querying", "db", COUNT)
        assert rows == [[1 + 5 * turn]]
        holder = successor
    assert holder.keep_querying("db", "pragma integrity_check") == [["ok"]]


def test_sqlite_stays_on_its_machine_through_a_hand_over(pool, start):
    first = with_rows(start(0), 1)
    wait_for("a new client serves", lambda: pool.holders[0].replace() is None)
    assert start(0).query("db", COUNT) == [[1]]
    assert start(1).keep_querying("db", COUNT) == "locking protocol"
    assert with_rows(first, 1).keep_querying("db", COUNT) == [[2]]


@pytest.mark.parametrize("name", ["lock.mdb", "store-lock"])
def test_lmdb_opens_on_one_machine_at_a_time(start, name):
    first, neighbour, second = start(0), start(0), start(1)
    fds = {user: open_lmdb(user, name) for user in (first, neighbour)}
    for user, fd in fds.items():
        with pytest.raises(BlockingIOError):
            open_lmdb(second, name)
        user.call("close", fd)
    open_lmdb(second, name)
    with pytest.raises(BlockingIOError):
        open_lmdb(first, name)


@pytest.mark.parametrize("machine", [0, 1], ids=["here", "elsewhere"])
def test_the_memory_of_a_user_that_has_just_left_is_trusted_only_on_its_machine(start, machine):
    first, second = start(0), start(machine)
    held, wanted = open_lmdb(first, "lock.mdb"), second.call("open", "lock.mdb", CREATE)
    with pytest.raises(BlockingIOError):
        second.try_byte(wanted)
    first.call("close", held)
    assert bool(second.begin("lock_range", wanted, "LOCK_SH", 0, 1).errno()) == bool(machine)


def test_brief_users_on_one_machine_are_never_refused(start):
    together(*((start(0), "visit_lmdb", "lock.mdb", 100) for _ in range(3)))


def test_other_programs_share_that_byte_between_machines(pool):
    with applications(pool) as start:
        for reader in (start(0), start(1)):
            reader.lock_range(reader.call("open", "jobs-lock", CREATE), "LOCK_SH", 0, 1)
