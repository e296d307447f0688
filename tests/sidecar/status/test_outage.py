"""Which PVCs the commands name when a replica set is down or would be lost."""

from dataclasses import replace

from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.status import what_if
from gluster_sidecar.status.backup import with_affected_claims
from gluster_sidecar.status.outage import with_stopped_claims
from gluster_sidecar.status.overview import status

from tests.sidecar.status import states

CLAIMS = [Claim("web", "first", "", home=1), Claim("web", "second", "", home=2), Claim("web", "static", "")]


def test_status_names_only_the_claims_with_files_on_the_set():
    view = status(states.outage())
    stopped, lost = with_stopped_claims(view, CLAIMS), with_affected_claims(replace(view, lost=True), CLAIMS)
    assert stopped.summary.endswith(
        "Unusable: PVC web/second. Partly usable, because spread: PVC web/static. 1 PVC lives on another"
        " replica set."
    )
    assert stopped.hit_claims == lost.hit_claims == ("web/second", "web/static")
    assert "web/first" not in lost.summary


def test_can_i_lose_names_them_too():
    world = states.cluster().world
    answer = what_if.may_lose(world.cluster(world.leader), frozenset({1, 2}), CLAIMS)
    assert answer.why[1:3] == ("All files are there: PVC web/first.", "Some files are there: PVC web/static.")
