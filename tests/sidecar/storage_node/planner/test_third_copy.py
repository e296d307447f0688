"""The rules of a raise to three copies. tests/simulation/test_reshaping.py runs them among faults."""

from dataclasses import replace
from datetime import timedelta
from itertools import permutations, product

import pytest
from gluster_sidecar.common.model import Brick, Plan, Volume
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.contract.third_copy import OPTION, Phase
from gluster_sidecar.storage_node.planner import actions as do
from gluster_sidecar.storage_node.planner.safety import why_unsafe
from gluster_sidecar.storage_node.planner.third_copy import by_zones, fill_third_copies

from tests.sidecar.world import World, brick, host


def test_the_most_sets_gain_a_zone():
    volume = Volume("data", True, 2, tuple(Brick(host(node), "/b") for node in range(1, 7)))
    for zones in product("abc", repeat=7):
        plan = Plan(frozenset(), zones=("a", "b", *zones))

        def spanned(thirds, plan=plan):
            return sum(
                len({*map(plan.zone_of, (2 * i + 1, 2 * i + 2, node))}) for i, node in enumerate(thirds)
            )

        assert spanned(by_zones(plan, volume, (7, 8, 9))) == max(map(spanned, permutations((7, 8, 9))))


@pytest.mark.parametrize(
    ("phase", "seconds", "state", "following"),
    [
        (Phase.HELD, 59, {}, None),
        (Phase.HELD, 60, {}, Phase.FENCED),
        (Phase.FENCED, 1, {}, None),
        (Phase.FENCED, 99, {"down": {2}}, None),
        (Phase.FENCED, 99, {"unproven": 3}, None),
        (Phase.FENCED, 99, {"down": {2}, "lost": {2}}, Phase.FILLING),
        (Phase.FILLING, 99, {"heals": 1}, None),
        (Phase.FILLING, 99, {"heals": None}, None),
        (Phase.FILLING, 0, {}, Phase.IN_SYNC),
    ],
)
def test_each_phase_waits_for_its_proof(phase, seconds, state, following):
    world = World(Settings(replication=3))
    world.add_nodes(1, 2, 3)
    world.want(1, 2, 3)
    world.run()
    world.apply(do.SetOption("data", OPTION, phase))
    if "unproven" in state:
        world.apply(do.NoteUnproven(frozenset({brick(3)})))
    vars(world).update(state)
    cluster = world.cluster(1)
    cluster = replace(cluster, own=replace(cluster.own, phase_since=cluster.at - timedelta(seconds=seconds)))
    (step,) = fill_third_copies(cluster, world.settings)
    assert getattr(step, "value", None) == following
    assert why_unsafe(cluster, cluster.pool.volume, heals_matter=False)
