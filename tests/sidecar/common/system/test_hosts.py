"""The pool's names in a hosts file that others read while it is written."""

from __future__ import annotations

from dataclasses import replace

from gluster_sidecar.common.system import hosts
from gluster_sidecar.storage_node import report

from tests.sidecar.world import World, host

OTHERS = "127.0.0.1 localhost\n# kept\n"


def entries(text: str) -> set[tuple[str, ...]]:
    return {tuple(line.split()) for line in text.splitlines() if not line.startswith("#")}


def test_the_hosts_file_is_changed_in_our_block_only() -> None:
    once = hosts.merged(OTHERS, {host(2): "10.0.0.2", host(1): "10.0.0.20"})
    assert once.endswith(OTHERS)
    assert ("10.0.0.20", host(1)) in entries(once)
    assert hosts.merged(once, {host(2): "10.0.0.2", host(1): "10.0.0.20"}) == once
    moved = hosts.merged(once, {host(1): "10.0.0.3"})
    assert entries(moved) == {("10.0.0.3", host(1)), ("239.0.0.2", host(2)), ("127.0.0.1", "localhost")}


def test_a_name_without_an_address_gets_a_placeholder_until_it_has_one() -> None:
    pending = hosts.merged("", {host(1): None, host(2): None})
    assert entries(pending) == {("239.0.0.1", host(1)), ("239.0.0.2", host(2))}
    assert ("10.0.0.2", host(2)) in entries(hosts.merged(pending, {host(2): "10.0.0.2"}))


def test_a_storage_node_lists_the_members_that_have_no_pod_or_a_pending_one() -> None:
    world = World()
    world.add_nodes(1, 2, 3, 4)
    world.want(1, 2, 3, 4)
    cluster = world.cluster(1)
    first, second, third, _ = sorted(cluster.pods, key=lambda pod: pod.node)
    pods = (
        first,
        replace(second, address=None),
        replace(third, terminating=True),
        replace(third, address=None),
    )
    assert report.host_addresses(replace(cluster, pods=pods)) == {
        host(1): first.address,
        host(2): None,
        host(3): third.address,
        host(4): None,
    }


def test_a_missing_end_mark_costs_no_other_line() -> None:
    known = {host(1): "10.0.0.1"}
    whole = hosts.merged(OTHERS, known)
    cut = "".join(line for line in whole.splitlines(keepends=True) if "gluster-sidecar: end" not in line)
    assert hosts.merged(cut, known) == whole


def test_a_concurrent_reader_misses_no_name() -> None:
    old = hosts.merged(OTHERS, {host(n): f"10.0.{n // 256}.{n % 256}" for n in range(1, 901)})
    new = hosts.merged(old, {host(n): f"10.0.{n // 256}.{n % 256}" for n in range(50, 1001)})
    for read in range(0, len(old), hosts.PAGE):
        assert entries(old) & entries(new) <= entries(old[:read] + new[read:]) <= entries(old) | entries(new)
