"""The hosts file of the holder: members that come, go and move, with and without Kubernetes."""

from __future__ import annotations

import random
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from gluster_sidecar.contract import NODE_LABEL
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.csi.holder import hosts_file
from gluster_sidecar.csi.holder.hosts_file import Names
from gluster_sidecar.errors import ApiError

SERVICE = "glusterfs-cluster.default.svc.cluster.local"


def pod(node: int, address: str | None, born: str = "2026-01-01T00:00:00Z") -> dict[str, Any]:
    meta = {"name": f"gluster-{node}-{born}", "labels": {NODE_LABEL: str(node)}, "creationTimestamp": born}
    return {"metadata": meta, "status": {"phase": "Running", **({"hostIP": address} if address else {})}}


def entry(*addresses: str) -> dict[str, Any]:
    return {"metadata": {}, "endpoints": [{"addresses": [address]} for address in addresses]}


class Cluster:
    def __init__(self) -> None:
        self.pods: list[dict[str, Any]] | None = []
        self.slices: list[dict[str, Any]] | None = []

    def _of(self, found: list[dict[str, Any]] | None) -> list[dict[str, Any]]:
        if found is None:
            raise ApiError("away")
        return found

    def names(self, file: Path, *more: Any) -> Names:
        return Names(Settings(), lambda: self._of(self.pods), lambda: self._of(self.slices), file, *more)


def lines(file: Path) -> list[str]:
    return [line.rstrip() for line in file.read_text().splitlines() if not line.startswith("#")]


@pytest.fixture
def file(tmp_path: Path) -> Path:
    hosts = tmp_path / "hosts"
    hosts.write_text("127.0.0.1 localhost\n")
    return hosts


def test_member_and_service_addresses_are_written(file: Path) -> None:
    cluster = Cluster()
    cluster.pods = [pod(1, "10.0.0.1"), pod(2, "10.0.0.2"), pod(3, None)]
    cluster.slices = [entry("10.0.0.2", "10.0.0.1")]
    cluster.names(file).refresh()
    assert lines(file) == [
        "10.0.0.1\tgluster-1.default.svc.cluster.local",
        "10.0.0.2\tgluster-2.default.svc.cluster.local",
        "239.0.0.3\tgluster-3.default.svc.cluster.local",
        "127.0.0.1 localhost",
        f"10.0.0.1\t{SERVICE}",
        f"10.0.0.2\t{SERVICE}",
    ]


def test_a_member_whose_pod_has_ended_has_a_name(file: Path) -> None:
    cluster = Cluster()
    cluster.pods = [pod(1, "10.0.0.1"), pod(2, "10.0.0.2") | {"status": {"phase": "Failed"}}]
    cluster.names(file).refresh()
    assert "239.0.0.2\tgluster-2.default.svc.cluster.local" in lines(file)


def test_a_member_that_moved_has_its_new_address_only(file: Path) -> None:
    cluster = Cluster()
    cluster.pods = [pod(1, "10.0.0.1")]
    found = cluster.names(file)
    found.refresh()
    cluster.pods = [pod(1, "10.0.0.9", "2026-02-01T00:00:00Z"), pod(1, "10.0.0.1")]
    found.refresh()
    assert lines(file) == ["10.0.0.9\tgluster-1.default.svc.cluster.local", "127.0.0.1 localhost"]


def test_names_that_kubernetes_no_longer_lists_are_kept(file: Path) -> None:
    cluster = Cluster()
    cluster.pods, cluster.slices = [pod(1, "10.0.0.1")], [entry("10.0.0.1")]
    found = cluster.names(file)
    found.refresh()
    before = file.read_text()
    cluster.pods, cluster.slices = None, []
    found.refresh()
    assert file.read_text() == before


def test_a_shorter_file_keeps_no_trailing_old_content(file: Path) -> None:
    cluster = Cluster()
    cluster.slices = [entry("10.0.0.1", "10.0.0.2")]
    found = cluster.names(file)
    found.refresh()
    cluster.slices = [entry("10.0.0.2")]
    found.refresh()
    assert lines(file)[1:] == [f"10.0.0.2\t{SERVICE}"]


def test_an_unready_address_is_not_a_server() -> None:
    away = {"endpoints": [{"addresses": ["10.0.0.1"], "conditions": {"ready": False}}]}
    assert hosts_file.serving([away, entry("10.0.0.2"), {"endpoints": None}]) == ["10.0.0.2"]


class Probes:
    """A fake probe that decides which servers respond and records which were probed."""

    def __init__(self, alive: Callable[[str], bool] = lambda name: True) -> None:
        self.alive, self.asked = alive, list[str]()

    def __call__(self, name: str) -> bool:
        self.asked.append(name)
        return self.alive(name)


def member(number: int) -> str:
    return f"gluster-{number}.default.svc.cluster.local"


def started(file: Path, members: int, serving: int, probes: Probes, seed: int = 1) -> Names:
    """Returns the `Names` of a holder that knows `members` members. The first `serving` of them serve."""
    cluster = Cluster()
    cluster.pods = [pod(n, f"10.0.{n // 250}.{n % 250}") for n in range(1, members + 1)]
    cluster.slices = [entry(*(f"10.0.{n // 250}.{n % 250}" for n in range(1, serving + 1)))]
    found = cluster.names(file, probes, random.Random(seed))
    found.refresh()
    return found


def test_responding_servers_are_listed_first(file: Path) -> None:
    servers = started(file, 3, 3, Probes(lambda name: name == member(2))).servers()
    assert servers[0] == member(2)
    assert sorted(servers[1:]) == sorted([SERVICE, member(1), member(3)])


def test_the_service_is_the_fallback_if_no_server_is_known(file: Path) -> None:
    assert started(file, 2, 0, Probes()).servers()[0] == SERVICE
    assert started(file, 0, 0, Probes()).servers() == [SERVICE, member(1), member(2)]


def test_only_serving_members_are_listed(file: Path) -> None:
    """A member that has not joined yet knows no volume, and a client that asks it exits."""
    servers = started(file, 6, 2, Probes()).servers()
    assert sorted(servers) == sorted([member(1), member(2), SERVICE])
    assert servers[-1] == SERVICE


def test_clients_contact_few_of_a_thousand_members_and_spread_the_load(file: Path) -> None:
    named = set[str]()
    for seed in range(40):
        probes = Probes()
        servers = started(file, 1000, 1000, probes, seed).servers()
        assert len(probes.asked) <= hosts_file.MOST_ASKED
        assert len(servers) == len(set(servers)) == hosts_file.MOST_NAMED
        assert SERVICE in servers, "the way to all the others"
        named |= set(servers)
    assert len(named) > 200


def test_members_that_do_not_answer_are_named_after_all_others(file: Path) -> None:
    servers = started(file, 1000, 1000, Probes(lambda name: name == SERVICE)).servers()
    assert servers[0] == SERVICE
    assert len(servers) == hosts_file.MOST_NAMED


def test_a_hanging_name_lookup_blocks_no_start(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The resolver takes no timeout."""
    monkeypatch.setattr(hosts_file, "PROBE_SECONDS", 0.05)
    resolved = threading.Event()
    probes = Probes(lambda name: name != member(2) and resolved.wait())
    found = started(file, 3, 3, probes)
    try:
        for _ in range(5):
            assert len(found.servers()) == 4
        assert sorted(set(probes.asked) - {member(2)}) == sorted([SERVICE, member(1), member(3)])
        assert all(probes.asked.count(name) == 1 for name in set(probes.asked) - {member(2)})
    finally:
        resolved.set()
