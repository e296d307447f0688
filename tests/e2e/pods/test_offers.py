"""What a running cluster offers, and to whom: its status, page, Service for clients, and ports."""

from __future__ import annotations

import json
import shlex
from urllib.request import urlopen

import pytest
from gluster_sidecar.common.firewall.rules import table_name
from gluster_sidecar.contract import ENCRYPTION_FOLDER, GLUSTERD_PORT, HEALTH_PORT, PAGE_PORT

from lab.addresses import node_address
from lab.images import PRODUCT
from lab.settings import NAMESPACE
from tests.e2e import ports
from tests.e2e.harness import Stack, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("machine")]  # that waits for the sample app


def test_the_status_command_works_on_the_host_and_in_a_pod(cluster: Stack) -> None:
    command = ("python3", "-m", "gluster_sidecar.cli", "status")
    wait_for("status is healthy", lambda: cluster.status()["exitCode"] == 0)
    found = cluster.status()
    assert [copy["state"] for one in found["sets"] for copy in one["copies"]] == ["in-sync"] * 3
    assert all(copy["zone"] and copy["machine"] for one in found["sets"] for copy in one["copies"])
    assert found["unknown"] == []
    assert found["events"]
    shown = cluster.kubectl("exec", cluster.pod(1), "-c", "sidecar", "--", *command)
    assert shown.startswith("HEALTHY: ")
    machine = found["sets"][0]["copies"][0]["machine"]
    assert cluster.command("can-i", "lose", machine).startswith("YES: ")
    bundle = str(cluster.project / "bundle.tar.gz")
    assert "gluster-observed.json" in cluster.command("bundle", "-o", bundle)
    assert "the same decisions" in cluster.command("replay", bundle)


ASKED = """
import sys
from urllib.request import urlopen
from urllib.error import HTTPError
for path in ("healthz", "", "status.json"):
    try:
        print(urlopen(f"http://{sys.argv[1]}/{path}", timeout=5).status)
    except HTTPError as error:
        print(error.code)
"""
"""Prints what the status page answers to the pod that runs this."""


def test_the_page_is_reachable_only_by_port_forwarding(cluster: Stack) -> None:
    page = min(cluster.pods("name=gluster-page"))
    wait_for("the page is ready", lambda: cluster.ready(page))
    with cluster.opened("page", "--no-browser") as address:
        assert address.count("/") == 3, "a pod's page has no key"

        def shown():
            return json.loads(urlopen(f"{address}status.json", timeout=60).read())

        # The page lags behind the cluster, which another file's tests have just changed.
        wait_for("the page has read everything", lambda: shown()["unknown"] == [])
        found = shown()
    assert [copy["state"] for one in found["sets"] for copy in one["copies"]] == ["in-sync"] * 3
    where = cluster.kubectl("get", "pod", page, "-o", "jsonpath={.status.podIP}")
    assert cluster.app(f"python3 -c '{ASKED}' {where}:{PAGE_PORT}").split() == ["200", "404", "404"]


REACHED = """
import socket, sys
for address in sys.argv[1:]:
    for port in ({glusterd}, {health}):
        try:
            socket.create_connection((address, port), 2).close()
            print(port)
        except TimeoutError:
            pass
"""
"""Prints which ports of these addresses accept a connection."""


def test_a_pod_reaches_the_volume_by_its_claim_alone(cluster: Stack) -> None:
    machines = [node_address(cluster.machine(cluster.pod(node))) for node in (1, 2)]
    script = REACHED.format(glusterd=GLUSTERD_PORT, health=HEALTH_PORT)
    reached = cluster.app(f"python3 -c '{script}' {' '.join(machines)}").split()
    assert reached == 2 * [str(HEALTH_PORT)]
    tables = set(cluster.brick("nft list tables").splitlines())
    assert {table for table in tables if "gluster" in table} == {f"table inet {table_name(NAMESPACE)}"}


def test_our_containers_listen_where_the_docs_say_and_nowhere_else(cluster: Stack) -> None:
    places = [(cluster.pod(1), "glusterd"), (cluster.pod(1), "sidecar"), (cluster.app_pod(), "app")]
    places.append((min(cluster.pods("name=gluster-page")), "page"))
    for name, container in (("client", "holder"), ("csi", "plugin"), ("controller", "controller")):
        places.append((min(cluster.pods(f"name=gluster-{name}")), container))
    said = {container: ports.listening(cluster, pod, container) for pod, container in places}
    assert [line for container, text in said.items() for line in ports.wrong(container, text)] == []


def test_kube_dns_would_resolve_the_service_to_the_members(cluster: Stack) -> None:
    """kube-dns reads only the Endpoints. It cannot be built here, so this reads them in its place."""
    members = {node_address(cluster.machine(pod)) for pod in cluster.pods()}
    listed = ("get", "endpoints", "glusterfs-cluster", "-o", "jsonpath={.subsets[*].addresses[*].ip}")
    wait_for("the Endpoints name the members", lambda: set(cluster.kubectl(*listed).split()) == members)
    slices = cluster.kubectl("get", "endpointslices", "-l", "kubernetes.io/service-name=glusterfs-cluster")
    assert len(slices.splitlines()[1:]) == 1, "Kubernetes has mirrored the Endpoints"


@pytest.mark.thorough
def test_a_claim_that_is_deleted_and_created_again_binds(cluster: Stack) -> None:
    cluster.app("echo before > /mnt/glusterfs/rebound")
    cluster.set(sampleApp=False)
    cluster.up()
    cluster.kubectl("delete", "pvc", "glusterfs-cluster")
    cluster.set(sampleApp=True)
    cluster.up()
    wait_for("the sample app is ready", lambda: cluster.ready(cluster.app_pod()))
    assert cluster.app("cat /mnt/glusterfs/rebound") == "before\n"


def test_a_pod_on_the_host_network_mounts_only_with_a_certificate(cluster, machine, tmp_path):
    """It stands for a machine with a GlusterFS client too: it has no claim, and only DNS to go by."""
    cluster.app("echo by DNS > /mnt/glusterfs/outside")
    mount = cluster.pulumi("stack", "output", "mountCommand").strip()
    cluster.checked("certificate", "outside", str(tmp_path))
    keys = "".join(f"printf %s {shlex.quote(key.read_text())} > {key.name}; " for key in tmp_path.iterdir())
    read = f"{mount} >/dev/null 2>&1; cat /mnt/glusterfs/outside 2>/dev/null || echo refused"
    script = f"mkdir /mnt/glusterfs {ENCRYPTION_FOLDER}; cd {ENCRYPTION_FOLDER}; {read}; {keys} {read}"
    spec = {"nodeName": f"kn{machine}", "hostNetwork": True, "dnsPolicy": "ClusterFirstWithHostNet"}
    cluster.kubectl(
        *("run", "outside", f"--image={PRODUCT}", "--privileged", "--restart=Never"),
        *(f"--overrides={json.dumps({'spec': spec})}", "--", "sh", "-c", script),
    )
    # Not `--attach`: it misses whatever the pod prints before kubectl has connected.
    phase = ("get", "pod", "outside", "-o", "jsonpath={.status.phase}")
    wait_for("the pod has ended", lambda: cluster.kubectl(*phase) in ("Succeeded", "Failed"))
    said = cluster.kubectl("logs", "outside")
    cluster.kubectl("delete", "pod", "outside")
    assert said.splitlines() == ["refused", "by DNS"]
