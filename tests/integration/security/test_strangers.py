"""Only the cluster's machines reach glusterd and bricks: real glusterd, and each machine's own nftables."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from functools import partial

import pytest
from gluster_sidecar.common.firewall.rules import for_pods, parse, pods_table_name
from gluster_sidecar.contract import BRICK_PORT_FIRST, BRICK_PORT_LAST, GLUSTERD_PORT, KNOCK_PORT
from gluster_sidecar.storage_node.daemon.liveness import _CALL, _LAST_FRAGMENT

from lab.namespaces import BRIDGE
from tests.integration.bare import HOSTS, SPOKEN, TABLE, listed, power_on
from tests.integration.commands import run, wait_for
from tests.integration.machines import HUB, address
from tests.integration.pool import Pool, unstarted
from tests.simulation.pool import host

pytestmark = pytest.mark.lab

MACHINES = (address(1), address(2))

MASKED = (
    "table ip masked { chain postrouting"
    " { type nat hook postrouting priority 100; oif eth0 ip saddr 10.78.0.0/16 masquerade; }; }"
)

REACH = """
import selectors, socket, sys
found, to = selectors.DefaultSelector(), sys.argv[1]
for port in sys.argv[2:]:
    one = socket.socket()
    one.setblocking(False)
    one.connect_ex((to, int(port)))
    found.register(one, selectors.EVENT_WRITE, port)
while ready := found.select(2):  # a packet that is dropped is answered by nobody
    for key, _ in ready:
        if not key.fileobj.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            print(key.data)
        found.unregister(key.fileobj)
    if not found.get_map():
        break
"""
"""Prints which ports of an address accept a connection."""

TALK = """
import socket, struct, sys
with socket.create_connection((sys.argv[1], int(sys.argv[2])), 30) as one:
    print("connected", flush=True)
    sys.stdin.readline()
    one.sendall(bytes.fromhex(sys.argv[3]))
    print("answered" if one.recv(1) else "closed")
"""
"""Connects, and sends a request after it reads a line of input."""


ANSWER = """
import socket
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as one:
    one.bind(("", 53))
    print("ready", flush=True)
    question, who = one.recvfrom(99)
    one.sendto(question, who)
"""
ASK = """
import socket, sys
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as one:
    one.settimeout(10)
    one.sendto(b"name?", (sys.argv[1], 53))
    print(one.recv(99).decode())
"""
"""Sends a UDP query to port 53, as a DNS lookup does."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    """Two machines with a volume, and a pod on the first one's pod network."""
    folder, spoken = tmp_path_factory.mktemp("strangers"), f"{listed(*MACHINES)}; {SPOKEN}"
    with unstarted(
        folder, environment="GLUSTER_SIDECAR_ACCESS=machines", sidecar=spoken, hosts=HOSTS
    ) as pool:
        pool.start_network()
        power_on(pool, 1, 2)
        pool.gluster(1, "peer", "probe", host(2))
        wait_for("they are a pool", lambda: pool.gluster(1, "pool", "list").count("Connected") == 2)
        bricks = [f"{host(node)}:/data/brick" for node in (1, 2)]
        pool.gluster(1, "volume", "create", "data", "replica", "2", *bricks, "force")
        pool.gluster(1, "volume", "start", "data")
        for node in (1, 2):
            add_pod(pool, node)
        yield pool


def add_pod(pool: Pool, node: int) -> None:
    """Creates a network namespace behind a machine, which forwards and masquerades its traffic."""
    machine, pod, gateway = pool.network(node), pool.network(f"pod{node}"), f"10.78.{node}.1"
    run("ip", "netns", "add", pod)
    run("ip", "-n", machine, "link", "add", "pod", "type", "veth", "peer", "name", "eth0", "netns", pod)
    for netns, link, own in ((machine, "pod", gateway), (pod, "eth0", f"10.78.{node}.2")):
        run("ip", "-n", netns, "addr", "add", f"{own}/24", "dev", link)
        run("ip", "-n", netns, "link", "set", link, "up")
    run("ip", "-n", pod, "route", "add", "default", "via", gateway)
    run("ip", "netns", "exec", machine, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    pool.shell(node, f"nft '{MASKED}'")


def ports(pool: Pool) -> set[int]:
    """Returns all listening TCP ports of machine 1."""
    lines = pool.shell(1, "cat /proc/net/tcp /proc/net/tcp6").splitlines()
    words = [line.split() for line in lines if "local_address" not in line]
    return {int(local.rpartition(":")[2], 16) for _, local, _, state, *_ in words if state == "0A"}


def reached(pool: Pool, who: str) -> set[int]:
    """Ports of machine 1 that a network namespace of the pool reaches."""
    words = (sys.executable, "-c", REACH, address(1), *map(str, sorted(ports(pool))))
    return {int(port) for port in run("ip", "netns", "exec", pool.network(who), *words).split()}


def reaches(pool: Pool, who: str) -> bool:
    found = reached(pool, who)
    assert found in (set(), ports(pool)), "one port, and not the other"
    return bool(found)


def test_only_cluster_machines_reach_the_listening_ports(pool: Pool) -> None:
    glusterd, brick, probe = sorted(ports(pool))
    assert (glusterd, probe) == (GLUSTERD_PORT, KNOCK_PORT)
    assert BRICK_PORT_FIRST <= brick <= BRICK_PORT_LAST
    assert reached(pool, "2") == {glusterd, brick, probe}
    assert reached(pool, "1") == {glusterd, brick, probe}, "what runs on the machine itself"
    assert reached(pool, "pod1") == set(), "a pod is no machine, though it is on one"
    assert reached(pool, "hub") == set()


def test_dns_replies_from_outside_pass_the_filter(pool: Pool) -> None:
    """Without DNS replies, glusterd hangs while it resolves the name of a dead node."""
    command = ["ip", "netns", "exec", pool.network(BRIDGE), sys.executable, "-c", ANSWER]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        assert server.stdout
        try:
            assert server.stdout.readline() == "ready\n"
            assert pool.inside(1, "python3", "-c", ASK, HUB) == "name?\n"
        finally:
            server.kill()


def test_a_masqueraded_pod_is_blocked_on_its_own_machine(pool: Pool) -> None:
    assert reaches(pool, "pod2"), "machine 1 cannot tell it from machine 2"
    rules = for_pods(pods_table_name("default"), parse(MACHINES), [])
    pool.shell(2, f"nft '{rules}'")
    assert not reaches(pool, "pod2")
    assert reaches(pool, "2")


def test_a_removed_machine_keeps_only_its_open_connections(pool: Pool) -> None:
    pool.shell(1, listed(*MACHINES, HUB))
    wait_for("the new one is let in", partial(reaches, pool, "hub"))
    call = (_LAST_FRAGMENT | len(_CALL)).to_bytes(4) + _CALL
    command = ["ip", "netns", "exec", pool.network(BRIDGE), sys.executable, "-c", TALK]
    with subprocess.Popen(
        [*command, address(1), str(GLUSTERD_PORT), call.hex()],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as talk:
        assert talk.stdout
        assert talk.stdout.readline() == "connected\n"
        pool.shell(1, listed(*MACHINES))
        wait_for("it is not let in again", lambda: not reaches(pool, "hub"))
        assert talk.communicate("now\n", 60)[0] == "answered\n"


def test_a_flushed_table_is_restored_and_others_are_left_alone(pool: Pool) -> None:
    pool.shell(1, "nft flush ruleset; nft add table inet theirs")
    wait_for("it is there again", lambda: TABLE in pool.shell(1, "nft list tables"))
    assert not reaches(pool, "hub")
    assert "inet theirs" in pool.shell(1, "nft list tables")
