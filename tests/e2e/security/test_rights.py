"""What our own pods may do, and the filter of other pods."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial

import pytest
from gluster_sidecar.common.firewall.rules import pods_table_name, removal
from gluster_sidecar.contract import (
    CLUSTER_LABEL,
    FILTER_ONLY,
    GLUSTERD_PORT,
    LEASE_NAME,
    PLAN_NAME,
    SPARE_ANNOTATION,
    member_name,
)

from gluster_stack.admission import sidecar_limits
from gluster_stack.resources.csi_driver import HOLDER
from lab.addresses import node_address, node_name, pod_range
from lab.errors import LabError
from lab.run import run
from lab.settings import NAMESPACE
from tests.e2e.clients import on_machine
from tests.e2e.harness import Stack, wait_for
from tests.e2e.machines import has_table
from tests.e2e.security.probes import ALLOWED, ATTEMPTS, METRICS

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

MAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases"


def test_a_sidecar_writes_only_for_its_own_node(cluster: Stack) -> None:
    own, other = (f"{MAPS}/{member_name(node)}" for node in (1, 2))
    new = {"name": member_name(11), "labels": {CLUSTER_LABEL: "glusterfs-cluster"}}
    lease = {"metadata": {"name": LEASE_NAME}}
    attempts: list[tuple[str, str, object, str]] = [
        ("PATCH", own, {"data": {"blames": "forged"}}, ALLOWED),
        ("PATCH", own, {"data": {"spare": "true"}}, sidecar_limits.REPORT),
        ("PATCH", own, {"metadata": {"annotations": {SPARE_ANNOTATION: "true"}}}, sidecar_limits.REPORT),
        ("PATCH", other, {"data": {"startGranted": "now"}}, ALLOWED),
        ("PATCH", other, {"data": {"blames": "forged"}}, sidecar_limits.REPORT),
        ("PATCH", other, {"data": {"leaves": "true"}}, sidecar_limits.REPORT),
        ("PATCH", other, {"data": {"uuid": None}}, sidecar_limits.REPORT),
        ("PATCH", other, {"data": None}, sidecar_limits.REPORT),
        ("DELETE", other, None, ALLOWED),
        ("POST", MAPS, {"metadata": new, "data": {"node": "11", "leaves": "true"}}, ALLOWED),
        ("POST", MAPS, {"metadata": new, "data": {"node": "11", "blames": "forged"}}, sidecar_limits.REPORT),
        ("POST", MAPS, {"metadata": {**new, "name": "another"}}, sidecar_limits.MAPS),
        ("PATCH", f"{MAPS}/{PLAN_NAME}", {"data": {"nodes": "7,8"}}, sidecar_limits.MAPS),
        ("DELETE", f"{MAPS}/{PLAN_NAME}", None, sidecar_limits.MAPS),
        ("POST", LEASES, {**lease, "spec": {"holderIdentity": cluster.pod(1)}}, "already exists"),
        ("POST", LEASES, {**lease, "spec": {"holderIdentity": cluster.pod(2)}}, sidecar_limits.LEASE),
        ("POST", LEASES, {"metadata": {"name": "another"}}, sidecar_limits.LEASE),
    ]
    script = ("python3", "-c", ATTEMPTS, json.dumps(attempts))
    answers = cluster.kubectl("exec", cluster.pod(1), "-c", "sidecar", "--", *script).splitlines()
    assert [(one, said) for one, said in zip(attempts, answers, strict=True) if one[-1] not in said] == []


def test_the_privileged_containers_have_a_read_only_root(cluster: Stack) -> None:
    holder = min(cluster.pods(f"name={HOLDER}"))
    wait_for("the holder runs", lambda: cluster.ready(holder))
    for pod, container in ((cluster.pod(1), "glusterd"), (holder, "holder")):
        assert "Read-only file system" in _open(cluster, pod, container, "/usr/bin/mine")


def _open(stack: Stack, pod: str, container: str, file: str) -> str:
    """Opens the file for writing, and returns the error."""
    return stack.kubectl("exec", pod, "-c", container, "--", "sh", "-c", f"(: <> {file}) 2>&1 || true")


def test_the_clients_own_mounts_stay_in_the_holder(cluster: Stack) -> None:
    """They are below an emptyDir, and the kubelet deletes all that it sees there when the pod ends."""
    wait_for("the sample app has the volume", lambda: cluster.ready(cluster.app_pod()))
    mounted = run([*cluster.lab.node(cluster.machine(cluster.app_pod())).entry(), "cat", "/proc/mounts"])
    places = [line for line in mounted.splitlines() if "fuse.glusterfs" in line]
    assert places
    assert all("kubernetes.io~csi" in line for line in places)


def test_capabilities_give_neither_fuse_nor_shared_mounts(cluster: Stack) -> None:
    """If this fails, Kubernetes has changed, and glusterd or the holder may not need to be privileged."""

    def create(propagation: str) -> None:
        container = {
            "name": "capable",
            "image": "gluster-stack:dev",
            "args": ["sleep", "infinity"],
            "securityContext": {"capabilities": {"add": ["SYS_ADMIN", "SYS_RAWIO", "MKNOD"]}},
            "volumeMounts": [{"name": "fuse", "mountPath": "/dev/fuse", "mountPropagation": propagation}],
        }
        spec = {"containers": [container], "volumes": [{"name": "fuse", "hostPath": {"path": "/dev/fuse"}}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "capable"}, "spec": spec}
        cluster.lab.kubectl("create", "-f", "-", stdin=json.dumps(pod))

    with pytest.raises(LabError, match="available only to privileged containers"):
        create("Bidirectional")
    create("None")
    try:
        wait_for("the pod runs", lambda: cluster.ready("capable"))
        assert "Operation not permitted" in _open(cluster, "capable", "capable", "/dev/fuse")
    finally:
        cluster.kubectl("delete", "pod", "capable")


def test_a_masqueraded_pod_is_stopped_or_reported(cluster: Stack, machine: int) -> None:
    """A machine without the second table is like one with a pod network that bypasses netfilter."""
    cluster.set(encryption="none")
    cluster.up()
    cluster.pulumi("config", "rm", "encryption")  # for the next `up`
    wait_for("the filter runs", lambda: has_table(cluster, machine, pods_table_name(NAMESPACE)))

    def nft(command: str) -> str:
        return cluster.lab.node_exec(machine, ["nft", command])

    target = node_address(cluster.machine(cluster.pod(1))), GLUSTERD_PORT
    connect = f"import socket; s = socket.socket(); s.settimeout(2); print(s.connect_ex({target}) == 0)"
    insist = ("sh", "-c", f'until python3 -c "{connect}" | grep True; do :; done; sleep infinity')
    name, table = node_name(machine), pods_table_name(NAMESPACE)
    here = json.dumps({"spec": {"nodeName": name}})
    hide = ("POSTROUTING", "-t", "nat", "-s", pod_range(machine), "-j", "MASQUERADE")
    iptables = (*cluster.lab.node(machine).entry(), "iptables")
    run([*iptables, "-I", *hide])
    cluster.kubectl("run", "stranger", "--image=gluster-stack:dev", f"--overrides={here}", "--", *insist)
    try:
        wait_for("the pod runs", lambda: cluster.ready("stranger"))

        def without_the_table(condition: Callable[[], bool]) -> bool:
            nft(removal(table))
            return condition()

        connects = partial(without_the_table, lambda: "True" in cluster.kubectl("logs", "stranger"))
        wait_for("the pod passes for its machine", connects)
        wait_for("the filter has restored the table", lambda: table in nft("list tables"))
        assert cluster.kubectl("exec", "stranger", "--", "python3", "-c", connect) == "False\n"
        assert cluster.status()["exitCode"] == 0
        said = f"pods on node {name} get past the firewall"
        with _bypassed(cluster, machine, table):
            wait_for("status says so", lambda: said in " ".join(cluster.status()["advice"]), 300)
            leader = cluster.pod(int(cluster.data("gluster-status", "actor")))
            metrics = cluster.kubectl("exec", leader, "-c", "sidecar", "--", "python3", "-c", METRICS)
            assert re.search(r'^gluster_troubles{kind="exposed"} [1-9]', metrics, re.MULTILINE)
        wait_for("status is healthy again", lambda: cluster.status()["exitCode"] == 0, 300)
    finally:
        run([*iptables, "-D", *hide])
        cluster.kubectl("delete", "pod", "stranger", "--grace-period=1")


@contextmanager
def _bypassed(stack: Stack, machine: int, table: str) -> Iterator[None]:
    """Stops the machine's filter, so that it neither restores the table nor reports that it is missing."""
    process = on_machine(stack, machine, f"pgrep -f '^python3 .* {FILTER_ONLY}'").strip()
    on_machine(stack, machine, f"kill -STOP {process}; nft delete table inet {table}")
    try:
        yield
    finally:
        on_machine(stack, machine, f"kill -CONT {process}")
