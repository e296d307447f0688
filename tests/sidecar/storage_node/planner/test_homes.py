"""The leader's part in the homes of PVCs."""

from dataclasses import replace

import pytest
from gluster_sidecar.common.kube import parse
from gluster_sidecar.contract.homes import OPTION, REQUEST_KEY, Request
from gluster_sidecar.storage_node import planner
from gluster_sidecar.storage_node.planner import actions as do
from gluster_sidecar.storage_node.planner.homes import MARKING_TIME, bricks_to_clear

from tests.sidecar.storage_node.planner.worlds import formed, run_until
from tests.sidecar.world import World, brick


def with_homes(*nodes):
    world = World(homes=Request())
    world.add_nodes(*nodes)
    world.want(*nodes)
    world.run()
    world.done.clear()
    return world


def kinds(world, *wanted):
    return [type(step) for step in world.done if isinstance(step, wanted)]


def test_a_new_volume_has_homes_unless_nothing_is_provisioned():
    assert with_homes(1, 2).volume.options[OPTION] == "0"
    assert OPTION not in formed(1, 2).volume.options


def test_an_older_volume_gets_them_once_no_client_is_old_and_no_way_back_is_held():
    world = formed(1, 2)
    for world.homes, holds, begins in [
        (Request(), False, False),
        (Request(can_begin=True), True, False),
        (Request(can_begin=True), False, True),
    ]:
        cluster = world.cluster(1)
        cluster = replace(cluster, plan=replace(cluster.plan, holds_op_version=holds))
        assert (do.SetOption("data", OPTION, "0") in planner.plan(cluster, world.settings).steps) is begins


def test_the_first_growth_waits_for_the_marks_but_not_for_ever():
    world = with_homes(1, 2)
    world.add_nodes(3, 4)
    world.want(1, 2, 3, 4)
    world.run()
    assert "get their homes first" in world.decide().waits_for
    late = replace(cluster := world.cluster(1), at=cluster.pod(3).created + MARKING_TIME)
    assert planner.plan(late, world.settings).rule == "expand"
    assert any(isinstance(step, do.AddBricks) for step in planner.plan(late, world.settings).steps)
    world.homes = Request(are_marked=True)
    world.run()
    assert len(world.volume.sets) == 2


def test_a_release_is_followed_by_a_new_rebalance_also_if_one_runs():
    world = with_homes(1, 2, 3, 4)
    world.homes = Request(releases=("pvc-a",))
    world.run()
    assert (world.volume.options[OPTION], kinds(world, do.StartRebalance)) == ("1,pvc-a", [])
    world.homes = Request()
    run_until(world, do.StartRebalance)
    world.homes = Request(releases=("pvc-b",))
    run_until(world, do.StopRebalance)
    world.homes = Request()
    world.run()
    moves = kinds(world, do.StartRebalance, do.StopRebalance)
    assert moves == [do.StartRebalance, do.StopRebalance, do.StartRebalance]
    assert (world.volume.options[OPTION], world.notes.balanced) == ("2,pvc-b", world.volume.brick_ids)


def test_no_home_is_released_while_a_set_is_down():
    world = with_homes(1, 2, 3, 4)
    world.homes, world.down = Request(releases=("pvc-a",)), {3, 4}
    world.run()
    assert world.volume.options[OPTION] == "0"


def test_a_shrink_drains_a_set_once_its_homes_are_released():
    world, leaving = with_homes(1, 2, 3, 4), frozenset({brick(3), brick(4)})
    world.want(1, 2)
    world.used, world.free = {3: 1 << 40, 4: 1 << 40}, {1: 1, 2: 1}
    assert bricks_to_clear(world.cluster(1)) == set(), "the data would not fit"
    world.used, world.free, world.homes = {}, {}, Request(releases=("pvc-a",))
    world.run()
    assert (bricks_to_clear(world.cluster(1)), kinds(world, do.StartRemoval)) == (leaving, [])
    world.homes = Request(cleared=leaving)
    world.run()
    assert (len(world.volume.sets), world.volume.options[OPTION]) == (1, "2")


@pytest.mark.parametrize("text", ["[", '{"releases": ["a,b"]}', '{"releases": 1}'])
def test_a_malformed_request_is_named_and_asks_for_nothing(text):
    request, (error,) = parse.homes({"data": {REQUEST_KEY: text}})
    assert (request, "gluster-homes" in error) == (Request(), True)
