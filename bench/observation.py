"""What one cycle of a sidecar costs in Python, in a pool of a thousand nodes (`make bench`, `sidecar`)."""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable
from functools import partial
from typing import Final

from gluster_sidecar.contract import MemberKey, member_name
from gluster_sidecar.storage_node import planner
from gluster_sidecar.storage_node.controller.loop import Loop

from bench.sidecars import scratch
from tests.sidecar.large import Stored, large_pool

NODES: Final = 1000
ROUNDS: Final = 30
CHANGED: Final = 10
"""Nodes that report something new before each round."""


def report(say: Callable[[str], None]) -> None:
    for who, node in (("the leader", 1), ("another node", NODES)):
        with scratch() as folder, large_pool(folder, NODES, node) as (loop, stored):
            look, cycle = (_milliseconds(stored, work) for work in (partial(_look, loop), loop.cycle))
            say(
                f"{NODES} nodes, {who}: observation and plan {look:.0f} ms (wanted: 20), with all reports"
                f" {cycle:.0f} ms; largest object {max(stored.sizes().values()) / 1000:.0f} kB (wanted: 64)"
            )


def _look(loop: Loop) -> None:
    cluster = loop.observer.observe(holds_lease=True).cluster
    planner.plan_own(cluster, loop.settings)
    rule = planner.plan(cluster, loop.settings).rule
    assert rule in ("steady", "stand_by"), rule


def _milliseconds(stored: Stored, work: Callable[[], object]) -> float:
    """Returns the median CPU time of `work`."""
    took = []
    for number in range(ROUNDS):
        for node in range(2, 2 + CHANGED):
            stored.merge(member_name(node), {"data": {MemberKey.USED: str(number)}})
        began = time.process_time()
        work()
        took.append(time.process_time() - began)
    return 1000 * statistics.median(took)
