"""Attacks from inside the cluster: by an ordinary pod, and with a stolen sidecar token.

tests/integration covers the rest: outsiders on the network (`test_strangers.py`), and certificates that are
missing, foreign, expired or stolen (`test_encryption.py`).
"""

from __future__ import annotations

import json
from typing import Any

import pytest
from gluster_sidecar.common.system.http_server import MOST_CALLERS
from gluster_sidecar.contract import (
    BRICK_PORT_FIRST,
    CLIENT_CERTIFICATE,
    CLUSTER_LABEL,
    GLUSTERD_PORT,
    HEALTH_PORT,
    KIND_LABEL,
    NODE_LABEL,
    PAGE_PORT,
    PLUGIN_HEALTH_PORT,
    Kind,
    volume_name,
)
from gluster_sidecar.contract.changes import MAINTENANCE

from gluster_stack.admission import sidecar_limits
from gluster_stack.admission.internals import INTERNAL
from lab.addresses import node_address
from lab.errors import LabError
from lab.settings import NAMESPACE
from tests.e2e.harness import Stack, wait_for

pytestmark = pytest.mark.lab

FLOOD = """
import selectors, socket, sys, time
address, port, most, until = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), time.monotonic() + 25
waiting, reached = selectors.DefaultSelector(), 0

def call():
    one = socket.socket()
    one.setblocking(False)
    one.connect_ex((address, port))
    waiting.register(one, selectors.EVENT_WRITE)

for _ in range(most):
    call()
while time.monotonic() < until:
    for key, events in waiting.select(1):
        one = key.fileobj
        if events & selectors.EVENT_WRITE and not one.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            reached += 1
            waiting.modify(one, selectors.EVENT_READ)  # it asks nothing, and stays
            continue
        waiting.unregister(one)
        one.close()
        call()
print(reached)
"""
"""Holds the given number of connections to a port for longer than three probes take, and reconnects whenever
one is closed. Prints how often it connected."""

AS_A_SIDECAR = f"--as=system:serviceaccount:{NAMESPACE}:gluster-sidecar"


def since_ready(stack: Stack) -> dict[str, tuple[str, int]]:
    """Returns, for each storage pod, when it became Ready and how often its containers restarted."""
    found = {}
    for pod in json.loads(stack.kubectl("get", "pods", "-l", "role=gluster", "-o", "json"))["items"]:
        status = pod["status"]
        (ready,) = [one for one in status["conditions"] if one["type"] == "Ready"]
        assert ready["status"] == "True", ready
        restarts = sum(one["restartCount"] for one in status["containerStatuses"])
        found[pod["metadata"]["name"]] = ready["lastTransitionTime"], restarts
    return found


@pytest.mark.thorough
def test_a_flood_of_connections_from_a_pod_harms_nobody(cluster: Stack, apps: Any, machine: int) -> None:
    writer = apps("writer").write(machine=machine).ready()
    flood = apps("flood").sleep(machine=machine).ready()
    before, victim = since_ready(cluster), node_address(cluster.machine(cluster.pod(1)))
    targets = dict.fromkeys((GLUSTERD_PORT, BRICK_PORT_FIRST, HEALTH_PORT), victim)
    for port, name in ((PLUGIN_HEALTH_PORT, "gluster-csi"), (PAGE_PORT, "gluster-page")):
        targets[port] = cluster.kubectl(
            "get", "pods", "-l", f"name={name}", "-o", "jsonpath={.items[0].status.podIP}"
        )
    floods = " & ".join(f"python3 -c '{FLOOD}' {to} {port} 300 > /tmp/{port}" for port, to in targets.items())
    flood.shell(f"{floods} & wait")
    reached = {port: int(flood.shell(f"cat /tmp/{port}")) for port in targets}
    assert {port for port, count in reached.items() if not count} == {GLUSTERD_PORT, BRICK_PORT_FIRST}
    assert all(count > MOST_CALLERS for count in reached.values() if count), "the limits were reached"
    assert since_ready(cluster) == before, "the kubelet was answered in time"
    writer.writes_on()
    assert writer.errors() == []


def test_the_sidecars_token_cannot_change_foreign_objects(cluster: Stack) -> None:
    mine = ("create", "configmap", "mine", "--from-literal=a=b")
    cluster.kubectl(*mine)
    try:
        for attempt in (
            ("delete", "configmap", "mine"),
            ("label", "configmap", "mine", f"{CLUSTER_LABEL}=glusterfs-cluster"),
            ("delete", "pod", cluster.pods("name=gluster-client").popitem()[0]),
            ("create", "configmap", "another"),
            ("delete", "configmap", "kube-root-ca.crt"),
            ("get", "secrets"),
            ("create", "deployment", "miner", "--image=gluster-stack:dev"),
        ):
            with pytest.raises(LabError, match="forbidden"):
                cluster.kubectl(AS_A_SIDECAR, *attempt)
    finally:
        cluster.kubectl("delete", "configmap", "mine")


def test_the_sidecars_token_runs_no_program_and_takes_no_disk(cluster: Stack) -> None:
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "gone", "uid": "0"}
    attempts: list[tuple[str, object, str]] = [
        ("rc/gluster-1", {"spec": {"template": {"spec": {"hostPID": True}}}}, sidecar_limits.GUARDS),
        ("pvc/gluster-1", {"metadata": {"ownerReferences": [owner]}}, sidecar_limits.GUARDS),
        (
            f"pv/{volume_name(1, NAMESPACE)}",
            {"spec": {"claimRef": {"name": "mine"}}},
            sidecar_limits.RELEASED,
        ),
    ]
    for name, change, refusal in attempts:
        with pytest.raises(LabError, match=refusal):
            _patch_as_sidecar(cluster, name, change)
    _patch_as_sidecar(cluster, "rc/gluster-1", {"metadata": {"annotations": {"allowed": "yes"}}})


def test_a_sidecar_frees_a_released_volume_for_the_same_claim_only(cluster: Stack) -> None:
    spec = {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "hostPath": {"path": "/nowhere"},
        "claimRef": {"namespace": NAMESPACE, "name": "gone", "uid": "0"},
    }
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "left"}, "spec": spec}
    cluster.lab.kubectl("create", "-f", "-", stdin=json.dumps(volume))
    try:
        wait_for("it is released", lambda: "Released" in cluster.kubectl("get", "pv/left"))
        _patch_as_sidecar(cluster, "pv/left", {"spec": {"claimRef": {"uid": None}}})
        with pytest.raises(LabError, match=sidecar_limits.RELEASED):
            _patch_as_sidecar(cluster, "pv/left", {"spec": {"claimRef": {"uid": None, "name": "mine"}}})
    finally:
        cluster.kubectl("delete", "pv/left")


def _patch_as_sidecar(stack: Stack, name: str, change: object) -> None:
    """`kubectl patch` reads the object first, which the sidecars may not. The group adds that right;
    admission policies apply to it all the same."""
    who = (AS_A_SIDECAR, "--as-group=system:masters")
    stack.kubectl(*who, "patch", name, "--dry-run=server", "--type=merge", "-p", json.dumps(change))


def test_a_sidecar_evicts_only_witnesses(cluster: Stack) -> None:
    def evict(node):
        pod = cluster.pod(node)
        request = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        path = f"/api/v1/namespaces/{NAMESPACE}/pods/{pod}/eviction?dryRun=All"
        cluster.lab.kubectl(AS_A_SIDECAR, "create", "--raw", path, "-f", "-", stdin=json.dumps(request))

    cluster.kubectl("wait", "--for=jsonpath={.status.disruptionsAllowed}=1", "pdb/gluster-set-1")
    evict(1001)
    with pytest.raises(LabError, match=sidecar_limits.EVICTIONS):
        evict(1)


def test_a_pod_cannot_take_the_labels_of_a_node(cluster: Stack) -> None:
    """This holds directly and through a controller, even for a user who may edit the namespace."""
    cluster.kubectl("create", "role", "editor", "--verb=create,get,patch", "--resource=pods")
    cluster.kubectl("create", "rolebinding", "editor", "--role=editor", "--user=editor")
    run = ("run", "copy", "--image=gluster-stack:dev", "--dry-run=server")
    copied = f"--labels=role=gluster,environment=test,{NODE_LABEL}=1"
    try:
        cluster.kubectl("--as=editor", *run)
        for attempt in (
            ("--as=editor", *run, copied),
            ("--as=editor", *run, "--labels=role=gluster,environment=test,name=gluster-node-1"),
            ("--as=editor", "label", "pod", cluster.app_pod(), f"{NODE_LABEL}=1", "--dry-run=server"),
            (f"--as={sidecar_limits.CONTROLLERS[0]}", *run, copied),
        ):
            with pytest.raises(LabError, match=sidecar_limits.IMPOSTOR):
                cluster.kubectl(*attempt)
    finally:
        cluster.kubectl("delete", "role,rolebinding", "editor")


def test_another_pod_of_the_namespace_cannot_mount_what_is_internal(cluster: Stack) -> None:
    """tests/engine/test_internals.py has the other ways to ask for it."""
    for source in (
        {"persistentVolumeClaim": {"claimName": MAINTENANCE}},
        {"secret": {"secretName": CLIENT_CERTIFICATE}},
    ):
        overrides = json.dumps({"spec": {"volumes": [{"name": "it", **source}]}})
        with pytest.raises(LabError, match=INTERNAL):
            cluster.kubectl("run", "other", "--image=gluster-stack:dev", f"--overrides={overrides}")


def test_config_maps_with_copied_labels_give_no_orders(cluster: Stack) -> None:
    before = since_ready(cluster), cluster.data("gluster-status", "bricks")
    forged = {
        "zz-plan": (Kind.PLAN, {"nodes": "7,8"}),
        "zz-member": (Kind.MEMBER, {"node": "1", "lost": before[1].split()[1]}),
        "zz-broken": (Kind.MEMBER, {}),
    }
    try:
        for name, (kind, data) in forged.items():
            meta = {"name": name, "labels": {CLUSTER_LABEL: "glusterfs-cluster", KIND_LABEL: kind}}
            one = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": data}
            cluster.lab.kubectl("create", "-f", "-", stdin=json.dumps(one))
        wait_for(
            "the leader has read the last", lambda: "zz-broken" in cluster.data("gluster-status", "trouble")
        )
        assert cluster.settled() == "1,2"
        assert (since_ready(cluster), cluster.data("gluster-status", "bricks")) == before
    finally:
        cluster.kubectl("delete", "configmap", *forged, "--ignore-not-found")
