"""Finds the machines of the nodes, so that a roll leaves each node and its disk where they are."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from gluster_sidecar.contract import CLUSTER_LABEL, TEMPLATE_ANNOTATION
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

from gluster_stack.connection import Object
from gluster_stack.connection.kubectl import Kubectl, Unreadable


@dataclass(frozen=True, slots=True)
class Placement:
    """A node as it is deployed."""

    mark: str
    """The mark of its controller's template."""
    preferred: str
    """The machine that this template prefers, if any."""
    current: str
    """The machine of its pod, if it has one."""

    def machine_for(self, mark: str) -> str:
        """Returns the machine that a template with that mark prefers. Only a template that changes anyway
        follows the pod, so that a growth touches no existing controller."""
        return self.preferred if mark == self.mark else self.current or self.preferred


def read_placements(namespace: str, cluster_name: str, context: str | None = None) -> dict[str, Placement]:
    """Returns the placements by the controller's name, or none if `kubectl` cannot tell."""
    query = {"labelSelector": f"{CLUSTER_LABEL}={cluster_name}"}
    try:
        kubectl, within = Kubectl.find(context), f"/api/v1/namespaces/{namespace}"
        controllers = kubectl.items(f"{within}/replicationcontrollers", query)
        return placements(controllers, kubectl.items(f"{within}/pods", query) if controllers else ())
    except (Unreadable, *MALFORMED_OBJECT_ERRORS):
        return {}


def placements(controllers: Sequence[Object], pods: Sequence[Object]) -> dict[str, Placement]:
    """Raises one of `MALFORMED_OBJECT_ERRORS`."""
    machines = {
        owner["name"]: pod["spec"]["nodeName"]
        for pod in sorted(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])
        for owner in pod["metadata"].get("ownerReferences", ())
        if pod["spec"].get("nodeName")
    }
    placements = {}
    for controller in controllers:
        name, template = controller["metadata"]["name"], controller["spec"]["template"]
        affinity = template["spec"]["affinity"].get("nodeAffinity", {})
        terms = affinity.get("preferredDuringSchedulingIgnoredDuringExecution")
        placements[name] = Placement(
            mark=template["metadata"]["annotations"][TEMPLATE_ANNOTATION],
            preferred=terms[0]["preference"]["matchFields"][0]["values"][0] if terms else "",
            current=machines.get(name, ""),
        )
    return placements
