"""A simulated cluster with the default settings."""

from __future__ import annotations

from tests.sidecar.world import World


def formed(*nodes: int) -> World:
    world = World()
    world.add_nodes(*nodes)
    world.want(*nodes)
    world.run()
    world.done.clear()
    return world
