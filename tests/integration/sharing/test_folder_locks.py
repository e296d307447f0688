"""A program that has locked a folder, as Badger does, uses its files on one machine at a time."""

import os
import subprocess
from contextlib import ExitStack
from errno import EAGAIN, EINTR, EIO

import pytest

from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, await_successor, held_mount
from tests.integration.sharing.pools import CLIENTS, LAYOUTS, await_volfile, cut_off, option, shared_volume
from tests.sharing import remote
from tests.tries import await_fresh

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


def waits(application, *call):
    return application.begin("interrupted_after", 2, *(call or ("write", "LOCK", "a pid"))).errno() == EINTR


def can_write(application):
    return not application.begin("write", "LOCK", "a pid").errno()


def test_the_second_holder_waits_for_a_minute_and_is_told_the_first(pool, start):
    first, second = start(0), start(1)
    lock_folder(first)
    first.write("LOCK", "first")
    fd = lock_folder(second)
    assert second.begin("write", "LOCK", "second").errno() == EAGAIN
    assert ["first-node", start.name] in pool.holders[1].in_use()
    second.call("close", fd)
    assert (second.read("LOCK"), second.call("listdir")) == ("first", ["LOCK"])


def test_the_second_holder_uses_no_name_in_or_below_the_folder(start):
    first, second = start(0), start(1)
    lock_folder(first)
    first.each([("write", "LOCK", "first"), ("call", "mkdir", "below"), ("write", "below/file", "first")])
    lock_folder(second)
    calls = [
        *(("write", name, "second") for name in ("LOCK", "new", "n" * 255, "below/file")),
        ("call", "unlink", "LOCK"),
        *(("call", name, "missing") for name in ("stat", "mkdir")),
        ("call", "rename", "LOCK", "renamed"),
        ("call", "listdir"),
    ]
    assert [call for call in calls if not waits(second, *call)] == []
    assert second.begin("call", "rename", "LOCK", "below/moved").errno() == EAGAIN
    assert (first.read("LOCK"), sorted(first.call("listdir"))) == ("first", ["LOCK", "below"])


def test_a_program_without_the_lock_passes_while_a_holder_waits(start):
    first, second, bystander = start(0), start(1), start(1)
    fd = lock_folder(first)
    first.write("page", "text")
    lock_folder(second)
    assert waits(second, "read", "page")
    second.begin("read", "page")
    assert bystander.each([("read", "page"), ("exists", "new"), ("write", "new", "")]) == [
        "text",
        False,
        None,
    ]
    first.each([("write", "draft", "last"), ("call", "rename", "draft", "page"), ("call", "close", fd)])
    assert second.end() == "last"


def test_holders_of_two_locks_may_use_the_folders_in_opposite_order(start):
    first, second, locks = start(0), start(1), {}
    first.each([("call", "mkdir", folder) for folder in "ab"])
    for holder in (first, second):
        locks[holder] = [holder.call("open", folder, os.O_RDONLY) for folder in "ab"]
    first.lock("flock", locks[first][0], "LOCK_EX")
    first.write("a/file", "first")
    for fd in locks[second]:
        second.lock("flock", fd, "LOCK_EX")
    assert waits(second, "write", "b/file", "second")
    second.begin("each", [("write", f"{folder}/file", "second") for folder in "ba"])
    first.lock("flock", locks[first][1], "LOCK_EX")
    first.write("b/file", "first")
    first.each([("call", "close", fd) for fd in locks[first]])
    second.end()
    assert [first.read(f"{folder}/file") for folder in "ab"] == ["second"] * 2


def test_a_holder_that_waits_keeps_no_old_name_in_other_folders(start):
    """The kernel drops no name in a folder while a create waits there."""
    first, second, bystander = start(0), start(1), start(1)
    folders = [str(number) for number in range(100)]
    names = [f"{folder}/old" for folder in folders]
    first.each([*(("call", "mkdir", folder) for folder in folders), *(("write", name, "") for name in names)])
    bystander.repeat([("stat", name) for name in names], 8)  # until they are leased
    locks = [holder.call("open", "0", os.O_RDONLY) for holder in (first, second)]
    first.lock("flock", locks[0], "LOCK_EX")
    first.write("0/LOCK", "")
    second.lock("flock", locks[1], "LOCK_EX")
    assert not second.begin("write", "0/new", "").has_answered(1)
    first.each([("call", "rename", name, f"{name}er") for name in names])
    await_fresh("the renames", lambda: not any(bystander.each([("exists", name) for name in names[1:]])))
    assert not second.has_answered()
    first.call("close", locks[0])
    second.end()


def test_no_update_is_lost_by_programs_that_keep_the_folder_open(start):
    workers, steps = [start(number % 2) for number in range(4)], 25
    workers[0].write("page", "text")
    remote.together(*((worker, "count_under_folder_lock", "count", steps) for worker in workers))
    assert workers[0].read("count") == str(len(workers) * steps)


def test_jobs_that_follow_each_other_do_not_starve_the_other_machine(pool, start):
    second, folder = start(1), f"{PLACE}/{start.name}"
    jobs = "until test -e stop; do flock . sh -c 'echo >> log; sleep 1'; done"
    with subprocess.Popen([*pool.enter(A), "sh", "-c", f"cd {folder}; {jobs} & {jobs} & {jobs}; wait"]):
        try:
            wait_for("the jobs run", lambda: second.exists("log"))
            fd = lock_folder(second)
            assert can_write(second)
            second.call("close", fd)
        finally:
            start(0).write("stop", "")


def test_a_child_keeps_the_lock_that_its_parent_has_left_it(pool, start):
    second, script = start(1), "exec 9<. 8<&0; flock 9; echo > LOCK; cat <&8 & exit"
    command = [*pool.enter(A), "sh", "-c", f"cd {PLACE}/{start.name}; {script}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as parent:
        parent.wait()
        start(0).call("listdir")
        lock_folder(second)
        assert waits(second)
    assert can_write(second)


def test_a_later_descriptor_that_the_client_cannot_find_keeps_no_lock(pool, start):
    """Here its opener has ended. Before Linux 5.14, that goes for each descriptor without a lock."""
    second, script = start(1), "exec 9<. 8<&0; flock 9; echo > LOCK; (exec 9<&- 7<.; cat <&8 &)"
    command = [*pool.enter(A), "sh", "-c", f"cd {PLACE}/{start.name}; {script}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as holder:
        holder.wait()
        lock_folder(second)
        assert can_write(second)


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
    assert can_write(second)
    if end == "crash":
        assert pool.holders[0].replace() is None
        assert first.begin("pwrite", log, "late").errno() == EIO
        assert first.begin("write", "LOCK", "late").errno() == EIO
        assert start(0).read("LOCK") == "a pid"


def test_a_holder_that_was_cut_off_changes_no_file_until_it_locks_again(pool, start):
    first, second, bystander = start(0), start(1), start(0)
    locks = lock_folder(first), lock_folder(second)
    log = first.call("open", "log", os.O_WRONLY | os.O_CREAT | os.O_SYNC)
    with cut_off(pool, A, *LAYOUTS["2x2"][0]):
        wait_for("the second holder writes", lambda: can_write(second))
        second.write("log", "second")
    wait_for("the first is back", lambda: not bystander.begin("call", "mkdir", os.urandom(4).hex()).errno())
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
    assert waits(readers[1])


def test_the_lock_of_a_parent_process_counts(pool, start):
    lock_folder(first := start(0))
    assert can_write(first)
    timed_out = "124\n"
    assert pool.shell(B, f"cd {PLACE}/{start.name}; flock -o . timeout 2 cat LOCK; echo $?") == timed_out


def test_the_lock_ends_with_a_descriptor_that_was_listed(start):
    first, second = start(0), start(1)
    fd = lock_folder(first)
    first.call("listdir", fd)
    other = first.call("open", ".", os.O_RDONLY)
    assert can_write(first)
    first.call("close", other)
    lock_folder(second)
    assert waits(second)
    first.call("close", fd)
    assert can_write(second)


def test_the_holder_keeps_the_lock_from_a_rival_through_a_hand_over_and_a_new_graph(pool, start):
    first, second = start(0), start(1)
    lock_folder(first)
    assert can_write(first)
    lock_folder(second)
    assert waits(second)  # its client goes on trying

    await_successor(pool.holders[0])
    assert can_write(first)
    assert waits(second)
    with option(pool, "performance.quick-read", "off"):
        await_volfile(pool, A, "quick-read", there=False)
        assert can_write(first)
        assert waits(second)
    await_volfile(pool, A, "quick-read", there=True)
    assert can_write(first)
    assert waits(second)


@pytest.mark.parametrize("name", ["LOCK", "new"])
def test_a_holder_goes_on_waiting_through_a_hand_over(pool, start, name):
    first, second = start(0), start(1)
    fd = lock_folder(first)
    assert can_write(first)
    lock_folder(second)
    assert waits(second)
    second.begin("write", name, "second")
    await_successor(pool.holders[1])
    assert not second.has_answered()
    first.call("close", fd)
    second.end()
    assert first.read(name) == "second"
