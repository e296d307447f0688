"""What the stack declares for the witnesses."""

from functools import cache

import pytest

from tests.stack.examples import template
from tests.stack.recording import CONTROLLER, DISK, MAP, arguments, record


def test_a_witness_needs_no_port_and_no_node_of_its_own(four):
    copy, witness = (template(four, node) for node in (1, 1001))
    assert "hostNetwork" not in witness["spec"]
    assert not any("hostPort" in port for one in witness["spec"]["containers"] for port in one["ports"])
    apart = copy["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    for term in apart:
        assert not term["labelSelector"]["matchLabels"].items() <= witness["metadata"]["labels"].items()


def test_a_witness_is_in_the_zone_that_its_pair_leaves_out():
    recording = record(node_count=6, zones=[f"us-central1-{letter}" for letter in "abc"])
    zones = {int(disk.object["name"].split("-")[-2]): disk.object["zone"] for disk in recording.of(DISK)}
    for nodes in ((1, 2, 1001), (3, 4, 1002), (5, 6, 1003)):
        assert len({zones[node] for node in nodes}) == 3


@pytest.mark.parametrize(
    ("disk", "asked", "size"), [(1000, 0, 125), (1000, 300, 300), (1000, 20, 125), (20, 0, 10), (2, 0, 2)]
)
def test_its_disk_follows_the_others_unless_more_is_asked(disk, asked, size):
    args = arguments(disk_size_gb=disk, witness_size_gb=asked)
    assert [args.size_gb(node) for node in args.members()] == [disk, disk, size]


def test_three_copies_and_spares_get_none():
    assert arguments(node_count=3, replication=3).witnesses() == ()
    assert [node.number for node in arguments(node_count=2, spare_count=2).witnesses()] == [1001]


def test_a_destroy_deletes_all_members_before_any_controller():
    """Pulumi deletes the resources with the longest chains of dependencies first."""
    recording = record(node_count=4, spare_count=1, snapshot_hours=6)

    @cache
    def level(urn):
        return 1 + max(map(level, recording.requests[urn].raw.dependencies), default=0)

    members = [request for request in recording.of(MAP) if "-member-" in request.name]
    assert min(level(one.urn) for one in members) > max(level(one.urn) for one in recording.of(CONTROLLER))
