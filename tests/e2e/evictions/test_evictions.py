"""Machines that run out of memory, and upgrades of machines that do not wait for a heal."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from chaos.faults import KUBELET
from lab import cgroups
from lab.errors import LabError
from lab.settings import NAMESPACE
from tests.e2e.clients import App, on_machine, pod_on, spec
from tests.e2e.harness import Stack, wait_for

pytestmark = pytest.mark.lab

MIB = 1 << 20
STATUSES = "jsonpath={.status.phase} {.status.containerStatuses[*].containerID}"
HUNGRY = """
import itertools, os, time
while not os.path.exists("/tmp/go"):
    time.sleep(0.1)
kept = [b"x" * 2**20 for _ in itertools.count()]
"""


def storage_on(stack: Stack, machine: int) -> tuple[list[str], str]:
    """Returns the containers and the processes of the node and the driver on a machine."""
    pods = (stack.pod(1), pod_on(stack, "gluster-client", machine), pod_on(stack, "gluster-csi", machine))
    containers = [stack.kubectl("get", "pod", pod, "-o", STATUSES) for pod in pods]
    return containers, on_machine(stack, machine, "pgrep -x 'glusterd|glusterfsd|glusterfs'")


def capacity(stack: Stack, machine: int) -> int:
    """Returns the machine's memory in bytes."""
    said = stack.kubectl("get", "node", f"kn{machine}", "-o", "jsonpath={.status.capacity.memory}")
    return 1024 * int(said.removesuffix("Ki"))


def neighbour(app: App, command: list[str], machine: int, request: int) -> App:
    """Starts a pod without the volume. The more bytes it requests, the more the kernel spares it."""
    pod = spec(command, machine=machine) | {"restartPolicy": "Never"}
    pod["containers"][0] |= {"resources": {"requests": {"memory": str(request)}}, "volumeMounts": []}
    del pod["volumes"]
    manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": app.name}, "spec": pod}
    app.stack.lab.kubectl("apply", "-f", "-", stdin=json.dumps(manifest))
    return app


@contextmanager
def little_memory(stack: Stack, machine: int, free: int) -> Iterator[None]:
    """Limits a machine to the memory that it uses now, and `free` more bytes."""
    used, most, unlimited = (
        ("memory.current", "memory.max", "max")
        if cgroups.PURE
        else ("memory.usage_in_bytes", "memory.limit_in_bytes", "-1")
    )
    (group,) = [one for one in cgroups.of_node(stack.lab.paths.id, machine) if (one / most).exists()]
    (group / most).write_text(str(int((group / used).read_text()) + free))
    try:
        yield
    finally:
        (group / most).write_text(unlimited)


def test_the_kernel_kills_a_neighbour_and_no_storage_process(cluster: Stack, apps: Any) -> None:
    """The lab cannot lower OOM scores, so the storage has 0 here in place of -997."""
    machine = cluster.machine(cluster.pod(1))
    half = capacity(cluster, machine) // 2
    hungry = neighbour(apps("hungry"), ["python3", "-c", HUNGRY], machine, half).ready()
    apps("user").sleep(machine=machine).ready()  # so that a client runs there
    before = storage_on(cluster, machine)
    with little_memory(cluster, machine, 100 * MIB):
        hungry.shell("touch /tmp/go")
        reason = "jsonpath={.status.containerStatuses[0].state.terminated.reason}"
        wait_for("it is killed", lambda: hungry.kubectl("get", "pod", "hungry", "-o", reason) != "")
    assert storage_on(cluster, machine) == before


@contextmanager
def memory_pressure(stack: Stack, machine: int) -> Iterator[None]:
    """Leaves the pods of a machine 1 GiB, and fills that with a file: no eviction ends the pressure."""
    file = stack.lab.node(machine).folder / "etc/kubelet.json"
    usual = json.loads(file.read_text())

    def restart(settings: dict[str, Any]) -> None:
        file.write_text(json.dumps(settings))
        stack.lab.node_exec(machine, ["pkill", *KUBELET])

    threshold = {"memory.available": str(capacity(stack, machine) - 1024 * MIB)}
    restart(usual | {"evictionHard": usual["evictionHard"] | threshold})
    own = f"/sys/fs/cgroup/{'init' if cgroups.PURE else 'memory'}/cgroup.procs"  # so that it is the machine's
    try:
        on_machine(stack, machine, f"echo $$ > {own} && fallocate --length 1G /run/filled")
        yield
    finally:
        on_machine(stack, machine, "rm -f /run/filled")
        restart(usual)


@pytest.mark.thorough
def test_the_kubelet_evicts_every_neighbour_and_no_storage_pod(cluster: Stack, apps: Any) -> None:
    machine = cluster.machine(cluster.pod(1))
    neighbour(apps("idle"), ["sleep", "infinity"], machine, 128 * MIB).ready()
    before, _ = storage_on(cluster, machine)
    log = cluster.lab.paths.logs / f"kn{machine}-kubelet.log"
    with memory_pressure(cluster, machine):
        wait_for("the kubelet gives up", lambda: "unable to evict any pods" in log.read_text(), 300)
    assert cluster.kubectl("get", "pod", "idle", "-o", "jsonpath={.status.reason}") == "Evicted"
    containers, _ = storage_on(cluster, machine)  # a client ends with its last pod
    assert containers == before
    wait_for("the pressure has ended", lambda: "memory-pressure" not in cluster.kubectl("describe", "nodes"))


@contextmanager
def without_pod(stack: Stack, node: int) -> Iterator[None]:
    """Deletes a node's pod whatever the budget says, and keeps the next one from starting."""
    machines = [f"kn{machine}" for machine in stack.lab.ready()]
    stack.kubectl("cordon", *machines)
    try:
        stack.kubectl("delete", "pod", stack.pod(node))
        yield
    finally:
        stack.kubectl("uncordon", *machines)


def evict(stack: Stack, pod: str) -> None:
    """Asks as `kubectl drain` does. Raises LabError if the disruption budget forbids it."""
    request = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
    path = f"/api/v1/namespaces/{NAMESPACE}/pods/{pod}/eviction"
    stack.lab.kubectl("create", "--raw", path, "-f", "-", stdin=json.dumps(request))


def bricks_up(stack: Stack) -> int:
    return stack.data("gluster-status", "bricks").count(" online")


KINDS: dict[str, tuple[dict[str, object], str]] = {
    "two copies": ({"nodeCount": 2}, "error"),
    "arbiter": ({"nodeCount": 3, "replication": 3, "arbiter": True}, "error"),
    "three copies": ({"nodeCount": 3, "replication": 3}, "new"),
}
"""The settings, and what a client reads of a file that is not healed yet (docs/google.md)."""


@pytest.mark.thorough
@pytest.mark.parametrize("kind", KINDS)
def test_a_second_node_is_evicted_by_force_during_a_heal(stack: Stack, kind: str) -> None:
    """GKE does so once an upgrade has waited an hour for the budget."""
    settings, meanwhile = KINDS[kind]
    with stack.recreated(**settings):
        stack.app("cd /mnt/glusterfs && echo old | tee file written")
        stack.gluster("volume", "heal", "data", "disable")  # stands for a heal that takes hours
        with without_pod(stack, 1):
            stack.app("cd /mnt/glusterfs && echo new | tee file written && sync file written")
        wait_for("the first copy is behind", lambda: "catching-up" in stack.command("status", "-o", "json"))
        with pytest.raises(LabError, match="disruption budget"):
            evict(stack, stack.pod(2))
        with without_pod(stack, 2):
            mount = f"mkdir /tmp/m && mount -t glusterfs gluster-1.{NAMESPACE}.svc.cluster.local:/data /tmp/m"
            read = stack.brick(f"{mount} && (cat /tmp/m/file || echo error); umount /tmp/m")
            assert read.split() == [meanwhile]
            assert stack.app("cat /mnt/glusterfs/file || echo error").split() == [meanwhile]
            stack.app("echo more >> /mnt/glusterfs/written || true")
        wait_for("all bricks are up", lambda: bricks_up(stack) == 3)
        stack.gluster("volume", "heal", "data", "enable")
        wait_for("it is healed", lambda: stack.brick("cat /data/brick/file") == "new\n")
        wait_for("status is healthy", lambda: stack.status()["exitCode"] == 0)
