"""What lets a pod mount the volume: the driver on every machine, the claim, claims of other programs."""

from __future__ import annotations

from functools import cache
from typing import Any

import pulumi
import pytest
from gluster_sidecar import contract

from gluster_stack import (
    ClusterReference,
    GlusterClaim,
    GlusterClaimArgs,
    GlusterCluster,
    kubernetes_provider,
)
from gluster_stack.resources.csi_driver import FILTER, HOLDER, PLUGIN, RULES
from tests.stack.examples import ODD, app_labels, template
from tests.stack.recording import (
    BINDING,
    CLAIM,
    DAEMON_SET,
    DEPLOYMENT,
    DRIVER,
    MAP,
    ROLE,
    VOLUME,
    Recording,
    Request,
    arguments,
    record,
    run,
)


def pod_of(request: Request) -> dict[str, Any]:
    spec: dict[str, Any] = request.object["spec"]["template"]["spec"]
    return spec


def test_the_driver_belongs_to_this_cluster_and_needs_no_attach(odd: Recording) -> None:
    (driver,) = odd.of(DRIVER)
    assert driver.object["metadata"]["name"] == contract.driver_name("storage")
    assert driver.object["spec"]["attachRequired"] is False
    assert driver.object["spec"]["fsGroupPolicy"] == "None"  # nothing walks through all files


def test_no_holder_is_deleted_before_its_successor_has_the_mounts(odd: Recording) -> None:
    holder = odd.one(DAEMON_SET, HOLDER)
    assert holder.object["spec"]["updateStrategy"]["rollingUpdate"] == {
        "maxSurge": "100%",
        "maxUnavailable": 0,
    }
    assert holder.object["metadata"]["annotations"] == {"pulumi.com/skipAwait": "true"}
    (container,) = pod_of(holder)["containers"]
    assert contract.CLIENT_READY in container["startupProbe"]["exec"]["command"]
    assert "livenessProbe" not in container
    assert "limits" not in container["resources"]
    assert pod_of(holder)["hostNetwork"] is True
    assert pod_of(holder)["hostPID"] is True, "or the groups of the pods' users count for nothing"
    assert pod_of(holder)["dnsPolicy"] == "ClusterFirstWithHostNet"
    assert {"name": "timeout", "value": "1"} in pod_of(holder)["dnsConfig"]["options"]
    assert container["volumeMounts"][0]["mountPropagation"] == "Bidirectional"


def test_a_clients_key_is_in_memory(odd: Recording) -> None:
    """This holds without encryption too, because the holder's pod is not replaced when that is enabled."""
    (container,) = pod_of(holder := odd.one(DAEMON_SET, HOLDER))["containers"]
    mount = next(m for m in container["volumeMounts"] if m["mountPath"] == contract.ENCRYPTION_FOLDER)
    volume = next(v for v in pod_of(holder)["volumes"] if v["name"] == mount["name"])
    assert volume["emptyDir"] == {"medium": "Memory"}


def test_the_plugin_rolls_and_can_mount_nothing(odd: Recording) -> None:
    plugin = odd.one(DAEMON_SET, PLUGIN)
    assert plugin.object["spec"]["updateStrategy"]["type"] == "RollingUpdate"
    (container,) = pod_of(plugin)["containers"]
    assert container["securityContext"] == {
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "readOnlyRootFilesystem": True,
        "seLinuxOptions": {"type": "spc_t"},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    assert pod_of(plugin)["serviceAccountName"] == "gluster-csi", "the holder's account can read keys"
    assert not [m for m in container["volumeMounts"] if "mountPropagation" in m]


def test_holder_and_plugin_tolerate_all_taints(odd: Recording) -> None:
    for request in odd.of(DAEMON_SET):
        assert pod_of(request)["tolerations"] == [{"operator": "Exists"}]
        assert pod_of(request)["nodeSelector"] == {"clients": "yes"}
        affinity = pod_of(request)["affinity"]["nodeAffinity"]
        (term,) = affinity["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
        wanted = {e["key"]: e["values"] for e in term["matchExpressions"] if e["operator"] == "In"}
        assert wanted == {"kubernetes.io/os": ["linux"], "kubernetes.io/arch": ["amd64"]}
        unwanted = {e["key"]: e["values"] for e in term["matchExpressions"] if e["operator"] == "NotIn"}
        assert unwanted == {"type": ["virtual-kubelet"], "eks.amazonaws.com/compute-type": ["fargate"]}


def test_what_connects_to_a_privileged_socket_has_the_selinux_type_for_it(odd: Recording) -> None:
    (plugin,) = pod_of(odd.one(DAEMON_SET, PLUGIN))["containers"]
    _, sidecar = template(odd, 1)["spec"]["containers"]
    for container in (plugin, sidecar):
        assert container["securityContext"]["seLinuxOptions"] == {"type": "spc_t"}


@pytest.mark.parametrize(
    ("values", "is_needed"),
    [({}, False), ({"encryption": "none"}, True), ({"encryption": "none", "access": "open"}, False)],
)
def test_the_filter_and_its_test_run_where_only_the_firewall_keeps_pods_out(values, is_needed) -> None:
    recording = record(**values)
    (plugin,) = pod_of(recording.one(DAEMON_SET, PLUGIN))["containers"]
    assert any(word.startswith("--knock-at=glusterfs-cluster.") for word in plugin["args"]) == is_needed
    assert (FILTER in [item.object["metadata"]["name"] for item in recording.of(DAEMON_SET)]) == is_needed


def test_machines_without_a_client_get_a_filter_too() -> None:
    labels = {"a": "1", "b": "2"}
    found = record(client_node_selector=labels, encryption="none")
    pod = pod_of(found.one(DAEMON_SET, FILTER))
    assert "nodeSelector" not in pod
    assert (
        pod["affinity"]["nodeAffinity"] == pod_of(found.one(DAEMON_SET, HOLDER))["affinity"]["nodeAffinity"]
    )
    assert pod["serviceAccountName"] != HOLDER, "that account may read the clients' key"


def test_holder_and_plugin_share_one_folder(odd: Recording) -> None:
    (holder,) = pod_of(odd.one(DAEMON_SET, HOLDER))["containers"]
    (plugin,) = pod_of(odd.one(DAEMON_SET, PLUGIN))["containers"]
    whole = holder["volumeMounts"][0]["mountPath"]
    assert whole == "/var/lib/k0s/kubelet"
    assert plugin["volumeMounts"][0]["mountPath"] == contract.driver_folder("storage", whole)
    registry = plugin["volumeMounts"][1]["mountPath"]
    assert contract.registration_socket("storage", whole).startswith(f"{registry}/")
    for request in odd.of(DAEMON_SET):  # seen at the same path inside and outside: targets are paths
        paths = {v["name"]: v["hostPath"]["path"] for v in pod_of(request)["volumes"] if "hostPath" in v}
        mounts = {m["name"]: m["mountPath"] for m in pod_of(request)["containers"][0]["volumeMounts"]}
        assert paths == {name: mounts[name] for name in paths}


def test_the_holders_role_writes_only_events(odd: Recording) -> None:
    role = odd.one(ROLE, "gluster-client")
    assert [
        (rule["apiGroups"][0], rule["resources"][0], tuple(rule["verbs"])) for rule in role.object["rules"]
    ] == list(RULES)
    assert {verb for _, kind, verbs in RULES for verb in verbs if kind != "events"} == {"list", "watch"}


def test_the_claim_is_bound_to_its_volume_and_kept_apart(odd: Recording) -> None:
    volume, claim = odd.one(VOLUME, "gluster").object["spec"], odd.one(CLAIM, "gluster").object
    assert claim["metadata"] == {
        "annotations": {"pulumi.com/waitFor": "jsonpath={.status.phase}=Bound"},
        "name": "files",
        "namespace": "storage",
        "labels": {contract.CLUSTER_LABEL: "files", **app_labels("files")},
    }
    assert claim["spec"]["volumeName"] == "storage-files"
    assert claim["spec"]["storageClassName"] == ""
    assert "storageClassName" not in volume
    assert claim["spec"]["accessModes"] == volume["accessModes"] == ["ReadWriteMany"]
    assert volume["persistentVolumeReclaimPolicy"] == "Retain"
    assert volume["claimRef"]["name"] == "files"
    assert volume["csi"]["driver"] == contract.driver_name("storage")
    assert volume["csi"]["volumeAttributes"] == {"volume": "shared"}


def test_the_driver_outlives_the_claim_and_the_claim_the_pod(odd: Recording) -> None:
    claim = odd.one(CLAIM, "gluster").urn
    assert odd.one(MAP, "gluster-plan").urn in odd.before(claim), "no teardown while pods use the claim"
    assert {r.urn for r in (*odd.of(DRIVER), *odd.of(DAEMON_SET))} <= odd.before(claim)
    assert claim in odd.before(odd.one(DEPLOYMENT, "gluster-sample-app").urn)


def claim(**values: Any) -> Recording:
    def program() -> None:
        provider = kubernetes_provider("kubernetes")
        words = {"claim": "team-a", "namespace": "apps", **values}
        GlusterClaim("a", GlusterClaimArgs(**words), pulumi.ResourceOptions(providers=[provider]))

    return run(program)


def test_another_namespace_can_claim_a_folder() -> None:
    recording = claim(directory="/team/a", make_directory=True, mount_options=["acl"])
    volume = recording.one(VOLUME, "a").object
    assert volume["metadata"]["name"] == "apps-team-a"
    assert volume["spec"]["mountOptions"] == ["acl"]
    assert volume["spec"]["csi"]["volumeHandle"] == "apps/team-a"
    assert volume["spec"]["csi"]["driver"] == contract.driver_name("gluster")
    assert volume["spec"]["csi"]["volumeAttributes"] == {
        "volume": "data",
        "directory": "/team/a",
        "makeDirectory": "true",
    }
    assert recording.one(CLAIM, "a").object["metadata"]["namespace"] == "apps"


def test_a_capacity_changes_the_volume_but_not_the_claim() -> None:
    large = claim(capacity="50Gi")
    assert large.one(VOLUME, "a").object["spec"]["capacity"] == {"storage": "50Gi"}
    assert large.one(CLAIM, "a").object == claim().one(CLAIM, "a").object
    assert "must be 1Gi or more" in str(claim(capacity="1G").refusal)


def test_events_may_be_created_where_the_claim_is() -> None:
    bound = claim().one(BINDING, "a-events").object
    assert bound["metadata"]["namespace"] == "apps"
    assert bound["roleRef"]["name"] == "gluster-gluster-events"
    accounts = {(subject["name"], subject["namespace"]) for subject in bound["subjects"]}
    assert accounts == {("gluster-sidecar", "gluster"), ("gluster-client", "gluster")}


def test_a_claim_is_for_the_cluster_with_the_defaults_unless_another_is_named() -> None:
    known = ClusterReference()
    for name in ("namespace", "cluster_name", "volume_name"):
        assert getattr(known, name) == getattr(arguments(), name)
    storage = ClusterReference(namespace="storage", cluster_name="files", volume_name="shared")
    volume = claim(cluster=storage).one(VOLUME, "a").object
    assert volume["spec"]["csi"]["driver"] == contract.driver_name("storage")
    assert volume["spec"]["csi"]["volumeAttributes"] == {"volume": "shared"}
    labels = {contract.CLUSTER_LABEL: "files", contract.STORAGE_LABEL: "storage"}
    assert volume["metadata"]["labels"] == labels | app_labels("files")


def test_a_claim_is_named_as_its_resource_unless_it_has_a_name() -> None:
    assert claim(claim="").one(CLAIM, "a").object["metadata"]["name"] == "a"


def test_a_claim_is_deleted_before_a_cluster_of_the_same_program() -> None:
    def program() -> None:
        cluster = GlusterCluster("gluster", arguments(**ODD), pulumi.ResourceOptions())
        GlusterClaim("a", GlusterClaimArgs(namespace="apps", cluster=cluster.reference))

    recording = run(program)
    own, other = recording.one(VOLUME, "gluster").object["spec"], recording.one(VOLUME, "a").object["spec"]
    assert {**own["csi"], "volumeHandle": "apps/a"} == other["csi"]
    needed = {recording.one(MAP, "gluster-settled").urn, *(r.urn for r in recording.of(DAEMON_SET))}
    for kind in (VOLUME, CLAIM):
        assert needed <= recording.one(kind, "a").depends_on


def test_names_of_a_claim_may_be_known_late() -> None:
    def program() -> None:
        late = pulumi.Output.from_input
        cluster = ClusterReference(
            namespace=late("gluster"), cluster_name=late("glusterfs-cluster"), volume_name=late("data")
        )
        args = GlusterClaimArgs(
            namespace=late("apps"), claim=late("team-a"), directory=late("a"), cluster=cluster
        )
        GlusterClaim("a", args, pulumi.ResourceOptions(providers=[kubernetes_provider("kubernetes")]))

    recording, plain = run(program), claim(directory="a")
    assert recording.requests.keys() == plain.requests.keys()
    for urn, request in plain.requests.items():
        assert recording.requests[urn].whole == request.whole


def test_a_claim_can_be_read_only() -> None:
    recording = claim(read_only=True)
    assert recording.one(VOLUME, "a").object["spec"]["csi"]["readOnly"] is True
    assert recording.one(CLAIM, "a").object["spec"]["accessModes"] == ["ReadOnlyMany"]


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"claim": "Team"}, "claim='Team' must be a DNS label"),
        ({"directory": "../x"}, "directory='../x' must be plain names"),
        ({"mount_options": ["fast"]}, "fast is not known"),
    ],
)
def test_an_invalid_claim_is_refused_before_it_is_declared(values: dict[str, Any], words: str) -> None:
    recording = claim(**values)
    assert words in recording.refusal
    assert "\n" not in recording.refusal
    assert not recording.of(VOLUME)


def test_an_invalid_output_name_is_refused_once_it_is_known() -> None:
    def program() -> None:
        GlusterClaim("a", GlusterClaimArgs(namespace=pulumi.Output.from_input("Team")))

    recording = run(program)
    assert recording.refusal == "GlusterClaim a: namespace='Team' must be a DNS label, such as my-files"
    assert not recording.of(VOLUME)


def test_a_destroy_ends_plugin_and_holder_together(odd: Recording) -> None:
    """Only then do they clean their machine. Pulumi deletes the resources of one depth at a time."""

    @cache
    def depth(urn: str) -> int:
        return 1 + max(map(depth, odd.before(urn) & odd.requests.keys()), default=0)

    assert depth(odd.one(DAEMON_SET, PLUGIN).urn) == depth(odd.one(DAEMON_SET, HOLDER).urn)
