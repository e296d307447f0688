"""Changes of PVCs that are empty, static or short of room."""

import os
import signal
import subprocess
from contextlib import ExitStack

import pytest
from gluster_sidecar.contract.changes import COMMAND

from lab.settings import NAMESPACE
from tests.e2e.backup.backups import in_pod, static_claim
from tests.e2e.changes.targets import aside_of
from tests.e2e.claims.teams import claim, spread_class
from tests.e2e.disks import full_disks
from tests.e2e.harness import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_a_revert_to_an_empty_snapshot_asks_and_is_undone(team, target):
    team.apply(claim("files"))
    target.start_reader()
    empty = target.described()
    target.take_snapshot("empty")
    with target.application():
        target.shell("mkdir folder; echo kept > folder/file; ln folder/file link")
    filled = target.described()

    assert "which has empty" in target.revert("emtpy", code=2)
    assert "add --yes" in target.revert("empty", code=2)
    identity = aside_of(target.revert("empty", "--yes"))
    assert target.described() == empty
    target.discard(target.undo(identity))
    assert target.described() == filled
    target.assert_nothing_is_left()


def test_of_three_reverts_at_once_one_runs_and_ctrl_c_during_its_plan_leaves_no_mark(team, target):
    team.apply(claim("files", "2Gi"))
    with target.application():
        target.shell("truncate -s 2000M slow-to-compare")
        target.take_snapshot("monday")
        target.shell("echo new > order")
    words = ("claims", "revert", "-n", NAMESPACE, target.title, "vs/monday")

    def is_planning():
        command = ["pgrep", "--full", f"^{' '.join(COMMAND)} .*{target.title}"]
        processes = subprocess.run(command, capture_output=True, text=True).stdout.split()
        return any(len(os.listdir(f"/proc/{process}/task")) > 1 for process in processes)

    with ExitStack() as stack:
        commands = [
            stack.enter_context(team.stack.started(*words, stderr=subprocess.STDOUT)) for _ in range(3)
        ]
        wait_for("two are refused", lambda: [command.poll() for command in commands].count(2) == 2, 120)
        wait_for("the third compares", is_planning, 120)
        for command in commands:
            command.send_signal(signal.SIGINT)
        outputs = [command.communicate(timeout=300)[0] for command in commands]
    assert sum("another command" in output for output in outputs) == 2, outputs
    assert sorted(command.returncode for command in commands) == [2, 2, 130]
    target.assert_nothing_is_left()


def test_an_import_into_a_static_pvc_is_undone(team, target, old):
    old("echo old > database")
    team.apply(*static_claim(team.namespace, "files", f"static/{team.namespace}"))
    target.start_reader()
    with target.application():
        target.shell("echo work > database; echo photo > upload")
    worked_on = target.described()

    assert "is a static PVC" in target.revert("any", code=2)
    assert "add --yes" in target.run_import("--final", code=2)
    identity = aside_of(target.run_import("--final", "--yes"))
    assert target.described() == in_pod(team, "old", "described(Path('/old'))")
    target.discard(target.undo(identity))
    assert target.described() == worked_on
    target.assert_nothing_is_left()
    team.kubectl("delete", "pod/reader", "pvc/files", f"pv/{team.namespace}-files")


def test_a_final_import_follows_a_large_rename_with_a_quarter_to_spare(team, target, old):
    old("mkdir before; head -c 64M /dev/urandom | split -b 4M - before/")
    target.run_import("--size=80Mi")
    target.start_reader()
    imported = target.described()
    old("mv before after")

    identity = aside_of(target.run_import("--final", "--yes"))
    assert target.described() == in_pod(team, "old", "described(Path('/old'))")
    target.discard(target.undo(identity))
    assert target.described() == imported
    target.assert_nothing_is_left()


def test_on_full_disks_a_discard_makes_room_for_a_revert(team, target, lab):
    empty_trash(team)  # it would give way
    team.apply(claim("files", "2Gi"))
    target.start_reader()
    with target.application():
        target.shell("head -c 8M /dev/urandom > database")
        target.take_snapshot("monday")
        monday = target.described()
        target.shell("fallocate -l 1G ballast")
        ballast = aside_of(target.revert("monday", "--yes", "--in-use"))
        target.shell("echo damaged > database")
    damaged = target.described()

    assert can_write(team.stack)
    with full_disks(lab):
        wait_for("the bricks refuse writes", lambda: not can_write(team.stack))
        assert "more than the volume has free" in target.revert("monday", "--yes", code=2)
        assert (target.mark(), target.described()) == ("", damaged)
        target.discard(ballast)
        wait_for("the bricks take writes again", lambda: can_write(team.stack))
        target.discard(aside_of(target.revert("monday", "--yes")))
        assert target.described() == monday
    target.assert_nothing_is_left()


def empty_trash(team):
    """The PVCs of earlier tests may still be on their way there."""
    discarded = set()

    def is_empty():
        is_on_its_way = "Released" in team.stack.kubectl("get", "pv", "-o", "jsonpath={..status.phase}")
        listed = team.listed("trash")
        for identity in listed.keys() - discarded:
            team.stack.command("claims", "discard", identity, "--yes")
            discarded.add(identity)
        return not is_on_its_way and not listed

    wait_for("the trash is empty", is_empty)


def can_write(stack):
    probe = "/mnt/glusterfs/probe"
    return "yes" in stack.app(f"dd if=/dev/zero of={probe} count=8 conv=fsync && echo yes; rm -f {probe}")


def test_an_import_knows_its_copies_after_a_rebalance(team, target, old):
    team.apply(spread_class(), claim("files", storage_class="spread"))
    team.bound("files")
    old("mkdir many; for i in $(seq 50); do echo 1 > many/$i; done")
    target.run_import()
    team.stack.set(nodeCount=4)
    team.stack.up()
    wait_for("the files have moved", lambda: team.stack.status()["level"] == "healthy")
    old("for file in many/*; do echo 2 > $file; done")
    assert target.run_import("--final").endswith("equals the source\n")
