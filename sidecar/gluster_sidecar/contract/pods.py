"""What both the stack and the sidecars read from any pod. Pure."""

from collections.abc import Mapping
from typing import Any


def has_ended(pod: Mapping[str, Any]) -> bool:
    """Such a pod never runs again. A graceful shutdown or an eviction by the kubelet leaves it behind."""
    return (pod.get("status") or {}).get("phase") in ("Succeeded", "Failed")


def conditions(item: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """Returns those of a pod, a Node or a Job, by their type."""
    return {entry["type"]: entry for entry in (item.get("status") or {}).get("conditions") or ()}


def is_ready(item: Mapping[str, Any]) -> bool:
    """For a pod or a Node."""
    return conditions(item).get("Ready", {}).get("status") == "True"


def node_name_of(pod: Mapping[str, Any]) -> str:
    """Also knows it for a pending pod of a DaemonSet, which names the Kubernetes node by affinity."""
    affinity = (pod["spec"].get("affinity") or {}).get("nodeAffinity") or {}
    match affinity.get("requiredDuringSchedulingIgnoredDuringExecution"):
        case {"nodeSelectorTerms": [{"matchFields": [{"operator": "In", "values": [str(node_name)]}]}]}:
            return node_name
    return str(pod["spec"].get("nodeName") or "")


def is_unreachable(node: Mapping[str, Any]) -> bool:
    """Whether the kubelet of this Node has stopped reporting."""
    return conditions(node).get("Ready", {}).get("status") == "Unknown"


def takes_pod(node: Mapping[str, Any], spec: Mapping[str, Any]) -> bool:
    """Whether this Node suits the `nodeSelector` and the `tolerations` of a pod. One that is down or cordoned
    never does."""
    labels, taints = node["metadata"].get("labels") or {}, (node.get("spec") or {}).get("taints") or ()
    return (spec.get("nodeSelector") or {}).items() <= labels.items() and all(
        taint["effect"] == "PreferNoSchedule"
        or any(_tolerates(toleration, taint) for toleration in spec.get("tolerations") or ())
        for taint in taints
    )


def _tolerates(toleration: Mapping[str, Any], taint: Mapping[str, Any]) -> bool:
    return (
        not taint["key"].startswith("node.kubernetes.io/")
        and all(toleration.get(field) in (None, "", taint[field]) for field in ("key", "effect"))
        and (toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", ""))
    )
