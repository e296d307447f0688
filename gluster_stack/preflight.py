"""Refuses settings that the Kubernetes cluster cannot run, before any disk is declared.

A storage that runs is checked only for what changes, so that a lost node never blocks a repair.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import pulumi
from gluster_sidecar.contract import CLIENT, CLUSTER_LABEL, admission, disk_classes
from gluster_sidecar.contract.amounts import count, first_few

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.connection import Object
from gluster_stack.connection.api import StackApi, Unreadable
from gluster_stack.values.outputs import known_part

TITLE: Final = "the Kubernetes cluster cannot run this storage:"
OVERRIDE: Final = "If an autoscaler or this program provides what is missing, set checkCluster to false."
EXT4: Final = (
    "the StorageClass {name} formats its disks with ext4, so a clone and a PVC's first snapshot copy every"
    " byte, and take that time and space. On xfs they share the blocks. To get that, choose a class with the"
    f" parameter `{disk_classes.FILE_SYSTEM_PARAMETER}: xfs` now, because storageClass cannot change later"
)
NAMED_CLASSES: Final = 8


def check_cluster(args: GlusterClusterArgs, context: str | None) -> None:
    """Raises RunError with one line for each obstacle. Warns of each check that it cannot make."""
    try:
        api = StackApi.find(context)
        path = f"/api/v1/namespaces/{args.namespace}/replicationcontrollers"
        deployed = api.items(path, {"labelSelector": f"{CLUSTER_LABEL}={args.cluster_name}"})
    except Unreadable as error:
        pulumi.warn(f"the settings are not checked against the Kubernetes cluster: {error}")
        return
    obstacles: list[str] = []
    for check in (_storage_class, _selectors, _admission):
        try:
            obstacles += check(api, args, deployed)
        except Unreadable as error:
            pulumi.warn(f"not all settings are checked against the Kubernetes cluster: {error}")
    if obstacles:
        raise pulumi.RunError("\n".join([TITLE, *obstacles, OVERRIDE]))


def _added(nodes: Sequence[layout.Node], deployed: Sequence[Object]) -> list[layout.Node]:
    names = {item["metadata"]["name"] for item in deployed}
    return [node for node in nodes if node.name not in names]


def _node_selectors(workloads: Sequence[Object]) -> list[Object]:
    return [item["spec"]["template"]["spec"].get("nodeSelector", {}) for item in workloads]


def _storage_class(api: StackApi, args: GlusterClusterArgs, deployed: Sequence[Object]) -> Iterator[str]:
    if not (args.storage_class and (added := _added(args.members(), deployed))):
        return
    classes = {item["metadata"]["name"]: item for item in api.items(f"{disk_classes.API}/storageclasses", {})}
    if chosen := classes.get(args.storage_class):
        yield from _too_small(args, added, chosen)
        if not deployed and disk_classes.makes_ext4(chosen):
            pulumi.warn(EXT4.format(name=args.storage_class))
        if driver := disk_classes.missing_driver(chosen, lambda path: api.items(path, {})):
            yield (
                f'storageClass is "{args.storage_class}": its CSI driver {driver} is not installed;'
                " install it, or choose another class (docs/kubernetes.md)"
            )
        elif not deployed and disk_classes.csi_driver(chosen) and not chosen.get("allowVolumeExpansion"):
            pulumi.warn(
                f"diskSizeGb can never be raised while the StorageClass {args.storage_class} lacks"
                " `allowVolumeExpansion: true`, and storageClass cannot be changed later"
            )
        return
    volumes = api.items("/api/v1/persistentvolumes", {})  # those made by hand need only its name
    if all(volume["spec"].get("storageClassName") != args.storage_class for volume in volumes):
        yield (
            f'storageClass is "{args.storage_class}": there is no such StorageClass, and the cluster has'
            f" {first_few([*classes], NAMED_CLASSES) or 'none'}; choose or create one (docs/kubernetes.md)"
        )


def _too_small(
    args: GlusterClusterArgs, nodes: Sequence[layout.Node], storage_class: Object
) -> Iterator[str]:
    """Yields a line for the first disk that is smaller than the class allows."""
    needed = disk_classes.smallest_gb(storage_class)
    if node := next((node for node in nodes if args.size_gb(node) < needed), None):
        whose, key = ("witness", "witnessSizeGb") if node.witness else ("storage node", "diskSizeGb")
        yield (
            f"a {whose}'s disk has {args.size_gb(node)} GB, but the StorageClass {args.storage_class}"
            f" provides none below {needed} GB; fix it with `pulumi config set {key} {needed}`"
        )


def _selectors(api: StackApi, args: GlusterClusterArgs, deployed: Sequence[Object]) -> Iterator[str]:
    def too_few(key: str, labels: Mapping[str, pulumi.Input[str]], needed: int) -> Iterator[str]:
        if not (selector := ",".join(f"{label}={value}" for label, value in known_part(labels).items())):
            return
        if (matched := len(api.items("/api/v1/nodes", {"labelSelector": selector}))) < needed:
            yield (
                f"{key} is {selector}: it matches {count(matched, 'Kubernetes node', 'Kubernetes nodes')},"
                f" and the storage needs {needed}; see `kubectl get nodes --show-labels`"
            )

    if _added(args.nodes(), deployed) or args.node_selector not in _node_selectors(deployed):
        yield from too_few("nodeSelector", args.node_selector, len(args.nodes()))
    path = f"/apis/apps/v1/namespaces/{args.namespace}/daemonsets"
    clients = api.items(path, {"fieldSelector": f"metadata.name={CLIENT}"}) if deployed else []
    if args.client_node_selector not in _node_selectors(clients):
        yield from too_few("clientNodeSelector", args.client_node_selector, 1)


def _admission(api: StackApi, args: GlusterClusterArgs, deployed: Sequence[Object]) -> Iterator[str]:
    if deployed:  # a policy may exempt our pods, and not the one of the dry run
        return
    exists = api.items("/api/v1/namespaces", {"fieldSelector": f"metadata.name={args.namespace}"})
    try:
        api.post(*admission.dry_run(args.namespace if exists else admission.STAND_IN_NAMESPACE))
    except Unreadable as refusal:
        if not (way_out := admission.way_out(str(refusal), args.namespace)):
            raise
        if exists or admission.is_autopilot(str(refusal)):
            yield f"it forbids privileged pods: {refusal}. {way_out}"
        elif not admission.is_pod_security(str(refusal)):
            pulumi.warn(f"{admission.STAND_IN_REFUSES}: {refusal}. {way_out}")
