"""What the nodes share: membership, the clients' entry, providers, refusals."""

from __future__ import annotations

import json
import re
from typing import Any

import pulumi
import pytest
from gluster_sidecar import contract

from gluster_stack import GlusterCluster, GlusterClusterArgs
from gluster_stack.layout import app_label_paths
from tests.stack.examples import NODES, app_labels, template
from tests.stack.recording import (
    BINDING,
    CLAIM,
    CONTROLLER,
    DEPLOYMENT,
    DISK,
    LEASE,
    MAP,
    NAMESPACE,
    PROVIDER,
    QUOTA,
    SERVICE,
    SLICE,
    VOLUME,
    Recording,
    arguments,
    record,
    run,
)

# --- membership


def test_a_member_has_a_name_and_a_finalizer_but_no_wait_condition(four: Recording) -> None:
    for n in NODES:
        request = four.one(MAP, f"gluster-member-{n}")
        metadata = request.object["metadata"]
        assert request.object["data"] == {"node": str(n)}
        assert metadata["finalizers"] == [contract.DRAIN_FINALIZER]
        assert "pulumi.com/waitFor" not in metadata["annotations"], "the plan comes after it, and names it"
        assert metadata["labels"] == {
            **app_labels("glusterfs-cluster"),
            contract.KIND_LABEL: "member",
            contract.CLUSTER_LABEL: "glusterfs-cluster",
            contract.NODE_LABEL: str(n),
        }
        assert request.raw.customTimeouts.delete == "6h"


def test_the_plan_names_all_nodes_and_waits_until_they_serve(four: Recording) -> None:
    plan = four.one(MAP, "gluster-plan").object
    assert plan["data"] == {
        "nodes": "1,2,3,4",
        "spares": "",
        "witnesses": "1001,1002",
        "template": template(four, 1)["metadata"]["annotations"][contract.TEMPLATE_ANNOTATION],
        "options": "{}",
        "graceSeconds": "1800",
        "encryption": "tls",
    }
    assert {*plan["data"], "holdOpVersion", "thirdCopy", "zones"} == {str(key) for key in contract.DECLARED}
    assert plan["metadata"]["annotations"] == {"pulumi.com/patchForce": "true"}, (
        "an update that waits may be forgotten"
    )
    assert plan["metadata"]["labels"][contract.KIND_LABEL] == "plan"
    mark = contract.settled_mark(plan["data"])
    settled = four.one(MAP, "gluster-settled")
    assert settled.object["data"] == {"plan": mark}
    assert settled.object["metadata"]["annotations"] == {
        "pulumi.com/waitFor": f"jsonpath={{.data.settled}}={mark}",
        "pulumi.com/patchForce": "true",
    }
    assert settled.object["metadata"]["labels"][contract.KIND_LABEL] == "settled"
    assert four.one(MAP, "gluster-plan").urn in settled.depends_on


def test_a_spare_is_marked_as_a_spare(odd: Recording) -> None:
    spare, last = odd.one(MAP, "gluster-member-4").object, odd.one(MAP, "gluster-member-3").object
    assert spare["data"] == {"node": "4"}
    roles = [member["metadata"]["annotations"][contract.SPARE_ANNOTATION] for member in (spare, last)]
    assert roles == ["true", "false"]
    assert last["data"] == {"node": "3"}
    assert spare["metadata"]["finalizers"] == [contract.DRAIN_FINALIZER]
    plan = odd.one(MAP, "gluster-plan").object["data"]
    assert (plan["nodes"], plan["spares"], plan["graceSeconds"]) == ("1,2,3", "4", "600")
    assert json.loads(plan["options"])["network.ping-timeout"] == "7"
    assert json.loads(plan["options"])["performance.nl-cache"] == "off"


def test_critical_pods_have_the_quota_that_gke_asks_for(four: Recording, odd: Recording) -> None:
    (quota,) = four.of(QUOTA)
    (scope,) = quota.object["spec"]["scopeSelector"]["matchExpressions"]
    assert scope["values"] == [template(four, 1)["spec"]["priorityClassName"]] == ["system-node-critical"]
    assert quota.urn in four.before(four.one(CONTROLLER, "gluster-1").urn)
    assert not odd.of(QUOTA), "it names a class of its own"


def test_the_status_is_left_to_the_sidecars(four: Recording) -> None:
    status = four.one(MAP, "gluster-status").object
    assert "data" not in status
    assert status["metadata"]["labels"][contract.KIND_LABEL] == "status"


def test_the_deletion_order_is_plan_member_controller_claim_disk(four: Recording) -> None:
    plan = four.one(MAP, "gluster-plan").urn
    for n in NODES:
        member = four.one(MAP, f"gluster-member-{n}").urn
        controller = four.one(CONTROLLER, f"gluster-{n}").urn
        claim = four.one(CLAIM, f"gluster-{n}").urn
        volume = four.one(VOLUME, f"gluster-{n}").urn
        disk = four.one(DISK, f"gluster-{n}-disk").urn
        service = four.one(SERVICE, f"gluster-{n}").urn
        assert member in four.before(plan)
        assert controller in four.before(member)
        assert {claim, service} <= four.before(controller)
        assert volume in four.before(claim)
        assert disk in four.before(volume)


def test_access_status_and_lease_outlive_every_sidecar(four: Recording) -> None:
    binding = four.one(BINDING, "gluster-sidecar").urn
    shared = {four.one(MAP, "gluster-status").urn, binding, four.one(LEASE, "gluster-actor").urn}
    for n in NODES:
        assert shared <= four.before(four.one(CONTROLLER, f"gluster-{n}").urn)
        assert shared <= four.before(four.one(MAP, f"gluster-member-{n}").urn)


def test_no_node_waits_for_another(four: Recording) -> None:
    """Only a witness does, for the place of its pair. Nothing but the plan waits for a member to join."""

    def before(kind, name):
        return [urn.rsplit("::", 1)[-1] for urn in four.before(four.one(kind, name).urn)]

    for n in NODES:
        for name in before(CONTROLLER, f"gluster-{n}"):
            assert not [m for m in NODES if m != n and re.fullmatch(rf"gluster-{m}(-disk)?", name)]
        assert not [name for name in before(MAP, f"gluster-member-{n}") if "member" in name]


# --- access


def test_what_sidecars_write_is_not_seen_as_drift(odd: Recording) -> None:
    (endpoints,), lease = odd.of(SLICE), odd.one(LEASE, "gluster-actor")
    assert list(endpoints.raw.ignoreChanges) == ["endpoints", *app_label_paths()]
    assert list(lease.raw.ignoreChanges) == ["spec"]
    assert "labels" not in lease.object["metadata"], "a sidecar replaces it whole and would drop them"
    assert lease.object["metadata"]["name"] == contract.LEASE_NAME


# --- clients


def test_only_the_sidecars_fill_the_client_endpoints(odd: Recording) -> None:
    service = odd.manifest(SERVICE, "files")["spec"]
    assert "selector" not in service
    (endpoints,) = odd.of(SLICE)
    assert endpoints.object["metadata"]["name"] == contract.endpoint_slice_name("files")
    assert endpoints.object["metadata"]["labels"]["kubernetes.io/service-name"] == "files"
    assert endpoints.object["addressType"] == "IPv4"
    assert endpoints.object["endpoints"] == []
    ports = [(p["name"], p["port"]) for p in endpoints.object["ports"]]
    assert ports == [(p["name"], p["port"]) for p in service["ports"]] == [("glusterfs", 2222)]


def test_the_sample_app_comes_last_and_is_an_ordinary_deployment(odd: Recording) -> None:
    app = odd.one(DEPLOYMENT, "gluster-sample-app")
    assert {odd.one(MAP, "gluster-settled").urn, odd.one(CLAIM, "gluster").urn} <= app.depends_on
    assert {r.urn for r in odd.of(SLICE)} <= app.depends_on
    template = app.object["spec"]["template"]
    assert app.object["spec"]["selector"]["matchLabels"].items() < template["metadata"]["labels"].items()
    (only,) = template["spec"]["containers"]
    assert only["name"] == "app"
    assert "env" not in only
    assert "privileged" not in only["securityContext"]
    assert only["securityContext"]["readOnlyRootFilesystem"]
    assert only["volumeMounts"][:1] == [
        {"name": "files", "mountPath": "/mnt/glusterfs", "mountPropagation": "HostToContainer"}
    ]
    volume, _ = template["spec"]["volumes"]
    assert volume["persistentVolumeClaim"] == {"claimName": "files"}
    for probe in ("readinessProbe", "livenessProbe"):
        assert only[probe]["exec"]["command"][-1] == "--check"


def test_the_sample_app_is_left_out_unless_it_is_asked_for(four: Recording) -> None:
    assert [r.name for r in four.of(DEPLOYMENT)] == ["gluster-controller"]


# --- providers, warnings, refusals


def test_one_provider_serves_every_kubernetes_object(four: Recording) -> None:
    (provider,) = four.of(PROVIDER)
    assert provider.object["enableConfigMapMutable"] == "true"
    assert provider.object["clusterIdentifier"] == "gluster-stack/dev"
    for request in four.requests.values():
        if request.type.startswith("kubernetes:"):
            assert request.raw.provider.startswith(provider.urn), request.urn


def test_the_component_creates_a_suitable_default_provider() -> None:
    recording = run(lambda: GlusterCluster("gluster", arguments()))
    (provider,) = recording.of(PROVIDER)
    assert provider.object["enableConfigMapMutable"] == "true"
    assert all(
        r.raw.provider.startswith(provider.urn)
        for r in recording.requests.values()
        if r.type.startswith("kubernetes:")
    )


def test_two_copies_cause_a_warning_only_with_two_zones() -> None:
    zones = [f"us-central1-{letter}" for letter in "abc"]
    assert record(node_count=4, namespace="storage", zones=zones).warnings == ()
    (warning,) = record(node_count=4, namespace="storage", zones=zones[:2]).warnings
    assert "the witnesses share us-central1-a" in warning


@pytest.mark.parametrize(
    ("values", "line"),
    [
        ({"node_count": 3}, "node_count=3: must be a multiple of replication (2)"),
        ({"node_count": "4"}, 'node_count="4": must be a whole number'),
        ({"node_count": True}, "node_count=true: must be a whole number"),
        ({"zone": None}, "zone=null: must be a text"),
        ({"replication": 1, "disk_size_gb": 1}, "replication=1: must be a whole number from 2 to 16"),
    ],
)
def test_invalid_component_arguments_are_refused_before_anything_is_declared(
    values: dict[str, Any], line: str
) -> None:
    recording = run(lambda: GlusterCluster("gluster", arguments(**values)))
    lines = recording.refusal.splitlines()[1:]
    assert len(lines) == len(values)
    assert lines[0].startswith(line)
    assert not recording.requests


def test_a_namespace_of_its_own_takes_privileged_pods_and_goes_last() -> None:
    assert not record(namespace="gluster").of(NAMESPACE), "one that is named is the user's"
    found = record()
    namespace = found.one(NAMESPACE, "gluster-namespace")
    assert namespace.object["metadata"]["name"] == "gluster"
    assert namespace.object["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] == "privileged"
    assert namespace.raw.protect
    assert set(namespace.raw.ignoreChanges) == {"metadata.name"}, "all in it would be replaced with it"
    for request in found.requests.values():
        if "metadata" in request.object and request is not namespace:
            assert namespace.urn in found.before(request.urn), request.urn


def test_arguments_are_immutable() -> None:
    with pytest.raises(AttributeError):
        arguments().node_count = 4  # type: ignore[misc]
    assert GlusterClusterArgs(project="p", zone="z").node_selector == {}


def test_a_program_can_have_two_instances_of_the_component() -> None:
    def program() -> None:
        for name in ("one", "two"):
            GlusterCluster(name, arguments(namespace=name), pulumi.ResourceOptions())

    recording = run(program)
    assert not recording.refusal
    names = [
        (r.type, r.object["metadata"].get("namespace"), r.object["metadata"]["name"])
        for r in recording.requests.values()
        if "metadata" in r.object
    ]
    assert len(set(names)) == len(names)
