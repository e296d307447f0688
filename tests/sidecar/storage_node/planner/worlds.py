"""Simulated clusters, and the faults that tests put them through."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import Any

from gluster_sidecar.common.model import Blame, Cluster
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.storage_node import planner
from gluster_sidecar.storage_node.planner import actions as do

from tests.sidecar.world import World, brick, process


def formed(*nodes: int, replication: int = 2, spares: tuple[int, ...] = ()) -> World:
    world = World(Settings(replication=replication), spares=set(spares), grace=600)
    world.add_nodes(*nodes, *spares)
    world.want(*nodes)
    world.run()
    world.done.clear()
    return world


def lose_disk(world: World, node: int) -> None:
    """Simulates a node that has rejoined the pool with its old UUID, but without its brick on the disk."""
    world.lost.add(node)
    world.down.add(node)
    world.places[node] = "/data/brick-2"


def silence(world: World, *nodes: int) -> None:
    """Takes the machines down: the peers disconnect, and the pods are not ready."""
    world.down.update(nodes)
    world.away.update(nodes)
    for node in nodes:
        world.pods[node] = replace(world.pods[node], ready=False)


def long_so(cluster: Cluster) -> Cluster:
    """Returns the same observation after the problem has lasted a minute."""
    return replace(cluster, own=replace(cluster.own, unwell_since=cluster.at - timedelta(minutes=1)))


def lose(world: World, *nodes: int) -> None:
    for node in nodes:
        world.places[node] = "/data/brick-2"
    world.lost |= set(nodes)
    world.down |= set(nodes)
    world.decide()


def replaced(cluster: Cluster) -> list[str]:
    steps = planner.plan(cluster, Settings()).steps
    return [step.old for step in steps if isinstance(step, do.ReplaceBrick)]


def run_until(world: World, kind: type) -> None:
    """Applies steps until one of that kind is done. No time passes, so a task that it starts still runs."""
    while not any(isinstance(step, kind) for step in world.done):
        for step in world.decide().steps:
            if not isinstance(step, do.Wait):
                world.apply(step)


def report_clear(world: World, *nodes: int) -> None:
    for one in nodes:
        world.blames[one] = {brick(o): Blame(process(o), blamed=False) for o in nodes if o != one}


def three_with_a_lost_disk_and_no_memory() -> World:
    """Nodes 2 and 3 lost their power before the disk of node 1 was replaced."""
    world = formed(1, 2, 3, replication=3)
    lose_disk(world, 1)
    world.notes = replace(world.notes, in_sync=frozenset())
    world.caught_up = {2: "", 3: ""}
    report_clear(world, 2, 3)
    return world


def two_of_which_one_was_restarted_before_the_other_was_lost() -> World:
    """The brick that could clear the restarted one is gone. Only its last report is left."""
    world = formed(1, 2, 3, 4)
    lose_disk(world, 4)
    world.caught_up[3] = ""
    return world


def one_copy_in_doubt() -> World:
    world = two_of_which_one_was_restarted_before_the_other_was_lost()
    world.blames[4] = {brick(3): Blame("73.0", blamed=True)}
    world.decide()
    return world


def failed_halfway() -> World:
    """A new brick has replaced brick 4 and is up, but the command may not have finished."""
    world = formed(1, 2, 3, 4)
    lose_disk(world, 4)
    for step in world.decide().steps:
        world.apply(step)
        if isinstance(step, do.ReplaceBrick):
            break
    world.down.clear()
    world.places[4] = "/data/brick-3"
    return world


def half_replaced_beside_a_restarted_copy() -> World:
    world = failed_halfway()
    world.down.add(4)
    world.blames[4] = {brick(3): Blame("73.0", blamed=False)}
    world.caught_up[3] = ""
    world.notes = replace(world.notes, in_sync=frozenset({brick(1), brick(2)}))
    return world


def replaces(world: World) -> bool:
    return any(isinstance(step, do.ReplaceBrick) for step in world.decide().steps)


def reports(cluster: Cluster, node: int, **fields: Any) -> Cluster:
    return replace(cluster, members={**cluster.members, node: replace(cluster.members[node], **fields)})
