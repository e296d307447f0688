"""The nodes that can mount the volume, reduced to what the checks need."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source
from gluster_sidecar.common.kube.paging import list_pages
from gluster_sidecar.contract.kubelet import NO_NODES
from gluster_sidecar.contract.pods import is_ready

PAGE: Final = 100


@dataclass(frozen=True, slots=True)
class KubeNode:
    name: str
    kernel: str
    architecture: str
    is_ready: bool
    taints: frozenset[str]
    """The keys of those that keep pods away."""
    address: str
    """The one that pods on the host's network get."""


def read_nodes(source: Source, client: Object | None, selector: str) -> list[KubeNode]:
    """`client` is the spec of the clients' pods, if the storage is installed. Raises Unavailable."""
    query = {"labelSelector": ",".join(filter(None, (*_requirements(client or {}), selector)))}
    pages = list_pages(source.get, "/api/v1/nodes", PAGE, query)
    return [_kube_node(node) for page in pages for node in page["items"]]


def _requirements(client: Object) -> Iterator[str]:
    yield "kubernetes.io/os=linux"
    yield from (f"{key}!={value}" for key, value in NO_NODES.items())
    yield from (f"{key}={value}" for key, value in client.get("nodeSelector", {}).items())
    affinity = client.get("affinity", {}).get("nodeAffinity", {})
    if required := affinity.get("requiredDuringSchedulingIgnoredDuringExecution"):
        for term in required["nodeSelectorTerms"][0].get("matchExpressions", ()):
            if term["operator"] in ("In", "NotIn"):
                yield f"{term['key']} {term['operator'].lower()} ({','.join(term['values'])})"


def _kube_node(node: Object) -> KubeNode:
    status, taints = node["status"], node["spec"].get("taints", ())
    addresses = (entry["address"] for entry in status.get("addresses", ()) if entry["type"] == "InternalIP")
    return KubeNode(
        name=node["metadata"]["name"],
        kernel=status["nodeInfo"]["kernelVersion"],
        architecture=status["nodeInfo"]["architecture"],
        is_ready=is_ready(node),
        taints=frozenset(taint["key"] for taint in taints if taint["effect"] != "PreferNoSchedule"),
        address=next(addresses, ""),
    )
