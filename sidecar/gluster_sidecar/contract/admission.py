"""The dry run that tells whether a cluster admits our privileged pods. It also meets the cluster's default
Pod Security level and its policy engines, which no label shows. Pure."""

from __future__ import annotations

import re
from typing import Any, Final

STAND_IN_NAMESPACE: Final = "default"
"""Takes the dry run while the storage's namespace does not exist."""
STAND_IN_REFUSES: Final = f"the cluster refuses privileged pods at least in namespace {STAND_IN_NAMESPACE}"
PRIVILEGED_POD: Final[dict[str, Any]] = {
    "hostNetwork": True,
    "hostPID": True,
    "containers": [
        {
            "name": "client",
            "image": "gluster-stack:1",
            "securityContext": {"privileged": True},
            "resources": {"requests": {"cpu": "10m", "memory": "64Mi"}},
        }
    ],
    "volumes": [{"name": "kubelet", "hostPath": {"path": "/var/lib/kubelet"}}],
}


def dry_run(namespace: str, template: dict[str, Any] | None = None) -> tuple[str, dict[str, Any]]:
    """Returns the path and the body to post. Policies, ours too, know a template's pods by their labels."""
    template = template or {"metadata": {}, "spec": PRIVILEGED_POD}
    pod = {**template, "metadata": {**template["metadata"], "generateName": "gluster-check-"}}
    return f"/api/v1/namespaces/{namespace}/pods?dryRun=All", pod


def is_pod_security(refusal: str) -> bool:
    """A namespace's label lifts this refusal. All admission plugins answer with the same status."""
    return "violates PodSecurity" in refusal


def is_autopilot(refusal: str) -> bool:
    """No namespace is exempt from this refusal."""
    return bool(re.search("autopilot|autogke", refusal, re.IGNORECASE))


def way_out(refusal: str, namespace: str) -> str:
    """Returns nothing if the refusal is not about privileges, such as for a missing permission."""
    if is_pod_security(refusal):
        label = "pod-security.kubernetes.io/enforce=privileged"
        return f"Allow them: kubectl label --overwrite namespace {namespace} {label}"
    if is_autopilot(refusal):
        return "GKE Autopilot cannot run the storage: use a Standard cluster"
    if re.search("privileged|host.?(network|pid|path|namespace)", refusal, re.IGNORECASE):
        return f"Exempt namespace {namespace} from that policy"
    return ""
