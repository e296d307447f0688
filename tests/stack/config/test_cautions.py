"""Settings that are accepted with a warning."""

from __future__ import annotations

from dataclasses import replace

import pytest

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.config.cautions import OUTSIDE_CLIENTS, SHARED_NAMESPACE, UNFILTERED_PODS, cautions
from gluster_stack.config.validation import problem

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


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("cluster.nufa", True),
        ("cluster.switch", "Enable"),
        ("cluster.switch", "*.jpg:a"),
        ("cluster.use-anonymous-inode", "no"),
        ("storage.gfid2path", "off"),
    ],
)
def test_an_option_that_the_patches_cannot_work_with_is_not_applied(key: str, value: object) -> None:
    args = replace(THREE, volume_options={key: value, "network.ping-timeout": 5})
    assert problem(args, "volume_options", args.volume_options) == []
    assert args.options() == {"network.ping-timeout": "5"}
    (warning,) = cautions(args)
    assert warning.startswith(f"volumeOptions has {key} ")
    assert "is not applied" in warning


def test_such_an_option_may_be_set_to_its_default() -> None:
    args = replace(THREE, volume_options={"cluster.nufa": "disable", "storage.gfid2path": True})
    assert args.options() == {"cluster.nufa": "disable", "storage.gfid2path": "on"}
    assert list(cautions(args)) == []


def test_a_retention_has_no_effect_on_append_only_backups() -> None:
    for backup in ({"appendOnly": "true"}, {"appendOnly": "false", "keepDaily": "3"}):
        assert list(cautions(replace(THREE, backup=backup))) == []
    (caution,) = cautions(replace(THREE, backup={"appendOnly": "true", "keepDaily": "3"}))
    assert "have no effect" in caution
