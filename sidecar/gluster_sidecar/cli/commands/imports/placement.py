"""Where the Jobs of an import may run. Functions raise Unavailable."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from http import HTTPStatus

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.kube.parse.claims import claims_of
from gluster_sidecar.contract import NODE_LABEL, driver_name
from gluster_sidecar.contract.attachments import is_exclusive, is_single_node
from gluster_sidecar.contract.pods import has_ended
from gluster_sidecar.operations.lookup import VOLUMES, find

from .jobs import LABEL


@dataclass(frozen=True, slots=True)
class _Use:
    """A pod's use of a PVC that is meant for one node."""

    claim: str
    pod: str
    node_name: str
    excludes_others: bool


def tolerations(storage: Source, taints: Iterable[str]) -> tuple[Object, ...]:
    """Adds to those of the storage nodes. The clients' would admit a Job to cordoned and dead Kubernetes
    nodes."""
    pods = storage.get(f"/api/v1/namespaces/{storage.namespace}/pods", {"labelSelector": NODE_LABEL})["items"]
    inherited = pods[0]["spec"].get("tolerations", ()) if pods else ()
    return (*inherited, *({"key": key, "operator": "Exists"} for key in taints))


def node_name_for(storage: Source, namespace: str, claims: Sequence[Object]) -> str:
    """Returns the Kubernetes node to which pods tie these PVCs; empty if any will do."""
    pods = storage.get(f"/api/v1/namespaces/{namespace}/pods", {"labelSelector": f"!{LABEL}"})["items"]
    # A pending pod has its volumes too while it pulls its image or runs its init containers.
    pods = [pod for pod in pods if pod["spec"].get("nodeName") and not has_ended(pod)]
    pods.sort(key=lambda pod: (pod["status"]["phase"] != "Running", pod["metadata"]["creationTimestamp"]))
    uses = [use for claim in claims if (use := _use(storage, claim, pods))]
    binding = [use for use in uses if use.excludes_others]
    if len({use.node_name for use in binding}) > 1:
        both = ", and ".join(f"pod {use.pod} has PVC {use.claim} on {use.node_name}" for use in binding)
        raise Unavailable(f"{both}; each PVC allows one node, so stop one of the pods first")
    return next((use.node_name for use in binding or uses), "")


def _use(storage: Source, claim: Object, pods: Iterable[Object]) -> _Use | None:
    name, modes = claim["metadata"]["name"], claim["spec"]["accessModes"]
    pod = next((pod for pod in pods if name in claims_of(pod).values()), None)
    if pod is None or "ReadWriteMany" in modes:
        return None
    if "ReadWriteOncePod" in modes:
        raise Unavailable(f"PVC {name} is ReadWriteOncePod: stop pod {pod['metadata']['name']} first")
    volume = _volume(storage, claim)
    if volume and volume["spec"].get("csi", {}).get("driver") == driver_name(storage.namespace):
        excludes_others = is_exclusive(volume, claim)
    else:
        excludes_others = is_single_node(modes)
    return _Use(name, pod["metadata"]["name"], pod["spec"]["nodeName"], excludes_others)


def _volume(storage: Source, claim: Object) -> Object | None:
    """A team may not read it."""
    try:
        return find(storage, VOLUMES, claim["spec"].get("volumeName", ""))
    except Unavailable as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        return None
