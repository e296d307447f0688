"""Three copies lose two disks: an operator decides."""

from __future__ import annotations

from dataclasses import replace

from gluster_sidecar.cli.commands import take_as_right
from gluster_sidecar.storage_node.report.trouble import troubles

from tests.sidecar.objects import Written
from tests.sidecar.storage_node.planner.worlds import formed, lose, replaced
from tests.sidecar.world import World, brick, process


def only(node: int, *, arbiter: bool = False) -> World:
    world = formed(1, 2, 3, replication=3)
    world.volume = world.volume and replace(world.volume, arbiter=arbiter)
    lose(world, *({1, 2, 3} - {node}))
    return world


def taken(world: World, node: int) -> list[str]:
    """Takes the node's copy as right, and returns the bricks that are replaced first."""
    world.overrides[node] = f"{brick(node)} {process(node)}"
    world.decide()
    return replaced(world.cluster(1))


def test_the_last_of_three_copies_is_trusted_only_after_an_override() -> None:
    world = only(1)
    assert replaced(world.cluster(1)) == []
    (line,) = troubles(world.cluster(1))
    assert line.startswith("storage node 2 lost its disk, storage node 3 lost its disk")
    assert "kubectl gluster take-as-right 1" in line
    objects = Written(world).objects()
    for item in objects.maps:
        item["metadata"]["resourceVersion"] = "1"
    assert "the copies of storage nodes 2, 3 are recreated" in next(
        take_as_right.describe_loss(take_as_right.choice(objects, 1))
    )
    assert taken(world, 1) == [brick(2)]


def test_an_arbiter_is_never_taken_as_right() -> None:
    world = only(3, arbiter=True)
    assert troubles(world.cluster(1))[0].startswith("Set 1 is lost")
    assert taken(world, 3) == []


def test_an_unreachable_copy_is_not_abandoned() -> None:
    world = only(1)
    world.lost.discard(3)
    assert taken(world, 1) == []


def test_a_brick_that_is_only_partly_in_the_volume_is_replaced_first() -> None:
    world = only(1)
    world.lost, world.down = {2}, {2}
    world.notes = replace(world.notes, unproven=frozenset({brick(3)}))
    assert taken(world, 1) == [brick(3)]
