"""Which copies a client prefers to read."""

import threading
from types import SimpleNamespace

import pytest
from gluster_sidecar.contract import NODE_LABEL, claims, mount_options
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.holder import zones
from gluster_sidecar.csi.holder.supervisor import Clients
from gluster_sidecar.csi.holder.targets import client_options
from gluster_sidecar.errors import ApiError


def pod(node, machine, year=2025):
    metadata = {
        "name": f"gluster-{node}",
        "uid": f"{node}-{year}",
        "labels": {NODE_LABEL: str(node)},
        "creationTimestamp": f"{year}-01-01T00:00:00Z",
    }
    return {"metadata": metadata, "spec": {"nodeName": machine} if machine else {}}


class Cluster:
    """Three storage nodes on m1 to m3, as the holder on `machine` sees them."""

    def __init__(self, machine="own", **changes):
        self.machines = {"own": "a", "m1": "a", "m2": "b", "m3": "a", **changes}
        self.pods = [pod(node, f"m{node}") for node in (1, 2, 3)]
        self.asked, self.error = [], None
        self.near_hosts = zones.Zones(self, machine, lambda: self.pods, "host{}".format).near_hosts

    def get(self, path, query):
        self.asked.append(machine := path.removeprefix("/api/v1/nodes/"))
        if self.error or machine not in self.machines:
            raise self.error or ApiError("not found", 404)
        zone = self.machines[machine]
        return {"metadata": {"labels": {zones.ZONE_LABEL: zone}} if zone else {}}


@pytest.mark.parametrize(
    ("machines", "hosts"),
    [
        ({}, ["host1", "host3"]),
        ({"own": "b"}, ["host2"]),
        ({"own": "c"}, []),
        ({"m2": "a"}, []),
        ({"m1": ""}, ["host3"]),
        ({"own": "", "m1": ""}, []),
    ],
)
def test_the_nodes_of_the_own_zone_are_preferred_to_others(machines, hosts):
    assert Cluster(**machines).near_hosts() == hosts


def test_a_holder_that_is_not_told_its_machine_asks_nothing():
    cluster = Cluster(machine="")
    assert (cluster.near_hosts(), cluster.asked) == ([], [])


def test_a_deleted_machine_hides_no_others():
    cluster = Cluster()
    del cluster.machines["m1"]
    assert cluster.near_hosts() == ["host3"]


def test_only_the_machines_of_new_pods_are_read_again():
    cluster = Cluster(m4="b")
    cluster.near_hosts()
    cluster.asked.clear()
    cluster.pods = [pod(1, "m4", 2026), *cluster.pods[:2], pod(3, None, 2026)]
    assert (cluster.near_hosts(), cluster.asked) == (["host3"], ["own", "m4"])


def test_after_an_error_the_last_known_hosts_count():
    cluster, refusal = Cluster(), ApiError("forbidden", 403)
    for cluster.error, hosts in ((refusal, []), (None, ["host1", "host3"]), (refusal, ["host1", "host3"])):
        assert cluster.near_hosts() == hosts


def test_a_silent_api_holds_up_no_client(monkeypatch):
    monkeypatch.setattr(zones, "WAIT_SECONDS", 0.01)
    cluster, answers = Cluster(), threading.Event()
    cluster.get = lambda *_: answers.wait() and {"metadata": {}}
    assert cluster.near_hosts() == []
    answers.set()


@pytest.mark.parametrize(
    "use",
    [Use("", "data", claims.FOLDER), Use("", "data", "", options=("xlator-option=*.read-hash-mode=3",))],
)
def test_a_client_with_its_own_choice_of_the_copy_keeps_it(use):
    assert zones.near_arguments(mount_options.arguments(client_options(use)), lambda: ["host1"]) == []


def test_other_hosts_reach_the_next_process_of_the_same_client(tmp_path):
    hosts, use = [], Use("", "data", claims.directory("pvc-1"))
    clients = Clients(tmp_path, tmp_path, SimpleNamespace(), list, lambda: hosts)
    client = clients.of(use)
    assert "near-hosts" not in " ".join(client.command(["member"]))
    hosts += ["host1", "host3"]
    assert clients.of(use) is client
    assert "--xlator-option=*-replicate-*.near-hosts=host1,host3" in client.command(["member"])
