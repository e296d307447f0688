"""A home begins before a growth, and ends under running pods (dht-homes.patch)."""

import fcntl
import os
import stat
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from gluster_sidecar.claims.store import homes
from gluster_sidecar.contract import claims

from tests.integration import bare
from tests.integration.claims.provisioned import HOMES
from tests.integration.default_stack import default_stack
from tests.integration.replica_sets.homed import (
    await_graph,
    await_spread,
    contents,
    error_of,
    fill,
    names_of,
    run_to_end,
    sets_with,
)
from tests.integration.sharing.pools import cut_off
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("released"), is_packed=True) as rig:
        yield rig


@pytest.fixture
def two_sets(rig):
    if len(rig.sets) == 1:
        bare.set_options(rig, HOMES)
        rig.grow()
    yield rig
    assert not rig.mend_all()


@contextmanager
def busy(top):
    """Appends, renames and removes in a new folder meanwhile. Checks the result afterwards."""

    def loop():
        with open(top / "log", "ab", buffering=0) as log:
            rounds = 0
            while not (rounds and stop.is_set()):
                (top / "new/below").mkdir(parents=True)
                (top / "new/below/file").write_text(str(rounds))
                (top / "new").rename(top / "old")
                (top / "old/below/file").replace(top / "last")
                os.rmdir(top / "old/below")
                os.rmdir(top / "old")
                log.write(b"x")
                rounds += 1
                stop.wait(0.2)
            return rounds

    top.mkdir()
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        result = pool.submit(loop)
        try:
            yield
        finally:
            stop.set()
    assert contents(top) == {"log": "x" * result.result(), "last": str(result.result() - 1)}


def is_locked(path):
    with open(path) as file:
        return error_of(fcntl.flock, file, fcntl.LOCK_EX | fcntl.LOCK_NB) == "EAGAIN"


def test_a_stored_pvc_becomes_a_home_and_a_growth_moves_nothing(rig):
    pvc, spread = rig.pvc(), rig.pvc()
    expected = fill(pvc.a)
    with pytest.raises(homes.NotYet):
        homes.mark(pvc.folder, pvc.id)
    rig.volume("set", "cluster.homes", "0")
    wait_for("the bricks admit homes", lambda: not error_of(homes.mark, pvc.folder, pvc.id))
    homes.mark(pvc.folder, pvc.id)
    with busy(pvc.b / "busy"):
        rig.grow()
        assert run_to_end(rig, "rebalance") == 0
    assert contents(pvc.b).items() >= expected.items()
    assert (sets_with(pvc), sets_with(spread)) == ([0], [0, 1])


def test_the_option_changes_its_groups_only_with_its_number(two_sets):
    number = two_sets.release("pvc-none").partition(",")[0]
    for value in (f"{number},pvc-other", "0", "on"):
        with pytest.raises(subprocess.CalledProcessError):
            two_sets.volume("set", "cluster.homes", value)


def test_a_release_outlives_its_clients(two_sets):
    rig, pvc = two_sets, two_sets.pvc(home=1)
    expected = fill(pvc.a)
    rig.controller.kill()
    value = rig.release(pvc.id)
    rig.a.crash()
    await_graph(rig, value, rig.a, rig.b)
    rig.controller.replace()
    await_spread(pvc)
    await_graph(rig, rig.release())
    assert homes.of(pvc.folder) is None
    assert contents(pvc.a) == contents(pvc.b) == expected


def test_a_frozen_client_never_uses_a_released_home(two_sets):
    rig, pvc = two_sets, two_sets.pvc(home=1)
    (pvc.b / "old").mkdir()
    with cut_off(rig, rig.b.number, *rig.nodes, match="tcp dport 24007"):
        with rig.b.frozen():
            rig.release(pvc.id)
            await_spread(pvc)
            expected = fill(pvc.a / "old")
        assert error_of(os.rename, pvc.b / "old", pvc.b / "new") == "ENOTCONN"
        assert error_of(os.listdir, pvc.b / "old") == "ENOTCONN"
    rig.await_bricks()
    assert contents(pvc.b / "old") == expected
    assert sets_with(pvc) == [0, 1]


@contextmanager
def locked(folder):
    handle = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
    finally:
        os.close(handle)


def test_a_release_gives_a_folders_lock_to_nobody_else(two_sets):
    rig, pvc = two_sets, two_sets.pvc(home=1)
    contender = ["flock", pvc.b, "sh", "-c", f"echo contender >> {pvc.b}/log"]
    with locked(pvc.a):
        (pvc.a / "log").write_text("before\n")
        waiting = subprocess.Popen(contender)
        await_graph(rig, rig.release(pvc.id))
        await_spread(pvc)
        with open(pvc.a / "log", "a") as log:
            log.write("after\n")
    assert waiting.wait() == 0
    assert (pvc.a / "log").read_text().split() == ["before", "after", "contender"]


def test_pods_keep_their_files_and_locks_through_a_release_and_a_shrink(two_sets):
    rig, pvc, stays = two_sets, two_sets.pvc(home=1), two_sets.pvc(home=0)
    leaving = ("remove-brick", *names_of(rig.bricks[3:]))
    expected = fill(pvc.a / "tree")
    assert run_to_end(rig, *leaving) > 0
    assert [one.is_leaving for one in homes.sets(pvc.folder.parent)] == [False, True]
    assert error_of(homes.create_beside, pvc.folder.with_name("late"), pvc.folder) == "EROFS"
    rig.volume(*leaving, "stop")

    idle = rig.pvc(home=1)
    fill(idle.a)
    with open(pvc.a / "held", "wb", buffering=0) as held, busy(pvc.a / "a"), busy(pvc.b / "b"):
        fcntl.flock(held, fcntl.LOCK_EX)
        held.write(b"before")
        await_graph(rig, rig.release(pvc.id, idle.id))
        await_spread(pvc)
        await_spread(idle)
        assert is_locked(pvc.b / "held")
        run_to_end(rig, *leaving)  # a folder that is removed meanwhile counts as a failure
        left = (rig.brick(*rig.bricks[3]) / claims.FOLDER).rglob("*")
        assert [path for path in left if path.is_file() and not path.stat().st_mode & stat.S_ISVTX] == []
        rig.volume(*leaving, "force")
        del rig.bricks[3:]
        rig.await_bricks()
        assert is_locked(pvc.b / "held")
        held.write(b" and after")
        os.fsync(held.fileno())
    assert (pvc.b / "held").read_text() == "before and after"
    assert contents(pvc.b / "tree") == contents(idle.b) == expected
    assert os.path.samefile(pvc.b / "tree/d0/e0/f0", pvc.b / "tree/d1/link")
    assert homes.of(stays.folder) == ("data-client-0", stays.id)
