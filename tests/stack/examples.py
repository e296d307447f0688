"""Two example storage clusters, and helpers to inspect them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from tests.stack.recording import CONTROLLER, Recording

POOL = "gcp:container/nodePool:NodePool"
NODES = (1, 2, 3, 4)
ODD: dict[str, Any] = {
    "node_count": 3,
    "replication": 3,
    "environment": "prod",
    "namespace": "storage",
    "create_namespace": True,
    "cluster_name": "files",
    "cluster_port": 2222,
    "access": "open",
    "encryption": "none",
    "client_networks": ("10.1.0.0/16", "192.0.2.7"),
    "volume_name": "shared",
    "brick_name": "bricks",
    "disk_size_gb": 50,
    "disk_type": "hyperdisk-balanced",
    "disk_iops": 5000,
    "disk_throughput": 200,
    "disk_key": "projects/p/locations/us-east1/keyRings/r/cryptoKeys/k",
    "disk_labels": {"cost-centre": "42"},
    "file_system": "xfs",
    "image": "registry.example/gluster:1",
    "image_pull_policy": "Always",
    "image_pull_secrets": ("registry",),
    "architectures": ("amd64",),
    "client_node_selector": {"clients": "yes"},
    "cluster_domain": "example.internal",
    "kubelet_folder": "/var/lib/k0s/kubelet",
    "sleep_seconds": 7,
    "unhealthy_seconds": 70,
    "node_selector": {"pool": "storage"},
    "zones": ("us-east1-b", "us-east1-c", "us-east1-d"),
    "spare_count": 1,
    "arbiter": True,
    "grace_seconds": 600,
    "profile": "small-files",
    "volume_options": {"network.ping-timeout": 7, "performance.nl-cache": False},
    "disk_prefix": "files",
    "snapshot_hours": 6,
    "snapshot_days": 3,
    "protect_disks": False,
    "sample_app": True,
    "tolerations": ({"key": "storage", "operator": "Exists", "effect": "NoSchedule"},),
    "priority_class": "storage-first",
    "glusterd_requests": {"cpu": 1, "memory": "1Gi"},
    "glusterd_limits": {"memory": "2Gi"},
    "sidecar_requests": {"cpu": "30m"},
    "sidecar_limits": {"cpu": 2},
    "monitoring": "prometheus-operator",
    "monitoring_labels": {"release": "metrics"},
    "log_level": "debug",
    "runbook_url": "https://git.example/runbooks",
}
"""No value is a default, so the tests notice code that ignores a setting."""


def template(recording: Recording, node: int) -> Mapping[str, Any]:
    found: Mapping[str, Any] = recording.manifest(CONTROLLER, f"gluster-{node}")["spec"]["template"]
    return found


def container(recording: Recording, name: str, node: int = 1) -> Mapping[str, Any]:
    (found,) = [c for c in template(recording, node)["spec"]["containers"] if c["name"] == name]
    return dict(found)


def environ(container: Mapping[str, Any]) -> dict[str, str]:
    """The variables as a process in the container has them."""
    of_pod = {"metadata.name": "gluster-1-abcde", "metadata.uid": "uid-1"}
    return {
        item["name"]: item["value"] if "value" in item else of_pod[item["valueFrom"]["fieldRef"]["fieldPath"]]
        for item in container["env"]
    }


def strings(value: object) -> list[str]:
    if isinstance(value, Mapping):
        return [s for item in value.items() for s in strings(list(item))]
    if isinstance(value, list):
        return [s for item in value for s in strings(item)]
    return [value] if isinstance(value, str) else []


def app_labels(cluster_name: str) -> dict[str, str]:
    """Returns the labels that Kubernetes recommends, as every object has them."""
    own = {"name": "gluster-stack", "instance": cluster_name, "managed-by": "pulumi"}
    return {f"app.kubernetes.io/{key}": value for key, value in own.items()}
