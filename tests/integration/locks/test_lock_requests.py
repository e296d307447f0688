"""A lock request that fails leaves its owner's locks as they were, and a wait ends when its lock is free.

The second machine also mounts each brick by itself. There a test sees one copy's locks, or takes one
that the other copies lack, as they do during an unlock or after a restart.
"""

import re
import secrets
from contextlib import ExitStack

import pytest

from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, DUMP, shared_volume
from tests.overlap.calls import LAST_CELL, Call
from tests.overlap.processes import PATIENCE, Process, readable

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A, B = CLIENTS
COPIES = ("/copy0", "/copy1", "/copy2")
MODES = {"r": "shared", "w": "exclusive"}
THREADS = """
import fcntl, struct, sys, threading
file = open(sys.argv[1], 'r+')
threads = [threading.Thread(target=fcntl.lockf, args=(file, kind, 1, byte)) for byte in range(300)
           for kind in (fcntl.LOCK_EX, fcntl.LOCK_UN, fcntl.LOCK_SH | fcntl.LOCK_NB)]
[thread.start() for thread in threads]
[thread.join() for thread in threads]
copies = [open(path, 'r+') for path in sys.argv[2:]]
for byte in range(300):
    question = struct.pack('hhqqi4x', fcntl.F_WRLCK, 0, byte, 1, 0)
    if len({fcntl.fcntl(copy, fcntl.F_GETLK, question)[:2] for copy in copies}) > 1:
        print(byte)
"""


class Owner:
    """Locks are pictures with a letter for each byte: `.rw.` has byte 1 shared and byte 2 exclusive."""

    def __init__(self, process, top, family):
        self.process, self.top, self.family = process, top, family

    def begin(self, kind, **fields):
        self.process.begin(self.top, [Call(kind, family=self.family, **fields)])
        return self

    def end(self):
        calls = []
        while self.process.is_busy:
            assert readable([self.process], PATIENCE), "the call hangs"
            calls += self.process.read()
        return calls[0]

    def request(self, picture, **fields):
        run = re.search("r+|w+", picture)
        return self.begin("lock", mode=MODES[run[0][0]], first=run.start(), last=run.end() - 1, **fields)

    def take(self, picture):
        for run in re.finditer("r+|w+", picture):
            assert self.request("." * run.start() + run[0]).end().result == "ok"
        return self

    def unlock(self):
        assert self.begin("unlock").end().result == "ok"

    def locks_of_others(self):
        def refuses(mode, byte):
            return bool(self.begin("getlk", mode=mode, first=byte, last=byte).end().conflict)

        return "".join(".rw"[refuses("exclusive", n) + refuses("shared", n)] for n in range(LAST_CELL + 1))


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("requests"), "1x3") as pool:
        for index, place in enumerate(COPIES):
            pool.shell(
                B,
                f"sed -n '/^volume data-client-{index}/,/^end-volume/p' /m/.meta/graphs/active/volfile"
                f" >{place}.vol; mkdir {place}; glusterfs --volfile={place}.vol {place}",
            )
        yield pool


@pytest.fixture
def start(pool):
    folder = secrets.token_hex(4)
    pool.shell(A, f"mkdir /m/{folder}; touch /m/{folder}/f")
    with ExitStack() as stack:

        def start(machine, mount="/m", family="fcntl"):
            owner = Owner(Process(0, 0, pool.enter(machine)), f"{mount}/{folder}", family)
            stack.callback(owner.process.stop)
            assert owner.begin("open", path="f").end().result == "ok"
            return owner

        yield start


def on_each_copy(start):
    return {start(B, copy).locks_of_others() for copy in COPIES}


@pytest.mark.parametrize(
    ("family", "held", "obstacle", "wanted", "error"),
    [
        ("flock", "rrrr", "rrrr", "wwww", "EAGAIN"),
        ("fcntl", "rrrr", "r...", "wwww", "EAGAIN"),
        ("ofd", "rrrr", "r...", "wwww", "EINTR"),
        ("fcntl", "rr..", "..w.", ".rr.", "EINTR"),
        ("ofd", "r.w.", "...r", "wwww", "EAGAIN"),
        ("fcntl", "ww.r", "..w.", ".rrr", "EAGAIN"),
    ],
)
def test_a_request_that_the_last_copy_refuses_changes_no_copy(start, family, held, obstacle, wanted, error):
    probes = [start(B, copy) for copy in COPIES]
    owner = start(A, family=family).take(held)
    probes[-1].take(obstacle)
    # It would get the first copy if the owner let go for a moment.
    start(B).request("." * re.search("[rw]", held[1:]).end() + "w", waits=True)
    waits = error == "EINTR"
    assert owner.request(wanted, waits=waits, alarm=0.3 * waits).end().result == error
    assert {probe.locks_of_others() for probe in probes} == {held}


def test_a_waiter_keeps_nobody_from_the_free_part_of_its_range(start):
    holder, other = start(B, COPIES[-1]).take("w..."), start(B)
    waiter = start(A).request("ww..", waits=True)
    for _ in range(20):
        assert other.request(".w..", waits=True).end().result == "ok"
        other.unlock()
    holder.unlock()
    assert waiter.end().result == "ok"


def test_a_downgrade_lets_a_waiting_reader_in(pool, start):
    writer = start(A).take("wwww")
    reader = start(B).request("rrrr", waits=True)
    wait_for("the reader waits", lambda: "BLOCKED" in pool.shell(1, DUMP))
    writer.take("rrrr")
    assert reader.end().result == "ok"


def test_a_downgrade_beside_an_earlier_reader_takes_effect(start):
    start(B).take("r...")
    start(A).take(".w..").take("rr..")
    assert on_each_copy(start) == {"rr.."}


@pytest.mark.parametrize("copy", COPIES[:2])
def test_getlk_reports_a_lock_that_the_last_copy_lacks(start, copy):
    start(B, copy).take(".w..")
    assert start(A).locks_of_others() == ".w.."


def test_threads_that_lock_and_unlock_the_same_bytes_leave_the_copies_equal(pool):
    pool.shell(B, "touch /m/threads")
    assert not pool.inside(
        B, "python3", "-c", THREADS, *(f"{mount}/threads" for mount in ("/m", *COPIES))
    ).split()


def test_upgrades_end_beside_a_reader_and_a_writer(start):
    owners = {start(A): ["shared", "exclusive"], start(B): ["shared"], start(B): ["exclusive"]}
    for owner, modes in owners.items():
        locks = [Call("lock", family="fcntl", mode=mode, waits=True) for mode in modes]
        owner.process.begin(owner.top, [*locks, Call("unlock", family="fcntl")] * 150)
    while busy := [owner.process for owner in owners if owner.process.is_busy]:
        assert (ready := readable(busy, PATIENCE)), "all wait"
        assert all(call.result == "ok" for process in ready for call in process.read())
