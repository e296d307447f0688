"""Whatever grows with the pool has a limit (invariant `bounded-growth`)."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest
from gluster_sidecar.common.kube import parse
from gluster_sidecar.contract import STATUS_NAME, lists, parse_brick
from gluster_sidecar.storage_node import planner, report
from gluster_sidecar.storage_node.planner import actions as do
from gluster_sidecar.storage_node.planner.pool import MOST_PROBES
from gluster_sidecar.storage_node.planner.replacement import MOST_REPLACED
from gluster_sidecar.storage_node.report.network import MOST_ENDPOINTS
from gluster_sidecar.storage_node.report.trouble import by_kind
from hypothesis import given
from hypothesis import strategies as st

from tests.sidecar.large import large_pool
from tests.sidecar.storage_node.planner.worlds import formed, lose_disk
from tests.sidecar.world import World, brick, host


@pytest.mark.linux
def test_objects_stay_small_with_a_thousand_unhealthy_nodes(tmp_path: Path) -> None:
    with large_pool(tmp_path, 1000, me=1) as (loop, stored):
        cluster = loop.observer.observe(holds_lease=True).cluster
    assert stored.maps["gluster-member-1"]["data"]["knows"] == "1-1000"
    assert len(stored.slice["endpoints"]) == MOST_ENDPOINTS
    assert max(stored.sizes().values()) < 64_000
    full = replace(cluster, members={n: replace(m, free=0, joined=False) for n, m in cluster.members.items()})
    waits = planner.Decision("replace_lost", 1000 * (do.Wait(100 * "x"),))
    status = stored.maps[STATUS_NAME]["data"] | report.status_document(
        full, waits, loop.settings, by_kind(full)
    )
    assert status["trouble"].endswith("more characters")
    assert max(len(json.dumps(data)) for data in (status, report.settled_document(full, waits))) < 64_000


@pytest.mark.linux
def test_only_what_has_changed_is_parsed_again(tmp_path: Path) -> None:
    with large_pool(tmp_path, 4, me=1) as (loop, stored):
        before = loop.observer.observe(holds_lease=False).cluster
        stored.merge("gluster-member-2", {"data": {"heals": "7"}})
        stored.merge(STATUS_NAME, {"data": {"whole": ""}})
        after = loop.observer.observe(holds_lease=False).cluster
    assert (after.members[2].heals, after.notes.in_sync) == (7, frozenset())
    assert after.members[3] is before.members[3]


@given(st.dictionaries(st.integers(1, 70), st.sampled_from(["", "", "", "-2"]), min_size=30))
def test_short_lists_round_trip(endings: dict[int, str]) -> None:
    bricks = ["elsewhere:/b", *(brick(node) + ending for node, ending in endings.items()), "other.host:/b"]
    assert lists.parse_ranges(lists.format_ranges(frozenset(endings))) == set(endings)
    assert lists.parse_bricks(lists.format_bricks(bricks)) == set(bricks)
    rows = [(index // 2 + 1, one, index % 3 == 0) for index, one in enumerate(bricks)]
    assert list(map(parse_brick, lists.brick_lines(lists.format_brick_lines(rows)))) == rows


@pytest.mark.parametrize("ranges", ["1-9999999999", "5-1", "1-", "1-9000,1-9000"])
def test_an_invalid_range_is_ignored_and_reported(ranges: str) -> None:
    notes, (wrong,) = parse.notes({"data": {"whole": f"gluster-[{ranges}].ns:/brick"}})
    assert not notes.in_sync
    assert wrong.endswith("no list of bricks")


def test_one_cycle_invites_few_nodes_and_the_volume_waits_for_all() -> None:
    world, nodes = World(), range(1, 41)
    world.add_nodes(*nodes)
    world.want(*nodes)
    assert len(world.decide().steps) == MOST_PROBES
    assert world.run() == "steady"
    assert [len(step.bricks) for step in world.done if isinstance(step, do.CreateVolume)] == [40]


def test_the_oldest_replaced_bricks_of_a_node_are_forgotten() -> None:
    world = formed(1, 2)
    for number in range(2, MOST_REPLACED + 5):
        lose_disk(world, 2)
        world.places[2] = f"/data/brick-{number}"
        world.run()
    assert world.notes.replaced == {f"{host(2)}:/data/brick-{n}" for n in range(4, MOST_REPLACED + 4)}
