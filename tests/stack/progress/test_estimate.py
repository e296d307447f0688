"""What a preview reports about the data that a growth or shrink moves."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest
from gluster_sidecar import contract
from gluster_sidecar.contract import KIND_LABEL, Kind, MemberKey, PlanKey, StatusKey
from gluster_sidecar.contract.homes import BYTES_KEY
from gluster_sidecar.contract.witnesses import witness_of

from gluster_stack.config.cautions import SHARED_NAMESPACE
from gluster_stack.progress.estimate import Cost, cost, reported
from tests.stack.kubelet import Object
from tests.stack.recording import arguments, record_main, settings

GIB = 1 << 30


def item(kind: Kind, data: dict[Any, str]) -> Object:
    return {
        "metadata": {"labels": {KIND_LABEL: str(kind)}},
        "data": {str(key): value for key, value in data.items()},
    }


def maps(*sets, used=30, free=70, spares=(), witnessed=True):
    """Returns the ConfigMaps of a cluster with these pairs. `used` and `free` are GiB per disk."""
    holders = [node for one in sets for node in one]
    witnesses = [witness_of(one[0]) for one in sets if witnessed]
    small = {MemberKey.USED: "0", MemberKey.FREE: str(GIB)}
    bricks = [
        contract.format_brick(number, f"{contract.host_name(node, 'storage')}:/data/brick", True)
        for number, one in enumerate(sets, start=1)
        for node in (*one, *witnesses[number - 1 : number])
    ]
    disk = {MemberKey.USED: str(used * GIB), MemberKey.FREE: str(free * GIB)}
    return [
        item(Kind.STATUS, {StatusKey.BRICKS: "\n".join(bricks)}),
        item(Kind.PLAN, {PlanKey.NODES: contract.format_nodes(holders)}),
        item(Kind.SETTLED, {}),
        *(item(Kind.MEMBER, {MemberKey.NODE: str(node), **small}) for node in witnesses),
        *(item(Kind.MEMBER, {MemberKey.NODE: str(node), **disk}) for node in [*holders, *spares]),
    ]


def of(found: Sequence[Object], count: int, **values: Any) -> Cost | None:
    return cost(reported(found), arguments(node_count=count, disk_size_gb=100, **values))


SHRINK = (
    "30 GiB will move off storage nodes 5, 6: about 10 minutes at 50 MB/s. The other storage nodes have"
    " room for 136 GiB. `up` waits for the move."
)


def test_a_shrink_reports_size_duration_and_free_space() -> None:
    assert of(maps((1, 2), (3, 4), (5, 6)), 4) == Cost(SHRINK)


@pytest.mark.parametrize(("used", "ending"), [(30, "where they are."), (85, "which get spread.")])
def test_a_growth_moves_only_what_has_no_home(used: int, ending: str) -> None:
    homes = item(Kind.HOMES, {BYTES_KEY: str((used - 10) * GIB)})
    found = of([*maps((1, 2), used=used, free=100 - used), homes], 4)
    assert found
    assert found.text.startswith(f"About 5 GiB of {used} GiB will move")
    assert f"{ending} The new disks add" in found.text


def test_a_shrink_without_room_warns_with_a_remedy() -> None:
    found = of(maps((1, 2), (3, 4), used=60, free=40), 2)
    assert found
    assert found.is_warning
    assert found.text.startswith(
        "There is no room for the data of storage nodes 3, 4: 60.0 GiB are on their disks, and the others"
        " have room for 38.0 GiB. `up` would wait for room and delete nothing. Keep nodeCount,"
    )


def test_a_growth_reports_the_share_that_moves() -> None:
    assert of(maps((1, 2), (3, 4)), 6) == Cost(
        "About 20 GiB of 60 GiB will move to new storage nodes 5, 6: about 7 minutes at 50 MB/s. The"
        " new disks add 100 GiB of room. `up` does not wait for the move. It also adds 1 witness with a disk"
        " of 13 GB."
    )


@pytest.mark.parametrize(("count", "values"), [(2, {}), (6, {}), (6, {"replication": 3})])
def test_a_cost_says_that_it_counts_the_kubelets_files_on_a_shared_disk(count, values):
    found = maps((1, 2), (3, 4))
    found[-1]["data"][MemberKey.SHARED_DISK] = "false"
    alone = of(found, count, **values).text
    found[-1]["data"][MemberKey.SHARED_DISK] = "true"
    assert of(found, count, **values).text == (
        f"{alone} A disk is shared with the kubelet, whose files count too, so far less may be copied."
    )


def test_a_spare_that_took_the_place_of_a_node_leaves_with_its_set() -> None:
    found = of(maps((1, 2), (3, 5), spares=(4,)), 2)
    assert found
    assert found.text.startswith("30 GiB will move off storage nodes 3, 5:")


def test_no_cost_is_shown_if_nothing_changes():
    assert of(maps((1, 2), (3, 4)), 4) is None
    assert of([], 3, replication=3) is None


def test_a_new_cluster_and_an_upgrade_show_the_witnesses_disks():
    disks = "For a quorum of each pair of copies, `up` adds 2 witnesses with a disk of 13 GB each."
    assert of([], 4) == Cost(disks)
    old = maps((1, 2), (3, 4), witnessed=False)
    for member in old[-4:]:
        member["data"][MemberKey.INODES_USED] = "265536"
    assert of(old, 4).text.startswith(f"{disks} `up` waits until the names and attributes of about 400,000")


def test_an_upgrade_names_a_split_brain_first():
    old = maps((1, 2), witnessed=False)
    old[0]["data"][StatusKey.SPLIT_BRAIN] = "1"
    old[-1]["data"][MemberKey.UNHEALED] = "/shop/orders"
    found = of(old, 2)
    assert found.is_warning
    assert "1 entry is in split-brain (not healed: '/shop/orders')" in found.text
    assert "kubectl gluster split-brain" in found.text


def test_what_the_sidecars_do_not_report_is_not_known() -> None:
    two = maps((1, 2), (3, 4))
    two[-1]["data"][MemberKey.USED] = ""
    for count in (2, 6):
        found = of(two, count)
        assert found
        assert "is not known: a storage node has yet to report how full its disk is" in found.text
    two[0]["data"][StatusKey.BRICKS] = ""  # as while the leader's glusterd does not answer
    found = of(two, 2)
    assert found
    assert "is not known: the sidecars do not report the volume's bricks" in found.text
    assert of(two, 4) is None


def said(http_api, answer, *, preview: bool = True) -> list[str]:
    """Returns the program's messages, without the warnings about default settings. Warnings get a prefix."""
    http_api.routes["/pods|/replicationcontrollers"] = {"items": []}
    http_api.routes["kube-system"] = {"items": [{"metadata": {"uid": "one"}}]}
    http_api.routes[r"/configmaps\?labelSelector"] = answer
    found = record_main(settings(nodeCount=4, replication=2, checkCluster=False), preview=preview)
    assert not found.refusal
    marked = [f"warning: {text}" for text in found.warnings if text != SHARED_NAMESPACE]
    return [*found.news, *marked]


def test_the_cost_is_shown_in_preview_but_not_in_up(http_api) -> None:
    answer = {"items": maps((1, 2), (3, 4), (5, 6))}
    assert said(http_api, answer) == [SHRINK]
    assert said(http_api, answer, preview=False) == []
    (warning,) = said(http_api, {"items": maps((1, 2), (3, 4), (5, 6), used=90, free=10)})
    assert warning.startswith("warning: There is no room")


@pytest.mark.parametrize("answer", [(503, ""), {}, {"items": [{"metadata": None}]}])
def test_a_preview_without_cluster_access_reports_it_and_continues(http_api, answer) -> None:
    (news,) = said(http_api, answer)
    assert news.startswith(
        "How much data a change of nodeCount moves, and whether there is room, is not known: "
    )


@pytest.mark.parametrize(("count", "time", "files"), [(6, "3 hours", "800,000"), (2, "5 hours", "1,200,000")])
def test_small_files_take_their_time(count: int, time: str, files: str) -> None:
    found = maps((1, 2), (3, 4), used=1)
    for member in found[-4:]:
        member["data"][str(MemberKey.INODES_USED)] = "1265536"
    estimate = of(found, count)
    assert estimate
    assert f"about {time} at 50 MB/s and, for about {files} files, 70 a second." in estimate.text


def test_a_raise_reports_what_is_copied():
    text = of(maps((1, 2), (3, 4)), 6, replication=3, zones=["us-central1-a", "us-central1-b"]).text
    assert text.startswith("Each set gets a third copy: 60 GiB in")
    assert "With two zones" in text
