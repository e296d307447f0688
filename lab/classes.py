"""StorageClasses with real provisioners, for stacks that set `storageClass` instead of Google's disks.

`local-path` is the class of k3s and kind: a folder on the pod's machine. `standard-rwo` is that of GKE:
Kubernetes' external-provisioner asks the stand-in disk driver for a disk. Both run in the hub.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any, Final

from lab.images import PRODUCT
from lab.objects import DISK_DRIVER
from lab.paths import Paths

LOCAL: Final = "local-path"
NETWORK: Final = "standard-rwo"
FOLDER: Final = "var/lib/local-path"
"""Where a machine keeps its local volumes. The provisioner's default, in /opt, would be the host's."""
_NAMESPACE: Final = "kube-system"


def commands(paths: Paths, csi_provisioner: Path, local_path_provisioner: Path) -> dict[str, list[str]]:
    """Returns the command of each provisioner."""
    access = f"--kubeconfig={paths.pki / 'hub.kubeconfig'}"
    return {
        "csi-provisioner": [
            *(str(csi_provisioner), access, f"--csi-address={paths.sockets / 'csi.sock'}"),
            *("--extra-create-metadata", "--default-fstype=ext4", "--strict-topology"),
        ],
        "local-path-provisioner": [
            *(str(local_path_provisioner), "start", access),
            *(f"--namespace={_NAMESPACE}", "--service-account-name=default"),
        ],
    }


def all_objects() -> str:
    """One document for `kubectl apply`."""
    network = {**_storage_class(NETWORK, DISK_DRIVER), "allowVolumeExpansion": True}
    items = [_storage_class(LOCAL, "rancher.io/local-path"), network, _local_path_settings()]
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": items})


def _storage_class(name: str, provisioner: str) -> dict[str, Any]:
    return {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": name},
        "provisioner": provisioner,
        "volumeBindingMode": "WaitForFirstConsumer",
        "reclaimPolicy": "Delete",
    }


def _local_path_settings() -> dict[str, Any]:
    """The provisioner's defaults, but its helper pods run the only image that the lab has."""
    places = [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": [f"/{FOLDER}"]}]
    container = {"name": "helper", "image": PRODUCT, "imagePullPolicy": "IfNotPresent"}
    helper = {"metadata": {"name": "helper"}, "spec": {"containers": [container]}}
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "local-path-config", "namespace": _NAMESPACE},
        "data": {
            "config.json": json.dumps({"nodePathMap": places}),
            "helperPod.yaml": json.dumps(helper),
            "setup": 'mkdir -m 0777 -p "$VOL_DIR"',
            "teardown": 'rm -rf "$VOL_DIR"',
        },
    }
