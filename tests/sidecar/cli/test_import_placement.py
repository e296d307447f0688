"""On which machine the Jobs of an import run."""

from types import SimpleNamespace

import pytest
from gluster_sidecar.cli.commands.imports.placement import node_name_for
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import driver_name
from gluster_sidecar.contract.objects import MULTI_ATTACH_ANNOTATION

from tests.e2e.claims.teams import claim, pod

ONCE, MANY = "ReadWriteOnce", "ReadWriteMany"
DRIVERS = {
    "foreign": {"driver": "other"},
    "lenient": {"driver": driver_name("gluster"), "volumeAttributes": {MULTI_ATTACH_ANNOTATION: "true"}},
    "exclusive": {"driver": driver_name("gluster")},
}


def app(number, name, phase):
    metadata = {"name": f"app{number}", "creationTimestamp": "2026-01-01T00:00:00Z"}
    return {**pod("", name, machine=number), "metadata": metadata, "status": {"phase": phase}}


def machine(phase="Running", **modes):
    """The first claim is in use on kn1, the second on kn2."""

    def get(path, query):
        if path.endswith("/pods"):
            return {"items": [app(n, name, phase) for n, name in enumerate(modes, 1)]}
        name = query["fieldSelector"].partition("=")[2]
        return {"items": [{"metadata": {}, "spec": {"csi": DRIVERS[name], "accessModes": [modes[name]]}}]}

    claims = [claim(name, mode=mode, volumeName=name) for name, mode in modes.items()]
    return node_name_for(SimpleNamespace(namespace="gluster", get=get), "team", claims)


def test_the_claim_that_allows_one_machine_decides():
    assert machine(foreign=MANY, exclusive=MANY) == ""
    assert machine(foreign=MANY, exclusive=ONCE) == machine(lenient=ONCE, exclusive=ONCE) == "kn2"
    assert machine(foreign=ONCE, lenient=ONCE) == "kn1"


def test_a_pod_counts_from_its_scheduling_to_its_end():
    assert [machine(phase, exclusive=ONCE) for phase in ("Pending", "Failed")] == ["kn1", ""]


def test_claims_that_no_pod_can_mount_together_are_refused():
    with pytest.raises(Unavailable, match=r"pod app1 .* on kn1, and pod app2 .* on kn2"):
        machine(foreign=ONCE, exclusive=ONCE)
    with pytest.raises(Unavailable, match="stop pod app2 first"):
        machine(foreign=MANY, exclusive="ReadWriteOncePod")
