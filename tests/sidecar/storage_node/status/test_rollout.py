"""`status` during an upgrade: under a leader of the first release, and when the roll cannot go on."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from gluster_sidecar.contract import (
    PLAN_NAME,
    SETTLED_NAME,
    STATUS_NAME,
    TEMPLATE_ANNOTATION,
    first_release,
    member_name,
    settled_mark,
)
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.storage_node.controller.publish.writer import Writer
from gluster_sidecar.storage_node.status.objects import Objects
from gluster_sidecar.storage_node.status.overview import status
from gluster_sidecar.storage_node.status.view import Level

from tests.sidecar.common.kube.fakes import OlderStack
from tests.sidecar.objects import stamp
from tests.sidecar.storage_node.planner.worlds import formed
from tests.sidecar.storage_node.status.states import catching_up, healthy

WAITS = "to make the pod of node 3 anew: node 4 is not ready"
UNREPORTED = "no other copy has reported yet"


def data(objects: Objects, name: str) -> dict[str, str]:
    found: dict[str, str] = next(item["data"] for item in objects.maps if item["metadata"]["name"] == name)
    return found


def under_the_first_leader(objects: Objects, why: str, *, arbiter: bool = False) -> Objects:
    """Rewrites the leader's reports to what 860b32d writes."""
    plan, said = data(objects, PLAN_NAME), data(objects, STATUS_NAME)
    plan |= {"settled": why or settled_mark(plan), "why": why}
    said["volume"] = "data: started, 2 sets of 2"
    del said["shape"], data(objects, SETTLED_NAME)["settled"]
    for pod in objects.pods:
        variable = {"name": "GLUSTER_SIDECAR_ARBITER", "value": str(arbiter).lower()}
        pod["spec"]["containers"] = [{"env": [variable]}]
    return objects


def rolling(objects: Objects, *, minutes: int, waiting: str = "") -> Objects:
    """Node 4 is the only one with a new pod, which has not been ready for so long."""
    data(objects, PLAN_NAME)["template"] = "new"
    data(objects, member_name(4))["why"] = UNREPORTED
    pod, since = objects.pods[3], stamp(objects.at - timedelta(minutes=minutes))
    pod["metadata"]["annotations"] = {TEMPLATE_ANNOTATION: "new"}
    pod["status"]["conditions"] = [{"type": "Ready", "status": "False", "lastTransitionTime": since}]
    if waiting:
        pod["status"]["containerStatuses"][0]["state"] = {"waiting": {"reason": waiting}}
    return objects


@pytest.mark.parametrize("arbiter", [False, True])
def test_a_cluster_of_the_first_release_is_shown(arbiter: bool) -> None:
    old = under_the_first_leader(healthy(), "", arbiter=arbiter)
    view = status(replace(old, maps=tuple(m for m in old.maps if m["metadata"]["name"] != SETTLED_NAME)))
    assert (view.level, view.unknown, len(view.sets)) == (Level.HEALTHY, (), 2)
    assert view.volume
    assert view.volume.arbiter is arbiter


def test_it_shows_what_the_old_leader_waits_for() -> None:
    view = status(under_the_first_leader(healthy(), WAITS))
    assert (view.level, view.waits) == (Level.WORKING, WAITS)


def test_the_old_image_under_the_new_program_needs_an_operator() -> None:
    view = status(under_the_first_leader(healthy(), ""))
    assert (view.level, view.advice) == (Level.OPERATOR, (first_release.OLD_IMAGE,))


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        ({"minutes": 6}, UNREPORTED),
        (
            {"minutes": 0, "waiting": "ImagePullBackOff"},
            "its container glusterd is waiting: ImagePullBackOff",
        ),
        ({"minutes": 6, "waiting": "ContainerCreating"}, "ContainerCreating"),
    ],
)
def test_a_roll_that_cannot_go_on_needs_an_operator(state: dict[str, Any], reason: str) -> None:
    view = status(rolling(healthy(), **state))
    assert view.level is Level.OPERATOR
    assert "is waiting for storage node 4" in view.advice[0]
    assert reason in view.advice[0]
    assert "run `pulumi up`" in view.advice[0]


def test_a_pod_that_starts_or_heals_needs_nobody() -> None:
    assert status(rolling(healthy(), minutes=2, waiting="ContainerCreating")).level is Level.DEGRADED
    healing = rolling(catching_up(), minutes=60)
    assert status(healing).level is Level.DEGRADED
    del data(healing, member_name(3))["blames"]  # the first release reports only a count
    assert status(healing).level is Level.DEGRADED


def test_a_later_leader_removes_the_old_leaders_answer() -> None:
    world, api = formed(1, 2), OlderStack()
    for held, removed in (({"settled": WAITS, "why": WAITS}, [{"settled": None, "why": None}]), ({}, [])):
        api.written.clear()
        plan = {"metadata": {"name": PLAN_NAME, "resourceVersion": "1"}, "data": {"nodes": "1,2", **held}}
        Writer(Settings(), api).write_cluster(world.cluster(1), {PLAN_NAME: plan}, world.decide(), (), "")
        assert [body["data"] for body in api.written if "data" in body] == removed
