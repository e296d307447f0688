"""The specs of the check's objects. Its pods meet the Pod Security level `restricted`. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract import DOMAIN

LABEL: Final = f"{DOMAIN}/check"
CONTAINER: Final = "probe"
PROBE_FOLDER: Final = "/probe"
PROBE_FILE: Final = "probe.py"
NOBODY: Final = 65534


def owner_pod(client: Object) -> Object:
    """It is never scheduled, so it takes no room and depends on no node."""
    return {**_pod(client, {}), "schedulingGates": [{"name": LABEL}]}


def probe_pod(client: Object, node_name: str, config_map: str, claims: Mapping[str, str]) -> Object:
    """`claims` has a PVC's name for each folder."""
    volumes = {folder: {"persistentVolumeClaim": {"claimName": name}} for folder, name in claims.items()}
    return {
        **_pod(client, {PROBE_FOLDER: {"configMap": {"name": config_map}}, **volumes}),
        "nodeName": node_name,  # bypasses the scheduler, which might preempt a pod to make room
        "tolerations": [{"operator": "Exists"}],
        "securityContext": {"runAsUser": NOBODY, "runAsGroup": NOBODY, "fsGroup": NOBODY},
    }


def claim(storage_class: str, size: int, mode: str = "ReadWriteMany") -> Object:
    resources = {"requests": {"storage": str(size)}}
    return {"storageClassName": storage_class, "accessModes": [mode], "resources": resources}


def _pod(client: Object, volumes: Mapping[str, Object]) -> Object:
    container = {
        "name": CONTAINER,
        **{key: client["containers"][0][key] for key in ("image", "imagePullPolicy")},
        "args": ["sleep", "infinity"],
        "securityContext": {
            "runAsNonRoot": True,
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        # Fits a node whose resources are all requested, and has the fields that a ResourceQuota demands.
        "resources": {"requests": {"cpu": "0", "memory": "0"}, "limits": {"cpu": "1", "memory": "128Mi"}},
        "volumeMounts": [{"name": folder[1:], "mountPath": folder} for folder in volumes],
    }
    return {
        "imagePullSecrets": client.get("imagePullSecrets"),
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 0,  # or the pod of a dead node would stay, and keep the PVC
        "containers": [container],
        "volumes": [{"name": folder[1:], **volume} for folder, volume in volumes.items()],
    }
