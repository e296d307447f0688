"""Google's persistent disks, each declared with its PersistentVolume."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

import pulumi
import pulumi_gcp as gcp
from gluster_sidecar.contract import disk_classes
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.meta import v1 as meta
from pulumi_kubernetes.storage import v1 as storage

from gluster_stack import layout
from gluster_stack.args import MAX_NODES, GlusterClusterArgs
from gluster_stack.disks.interface import Disk
from gluster_stack.disks.snapshots import attach_schedule, declare_schedule
from gluster_stack.values.problems import ANY_VALUE, Problem
from gluster_stack.values.validators import Check, between, each, format_value, like

DRIVER: Final = disk_classes.GOOGLE
ZONE_KEY: Final = "topology.gke.io/zone"
"""The label in which the driver records a Kubernetes node's zone."""

OF_NEW_DISKS: Final = (
    *("description", "disk_encryption_key", "name", "project", "type", "zone"),
    *("provisioned_iops", "provisioned_throughput"),
)
"""Properties that apply only to new disks. A change in the first row would replace the disk with an empty
one. Google rejects the second row for disk types that do not support it."""

PROVISIONED: Final[Mapping[str, tuple[str, ...]]] = {
    "disk_iops": ("hyperdisk-balanced", "hyperdisk-extreme", "pd-extreme"),
    "disk_throughput": ("hyperdisk-balanced", "hyperdisk-throughput", "hyperdisk-ml"),
}
"""The disk types that support each setting."""

RESTORED: Final = ("image", "snapshot", "source_disk", "source_instant_snapshot")
"""Properties of a disk that an operator restored. A refresh reads them, but the program never sets them."""

SMALLEST_GB: Final = 10
LARGEST_GB: Final = 65_536
"""Google's limits of a persistent disk."""
LONGEST_NAME: Final = 63
CLUSTER_LABEL: Final = "gluster-cluster"
NODE_LABEL: Final = "gluster-node"
_LABEL_KEY: Final = re.compile(r"[a-z][a-z0-9_-]{0,62}")
_LABEL_VALUE: Final = re.compile(r"[a-z0-9_-]{0,63}")
_KEY: Final = r"(projects/[^/\s]+/locations/[a-z0-9-]+/keyRings/[\w-]+/cryptoKeys/[\w-]+)?"
_ZONE: Final = re.compile(r"([a-z]+-[a-z]+[0-9]+)-[a-z]")
_NAMED: Final = each(_ZONE.pattern, "Google Cloud zone")


def _zones(value: Any) -> str | None:
    if strange := _NAMED(value):
        return strange
    if len(set(value)) < len(value):
        return "names a zone twice"
    regions = sorted({layout.region(zone) for zone in value})
    return f"are of the regions {' and '.join(regions)}, but must be in one region" if regions[1:] else None


def _labels(value: Any) -> str | None:
    for key, label in value.items():
        if not (isinstance(key, str) and _LABEL_KEY.fullmatch(key)):
            return f"has {format_value(key)}, which is not a valid label key at Google"
        if key in (CLUSTER_LABEL, NODE_LABEL):
            return f"has {key}, which the stack sets itself"
        if not (isinstance(label, str) and _LABEL_VALUE.fullmatch(label)):
            return f"has {format_value(label)}, which is not a valid label value at Google"
    return None


def _disk_prefix(value: Any) -> str | None:
    if not re.fullmatch(r"[a-z]([-a-z0-9]*[a-z0-9])?", value):
        return "must be lower-case letters, digits and hyphens, a letter first"
    most = LONGEST_NAME - len(layout.disk_name(MAX_NODES, ""))
    return f"must have at most {most} characters" if len(value) > most else None


CHECKS: Final[Mapping[str, Check]] = {
    "project": like(
        r"([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]",
        "the id of a Google Cloud project (none is needed with storageClass)",
    ),
    "zones": _zones,
    "disk_size_gb": between(SMALLEST_GB, LARGEST_GB),
    "witness_size_gb": between(0, LARGEST_GB),
    "disk_type": like(r"(pd|hyperdisk)-[a-z]+(-[a-z]+)*", "a type of Google's disks, such as pd-balanced"),
    "disk_iops": between(0, 350_000),
    "disk_throughput": between(0, 10_000),
    "disk_key": like(_KEY, "a key of Cloud KMS, projects/P/locations/L/keyRings/R/cryptoKeys/K"),
    "disk_labels": _labels,
    "disk_prefix": _disk_prefix,
    "snapshot_hours": between(0, 24),
}


def together(args: GlusterClusterArgs, wrong: Collection[str]) -> Iterator[Problem]:
    """Finds invalid combinations of fields. `zone` is ignored if `zones` is set."""
    if not {"zone", "zones"} & {*wrong} and not args.zones and not _ZONE.fullmatch(args.zone):
        yield Problem(
            "zone",
            args.zone,
            "must be a Google Cloud zone such as us-central1-b (none is needed with storageClass)",
            ANY_VALUE,
        )
    for name, types in PROVISIONED.items():
        if getattr(args, name) and not {name, "disk_type"} & {*wrong} and args.disk_type not in types:
            why = f"goes with a diskType of {', '.join(types)}, and not with {args.disk_type}"
            yield Problem(name, getattr(args, name), why, 0)


@dataclass(frozen=True, slots=True)
class GoogleDisks:
    args: GlusterClusterArgs
    foundation: pulumi.Input[pulumi.Resource]
    """The dependency of all resources. It fails if an immutable setting has changed."""
    file_system: pulumi.Input[str]
    storage_class: storage.StorageClass
    schedule: gcp.compute.ResourcePolicy | None
    """The snapshot schedule."""

    @property
    def shared(self) -> Sequence[pulumi.Resource]:
        return [self.schedule] if self.schedule else []

    def declare(self, name: str, node: layout.Node, parent: pulumi.Resource) -> Disk:
        disk = self._declare_disk(name, node, parent)
        volume = self._declare_volume(name, node, disk, parent)
        child = pulumi.ResourceOptions(parent=parent)
        return Disk(
            name=disk.name,
            storage_class=layout.storage_class(self.args.namespace),
            volume=node.persistent_volume,
            before=[volume, self.storage_class],
            # A member that must not be deleted keeps its snapshots too.
            during=[attach_schedule(name, self.args, node, disk, self.schedule, child)]
            if self.schedule
            else [],
        )

    def _declare_disk(self, name: str, node: layout.Node, parent: pulumi.Resource) -> gcp.compute.Disk:
        """Declares the disk. The properties in `ignore_changes` apply only when it is created.

        An existing disk grows through its claim: the driver expands disk and file system together, online.
        Pulumi would instead replace the disk if the size were reduced.
        """
        args = self.args
        key = (
            gcp.compute.DiskDiskEncryptionKeyArgs(kms_key_self_link=args.disk_key) if args.disk_key else None
        )
        return gcp.compute.Disk(
            f"{name}-disk",
            name=node.disk,
            project=args.project,
            zone=node.zone,
            # Other types have large minimum sizes, or are slow when they are small.
            type=f"{args.disk_type.partition('-')[0]}-balanced" if node.witness else args.disk_type,
            size=args.size_gb(node),
            provisioned_iops=None if node.witness else args.disk_iops or None,
            provisioned_throughput=None if node.witness else args.disk_throughput or None,
            disk_encryption_key=key,
            labels={**args.disk_labels, CLUSTER_LABEL: args.cluster_name, NODE_LABEL: str(node.number)},
            opts=pulumi.ResourceOptions(
                parent=parent,
                depends_on=[self.foundation],
                ignore_changes=[*OF_NEW_DISKS, *RESTORED, "size"],
                retain_on_delete=args.retain_disks,
            ),
        )

    def _declare_volume(
        self, name: str, node: layout.Node, disk: gcp.compute.Disk, parent: pulumi.Resource
    ) -> core.PersistentVolume:
        args = self.args
        handle = pulumi.Output.all(disk.project, disk.zone, disk.name).apply(
            lambda parts: layout.volume_handle(*parts)
        )
        return core.PersistentVolume(
            name,
            metadata=meta.ObjectMetaArgs(
                name=node.persistent_volume, labels=layout.node_labels(node, args.cluster_name)
            ),
            spec=core.PersistentVolumeSpecArgs(
                access_modes=["ReadWriteOnce"],
                capacity={"storage": f"{args.size_gb(node)}Gi"},
                persistent_volume_reclaim_policy="Retain",
                storage_class_name=layout.storage_class(args.namespace),
                # Reserves the volume for the node's own claim.
                claim_ref=core.ObjectReferenceArgs(
                    api_version="v1",
                    kind="PersistentVolumeClaim",
                    namespace=args.namespace,
                    name=node.name,
                ),
                csi=core.CSIPersistentVolumeSourceArgs(
                    driver=DRIVER, volume_handle=handle, fs_type=self.file_system
                ),
                node_affinity=_in_zone(node.zone),
            ),
            opts=pulumi.ResourceOptions(
                parent=parent,
                # The resizer sets the capacity once the disk has grown. If we set it first, the resizer would
                # find nothing to do, and the file system would stay small. A disk keeps its file system, even
                # if the record of that is lost.
                ignore_changes=["spec.capacity", "spec.csi.fsType", *layout.app_label_paths()],
            ),
        )


def declare_disks(
    name: str,
    args: GlusterClusterArgs,
    foundation: pulumi.Input[pulumi.Resource],
    file_system: pulumi.Input[str],
    opts: pulumi.ResourceOptions,
) -> GoogleDisks:
    # `opts` has the Kubernetes provider, which Google's resources cannot use.
    own = pulumi.ResourceOptions(parent=opts.parent, depends_on=[foundation])
    return GoogleDisks(
        args,
        foundation,
        file_system,
        _declare_storage_class(name, args, opts),
        declare_schedule(name, args, own),
    )


def _declare_storage_class(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> storage.StorageClass:
    """Declares a class that binds volumes to claims and allows expansion. It provisions nothing.

    Binding is Immediate: a claim that waits for its first consumer would race with Pulumi's wait for it.
    """
    return storage.StorageClass(
        name,
        metadata=meta.ObjectMetaArgs(
            name=layout.storage_class(args.namespace), labels=layout.cluster_labels(args.cluster_name)
        ),
        provisioner=DRIVER,
        volume_binding_mode="Immediate",
        allow_volume_expansion=True,
        reclaim_policy="Retain",
        opts=opts,
    )


def _in_zone(zone: str) -> core.VolumeNodeAffinityArgs:
    expression = core.NodeSelectorRequirementArgs(key=ZONE_KEY, operator="In", values=[zone])
    term = core.NodeSelectorTermArgs(match_expressions=[expression])
    return core.VolumeNodeAffinityArgs(required=core.NodeSelectorArgs(node_selector_terms=[term]))
