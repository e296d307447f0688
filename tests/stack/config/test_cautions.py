"""Settings that admit more clients, or fewer, than the user expects."""

from __future__ import annotations

from dataclasses import replace

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.config.cautions import OUTSIDE_CLIENTS, SHARED_NAMESPACE, UNFILTERED_PODS, cautions

THREE = GlusterClusterArgs(project="p", zone="z", node_count=3, replication=3, namespace="storage")


def test_encryption_locks_out_clients_outside_of_the_cluster() -> None:
    args = replace(THREE, client_networks=("10.1.0.0/16",))
    assert list(cautions(args)) == []
    assert list(cautions(replace(args, encryption="tls"))) == [OUTSIDE_CLIENTS]


def test_only_encryption_keeps_out_the_pods_of_machines_that_cannot_run_the_image() -> None:
    args = replace(THREE, architectures=("amd64",))
    assert list(cautions(args)) == [UNFILTERED_PODS]
    assert list(cautions(replace(args, encryption="tls"))) == []


def test_the_namespace_default_gets_a_warning() -> None:
    assert list(cautions(replace(THREE, namespace="default"))) == [SHARED_NAMESPACE]
