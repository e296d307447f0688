"""What `recover` gives up, and who has the volume meanwhile. tests/e2e/recovery/test_recovery.py runs it."""

from dataclasses import replace
from datetime import timedelta

import pytest
from gluster_sidecar.cli.commands.recover import proposal
from gluster_sidecar.common.formats.recovery import Phase, Recovery
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import RECOVERY_ANNOTATION, backup, volume_attributes
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.csi.holder.recovery_gate import RecoveryGate
from gluster_sidecar.storage_node.planner import actions as do

from tests.sidecar.world import START, World, brick


@pytest.fixture
def world():
    world = World(spares={5})
    world.add_nodes(1, 2, 3, 4, 5)
    world.want(1, 2, 3, 4)
    world.run()
    world.down, world.lost, world.away, world.places = {3, 4}, {3}, {4}, {3: "/data/brick-2"}
    world.pods[4] = replace(world.pods[4], ready=False)
    return world


def give_up(world):
    world.notes = replace(world.notes, recovery=proposal(world.cluster(1), gives_up=True))


def test_a_disk_that_may_return_is_given_up_only_on_request(world):
    with pytest.raises(Unavailable, match=r"the disk of storage node 4 may still come back.*--give-up"):
        proposal(world.cluster(1), gives_up=False)
    give_up(world)
    assert proposal(world.cluster(1), gives_up=False) is None  # a repetition goes on
    world.run()
    world.now += timedelta(minutes=1)
    world.run()
    assert [copy.id for copy in world.volume.sets[1]] == [f"{brick(3)}-2", brick(5)]


def test_a_disk_that_returns_in_time_is_not_replaced(world):
    give_up(world)
    world.down, world.away = {3}, set()
    assert "a disk that was given up is back" in world.run()
    assert not any(isinstance(step, do.ReplaceBrick) for step in world.done)


def test_a_set_with_a_running_copy_cannot_be_given_up(world):
    world.down, world.away = {3}, set()
    assert proposal(world.cluster(1), gives_up=True) is None


def slices(phase, since=START):
    return [{"metadata": {"annotations": {RECOVERY_ANNOTATION: Recovery(since, phase).text()}}}]


def admits(gate, *flags):
    try:
        gate.require_open(volume_attributes.read("id", {}, flags, read_only=False, default_volume="data"))
    except Refusal:
        return False
    return True


def test_mounts_end_once_and_only_the_restore_gets_the_volume():
    gate = RecoveryGate()
    seen = [
        (gate.follow(slices(phase)), admits(gate), admits(gate, *backup.MOUNT_OPTIONS)) for phase in Phase
    ]
    assert seen == [(True, False, False), (False, False, True), (False, True, True)]


def test_a_past_recovery_ends_only_the_mounts_that_have_missed_it():
    gate = RecoveryGate()
    assert not gate.follow(slices(Phase.DONE))
    assert gate.follow(slices(Phase.DONE, START + timedelta(days=1)))
