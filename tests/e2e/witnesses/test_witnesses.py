"""A witness on the pod network: it keeps away from its copies, and is closed to pods without TLS, too."""

import re

import pytest
from gluster_sidecar.contract import GLUSTERD_PORT
from gluster_sidecar.contract.witnesses import FIRST_WITNESS as WITNESS

from lab.addresses import node_name
from tests.e2e.clients import PLACE, free_machines
from tests.e2e.harness import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
CONNECT = "import socket; s = socket.socket(); s.settimeout(3); print(s.connect_ex(({!r}, {})) == 0)"


def await_healthy(stack):
    wait_for("status is healthy", lambda: stack.status()["level"] == "healthy")


def test_with_two_nodes_it_joins_the_first_copy_and_leaves_when_a_third_comes(cluster, apps):
    await_healthy(cluster)
    writer = apps("writer").write(machine=free_machines(cluster)[0]).ready()
    first, second = (cluster.machine(cluster.pod(node)) for node in (1, 2))
    others = [node_name(machine) for machine in cluster.lab.ready() if machine not in (first, second)]
    cluster.kubectl("cordon", *others)
    try:
        cluster.kubectl("delete", "pod", cluster.pod(WITNESS))
        wait_for("status says so", lambda: f"loss of node {node_name(first)}" in cluster.status()["summary"])
        assert f"the witness shares {node_name(first)} with" in cluster.pulumi("preview")
    finally:
        cluster.kubectl("uncordon", *others)
    wait_for("it has moved", lambda: cluster.status()["summary"].endswith("without an outage."))
    assert cluster.machine(cluster.pod(WITNESS)) not in (first, second)
    writer.writes_on()
    assert writer.errors() == []


def test_without_tls_the_firewalls_admit_the_witness_and_no_other_pod(cluster, apps):
    cluster.set(encryption="none")
    cluster.up()
    cluster.kubectl("delete", "pod", cluster.pod(WITNESS))  # it comes back with another address
    wait_for("its next pod is ready", lambda: cluster.ready(cluster.pod(WITNESS)))
    await_healthy(cluster)
    for machine in (free_machines(cluster)[0], cluster.machine(cluster.pod(WITNESS))):
        stranger = apps(f"stranger-{machine}").sleep(machine=machine).ready()
        for node in (1, WITNESS):
            address = cluster.kubectl("get", "pod", cluster.pod(node), "-o", "jsonpath={.status.podIP}")
            status = cluster.gluster("volume", "status", "data", "detail")
            brick_port = re.search(rf"gluster-{node}\..*\nTCP Port *: (\d+)", status)[1]
            for port in (GLUSTERD_PORT, brick_port):
                script = f'python3 -c "{CONNECT.format(address, port)}"'
                assert (cluster.brick(script, 2), stranger.shell(script)) == ("True\n", "False\n")
        stranger.shell(f"cd {PLACE} && touch {stranger.name} && rm {stranger.name}")
    cluster.pulumi("config", "rm", "encryption")
    cluster.up()
