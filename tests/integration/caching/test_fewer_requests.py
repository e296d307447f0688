"""A busy client needs few requests for each file, and other clients lose nothing by it."""

import errno
import os
from collections import Counter

import pytest
from gluster_sidecar.common.gluster.pending_index import DIRTY
from gluster_sidecar.storage_node.daemon.blame import LACKS, blame

from tests.integration.bare import await_bricks, bricks_away, heal
from tests.integration.commands import wait_for
from tests.integration.sent_requests import Tally, in_rounds
from tests.integration.sharing.pools import (
    CLIENT,
    CLIENTS,
    DUMP,
    counting_volume,
    cut_off,
    option,
    requests,
    start,
    total_requests,
    traffic,
)
from tests.sharing.promises import FUTURE
from tests.sharing.remote import together
from tests.simulation.pool import host
from tests.tries import assert_repeatable, new_names

__all__ = ["start"]

pytestmark = [pytest.mark.lab]

NODES = (1, 2, 3)
A, B = CLIENTS
TIMES = 40


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with counting_volume(tmp_path_factory.mktemp("requests")) as pool:
        yield pool


def each_costs(pool, side, steps):
    """Returns the first client's usual rounds for each of `TIMES` operations, by kind."""
    tally = Tally(pool.enter(A), "/m")
    side.each(steps)
    rounds = in_rounds(tally.requests().items(), TIMES)
    return {kind: round(count) for kind, count in rounds.items() if count > 0.5}


def succeeds(call):
    try:
        call()
    except OSError as error:
        if error.errno not in (errno.ENOENT, errno.ESTALE, errno.ENOTEMPTY):
            raise
        return False
    return True


def test_a_busy_folder_needs_no_lock_and_no_lookup_for_each_name(pool, start):
    a = start(0)
    needed = Counter(create=1, write=1, rename=1)
    may_come_later = Counter(fxattrop=1, release=1)

    def are_few():
        names = new_names(TIMES)
        creates = [("write", name, "text") for name in names]
        renames = [("call", "rename", name, f"{name}-new") for name in names]
        return needed <= Counter(each_costs(pool, a, creates + renames)) <= needed + may_come_later

    assert_repeatable("the requests are few", are_few)


def test_the_lock_of_a_write_comes_and_goes_with_its_marks(pool, start):
    """A new file takes a create, the write, an unmark and a release. An old one has an open, a lookup and a
    mark instead of the create."""
    a = start(0)

    def sent_for_each(names):
        before = traffic(pool, A, "msgs_sent", 0)
        a.each([("write", name, "text") for name in names])
        return (traffic(pool, A, "msgs_sent", 0) - before) / len(names)

    def are_few():
        names = new_names(3 * TIMES)
        return sent_for_each(names) < 5 and sent_for_each(names) < 8

    assert_repeatable("the requests are few", are_few)


def test_the_end_of_a_listing_needs_no_request(pool, start):
    a = start(0)
    a.write("f", "")
    before = total_requests(pool, "READDIRP")
    assert a.each([("call", "listdir")] * TIMES) == [["f"]] * TIMES
    assert TIMES <= total_requests(pool, "READDIRP") - before < 1.5 * TIMES


def test_a_new_file_keeps_its_pages(pool, start):
    """Whole pages, and too many to come with a lookup."""
    a, text = start(0), "a" * (1 << 20)

    def needs_no_read():
        [name], before = new_names(1), total_requests(pool, "READ")
        a.write(name, text)
        assert a.read(name) == text
        return total_requests(pool, "READ") == before

    assert_repeatable("the pages stay", needs_no_read)


@pytest.mark.parametrize("writes_again", [False, True])
def test_the_maker_of_a_file_sees_what_another_machine_writes(start, writes_again):
    """Neither the length nor the time shows the change."""
    a, b, size = start(0), start(1), 1 << 17
    a.write("f", "a" * size, FUTURE)
    b.write("f", "b" * size, FUTURE)
    if writes_again:
        a.write("f", "b", FUTURE)
    assert set(a.read("f")) == {"b"}


@pytest.mark.thorough
@pytest.mark.parametrize("node", NODES)
def test_the_maker_of_a_file_sees_a_write_that_a_copy_has_missed(pool, start, node):
    """That copy stays up, and takes the maker for the only writer until it is healed."""
    a, b, size, names = start(0), start(1), 1 << 17, new_names(12)
    a.each([("write", name, "a" * size, FUTURE) for name in names])
    with option(pool, "cluster.self-heal-daemon", "off"):
        with cut_off(pool, B, node):
            b.each([("write", name, "b" * size, FUTURE) for name in names])
        assert {*"".join(a.each([("read", name) for name in names[:6]]))} == {"b"}
    await_bricks(pool, B, len(NODES))
    heal(pool, *NODES)
    assert {*"".join(a.each([("read", name) for name in names[6:]]))} == {"b"}


def test_the_removal_of_a_busy_folder_takes_no_lock(pool, start):
    """The folder's lock comes with the mkdir, and goes after the rmdir. That often arrives between the
    unlink's answer and the end of its transaction."""
    a = start(0)
    cycle = [
        ("call", "mkdir", "d"),
        ("call", "mknod", "d/f"),
        ("call", "unlink", "d/f"),
        ("call", "rmdir", "d"),
    ]
    assert_repeatable("the locks are few", lambda: each_costs(pool, a, cycle * TIMES).get("entrylk") == 1)


def test_a_folder_goes_or_keeps_what_another_machine_puts_there(pool, start):
    a, b = start(0), start(1)
    for name in new_names(TIMES):
        a.call("mkdir", name)
        a.begin("call", "rmdir", name)
        was_made = succeeds(lambda: b.call("mknod", f"{name}/f"))  # noqa: B023
        assert succeeds(a.end) != was_made
        folders = [pool.files(node) / "data/brick" / start.name / name for node in NODES]
        assert {(folder.exists(), (folder / "f").exists()) for folder in folders} == {(was_made, was_made)}
    wait_for("no lock", lambda: all("(ACTIVE)" not in pool.shell(node, DUMP) for node in NODES))


def test_a_client_reads_the_copy_that_is_near_unless_that_is_stale(pool, start):
    a, names = start(0), [str(number) for number in range(12)]
    near = f"xlator-option=*-replicate-*.near-hosts={host(2)}"
    pool.shell(B, f"mkdir /near && mount -t glusterfs -o '{near}' {host(1)}:/data /near")

    def read_all():
        await_bricks(pool, B, len(NODES), "/near")
        return set(pool.shell(B, f"cat /near/{start.name}/*"))

    a.each([("write", name, "a" * 200_000) for name in names])
    before = traffic(pool, B, "total_bytes_read", 0, "/near")
    assert read_all() == {"a"}
    assert traffic(pool, B, "total_bytes_read", 0, "/near") - before < 200_000
    with option(pool, "cluster.self-heal-daemon", "off"):
        with bricks_away(pool, A, [2], "brick"):
            a.each([("write", name, "b" * 200_000) for name in names])
        assert read_all() == {"b"}
    pool.shell(B, "umount /near")
    await_bricks(pool, B, len(NODES))
    heal(pool, *NODES)


def test_two_writers_leave_no_mark_and_no_lock_behind(pool, start):
    """A request for the lock and the mark often succeeds on only some copies, and is taken back."""
    a, b = start(0), start(1)
    a.write("f", "")
    together(*((side, "each", [("write", "f", text * 100)] * 150) for side, text in ((a, "a"), (b, "b"))))
    copies = [pool.files(node) / "data/brick" / start.name / "f" for node in NODES]
    wait_for("no mark", lambda: not any(any(os.getxattr(copy, DIRTY)) for copy in copies), 120)
    assert len({copy.read_text() for copy in copies[:2]}) == 1
    wait_for("no lock", lambda: all("(ACTIVE)" not in pool.shell(node, DUMP) for node in NODES))


def test_a_client_finds_the_names_that_others_have_made(start):
    a, b = start(0), start(1)
    b.each([("write", f"old-{number}", "b") for number in range(TIMES)])
    steps = [step for n in range(TIMES) for step in (("call", "mkdir", f"d{n}"), ("exists", f"old-{n}"))]
    assert all(a.each(steps)[1::2])

    a.begin("repeat", [("write", "busy"), ("unlink", "busy"), ("stat", "missing")], 2)
    names = [f"new-{number}" for number in range(TIMES)]
    b.each([("write", name, "b") for name in names])
    a.end()
    assert a.each([("read", name) for name in names]) == ["b"] * TIMES


def test_a_client_finds_its_own_new_names(start):
    """A second name of a file is never cached, so it is looked up each time."""
    a = start(0)
    a.write("f", "")
    steps = [step for n in range(TIMES) for step in (("call", "link", "f", str(n)), ("exists", str(n)))]
    assert all(a.each(steps)[1::2])


def test_a_name_that_is_too_long_is_not_called_missing_in_a_busy_folder(start):
    steps = [step for n in range(TIMES) for step in (("call", "mknod", str(n)), ("stat_error", f"{n:0256}"))]
    assert set(start(0).each(steps)[1::2]) == {errno.ENAMETOOLONG}


@pytest.mark.thorough
def test_a_client_that_has_lost_the_lock_of_a_folder_asks_again(pool, start):
    a, b = start(0), start(1)
    a.begin("create_until_it_exists", "from-b")

    def stopped_with_the_lock():
        pool.shell(A, f"kill -STOP {CLIENT}")
        if "basename=(null)" in pool.shell(1, DUMP):
            return True
        pool.shell(A, f"kill -CONT {CLIENT}")
        return False

    wait_for("the client keeps the lock", stopped_with_the_lock)
    try:
        pool.cut(A)  # the bricks drop its connections, and its locks with them
        b.write("from-b", "")
    finally:
        pool.shell(A, f"kill -CONT {CLIENT}")
        pool.mend(A)
    assert a.end() > 0
    await_bricks(pool, A, len(NODES))
    heal(pool, *NODES)


def test_the_heal_of_a_folder_visits_only_the_names_that_differ(pool, start):
    """The copy lacks one name, has one too many, and has lost the handle of another."""
    a, many = start(0), 200
    a.each([("write", f"f{number}", "text") for number in range(many)])
    brick = pool.files(2) / "data/brick"
    folder = brick / start.name
    (folder / "f0").rename(folder / "extra")
    gfid = os.getxattr(folder / "f1", "trusted.gfid").hex()
    [handle] = (brick / ".glusterfs" / gfid[:2] / gfid[2:4]).glob(f"{gfid[:8]}-*")
    with bricks_away(pool, A, [2], "brick"):  # it remembers the names
        handle.unlink()
    blame(str(pool.files(1) / "data/brick"), f"/{start.name}", LACKS["names"], ["data-client-1"])
    asked = requests(pool, lambda: heal(pool, *NODES))
    assert sorted(file.name for file in folder.iterdir()) == sorted(f"f{number}" for number in range(many))
    assert handle.exists()
    assert asked["ENTRYLK"] < many
