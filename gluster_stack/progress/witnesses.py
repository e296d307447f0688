"""What a preview says of the witnesses: their disks, their filling, and a lack of Kubernetes nodes. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from gluster_sidecar.contract import NODE_LABEL
from gluster_sidecar.contract.amounts import count
from gluster_sidecar.contract.pods import has_ended, takes_pod
from gluster_sidecar.contract.witnesses import FIRST_WITNESS

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.connection import Object
from gluster_stack.values.outputs import known_part


def new_disks(args: GlusterClusterArgs, sets: int) -> str:
    """Describes the witnesses of that many new sets."""
    size_gb = args.size_gb(args.witnesses()[0])
    return f"{count(sets, 'witness', 'witnesses')} with a disk of {size_gb} GB{' each' if sets > 1 else ''}"


def first_disks(args: GlusterClusterArgs, sets: int) -> str:
    return f"For a quorum of each pair of copies, `up` adds {new_disks(args, sets)}."


def shared_node(args: GlusterClusterArgs, kube_nodes: Sequence[Object], pods: Sequence[Object]) -> str:
    """Warns if only two Kubernetes nodes can run storage pods. `pods` are those that exist already."""
    placed = {
        pod["metadata"]["labels"][NODE_LABEL]: pod["spec"]["nodeName"]
        for pod in pods
        if pod["spec"].get("nodeName") and not has_ended(pod)
    }
    spec = {
        "nodeSelector": known_part(args.node_selector),
        "tolerations": [*map(known_part, args.tolerations)],
    }
    usable = {node["metadata"]["name"] for node in kube_nodes if takes_pod(node, spec)} | {*placed.values()}
    if len(usable) != 2:
        return ""
    name = placed.get(str(FIRST_WITNESS)) or placed.get("1") or "the node of gluster-1"
    return (
        f"Only two Kubernetes nodes take storage pods, so the witness shares {name} with a copy. No write is"
        " lost if that node fails, but the volume stops until it is back. The other node may fail. With a"
        " third node, any one may."
    )
