"""Settings that admit more clients, or fewer, than the user expects."""

from __future__ import annotations

from dataclasses import replace

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.cautions import OUTSIDE_CLIENTS, UNFILTERED_PODS, cautions

THREE = GlusterClusterArgs(project="p", zone="z", node_count=3, replication=3)


def test_encryption_locks_out_clients_outside_of_the_cluster() -> None:
    args = replace(THREE, client_networks=("10.1.0.0/16",))
    assert list(cautions(args)) == []
    assert list(cautions(replace(args, encryption="tls"))) == [OUTSIDE_CLIENTS]


def test_only_encryption_keeps_out_the_pods_of_machines_without_a_client() -> None:
    args = replace(THREE, client_node_selector={"mounts": "yes"})
    assert list(cautions(args)) == [UNFILTERED_PODS]
    assert list(cautions(replace(args, encryption="tls"))) == []
