"""A client that has missed a growth never works beside one that has not (outdated-clients.patch)."""

import os

import pytest

from tests.integration.default_stack import default_stack
from tests.integration.replica_sets.homed import error_of
from tests.integration.sharing.pools import cut_off
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
NAMES = [str(number) for number in range(12)]
DROPPED = "has missed a growth"


@pytest.fixture
def rig(tmp_path):
    with default_stack(tmp_path, is_packed=True) as rig:
        yield rig


def brick_logs(rig):
    return rig.shell(1, "cat /var/log/glusterfs/bricks/*.log")


def test_a_client_that_reaches_no_glusterd_gets_errors_and_no_wrong_results(rig):
    pvc = rig.pvc()
    (pvc.b / "old").mkdir()
    with cut_off(rig, rig.b.number, *rig.nodes, match="tcp dport 24007"):
        rig.grow(rig.a, rig.controller)
        os.listdir(pvc.a / "old")
        (pvc.a / "new").mkdir()
        for name in NAMES:
            (pvc.a / "new" / name).write_text(name)
        assert error_of(os.rmdir, pvc.b / "old") == "ENOTCONN"
        assert {error_of(os.stat, pvc.b / "new" / name) for name in NAMES} == {"ENOTCONN"}
    rig.await_bricks()
    assert [(pvc.b / "new" / name).read_text() for name in NAMES] == NAMES
    (pvc.b / "old").rmdir()
    assert os.listdir(pvc.a) == ["new"]
    assert DROPPED in brick_logs(rig)


def test_the_others_wait_for_a_client_that_is_only_slow(rig):
    pvc = rig.pvc()
    (pvc.b / "old").mkdir()
    with open(pvc.b / "log", "wb", buffering=0) as log:
        with cut_off(rig, rig.b.number, *rig.nodes, match="tcp dport 24007"):
            rig.add_set()
            wait_for("the other client has the new volume file", lambda: "data-client-5" in rig.a.log())
            log.write(b"before")
            (pvc.b / "old").rmdir()
        rig.await_bricks()
        log.write(b" and after")
        os.fsync(log.fileno())
    assert os.listdir(pvc.a) == ["log"]
    assert (pvc.a / "log").read_text() == "before and after"
    assert DROPPED not in brick_logs(rig)


def test_a_client_that_waits_to_take_over_holds_up_no_growth(rig):
    pvc, server = rig.pvc(), rig.b.pid()
    with rig.b.frozen():
        rig.b.begin_to_replace()
        wait_for(
            "the successor has its graph", lambda: rig.b.pid() != server and "Final graph" in rig.b.log()
        )
        rig.add_set()
        wait_for("it has given up", lambda: "the volume has changed meanwhile" in rig.b.log(), 25)
    (pvc.a / "new").mkdir()
    assert os.listdir(pvc.b) == ["new"]
    assert DROPPED not in brick_logs(rig)
