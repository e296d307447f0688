"""Disks that a StorageClass provides, in any cloud or local to the Kubernetes nodes.

A node declares only its claim. The class determines the disk's type, its location, and whether it can grow.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

import pulumi
from gluster_sidecar.contract import ZONE_LABEL

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs, default
from gluster_stack.disks.interface import Disk
from gluster_stack.values.problems import Problem
from gluster_stack.values.validators import Check, between, each

LARGEST_GB: Final = 1_000_000
OF_OTHERS: Final = (
    *("disk_type", "disk_iops", "disk_throughput", "disk_key", "disk_labels"),
    *("disk_prefix", "file_system", "snapshot_hours", "retain_disks"),
)
"""Fields that do not apply here, because the StorageClass determines them."""
_NAMED: Final = each(r"[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?", f"value of the label {ZONE_LABEL}")


def _zones(value: Any) -> str | None:
    return _NAMED(value) or ("names a zone twice" if len(set(value)) < len(value) else None)


CHECKS: Final[Mapping[str, Check]] = {
    "zones": _zones,
    "disk_size_gb": between(1, LARGEST_GB),
    "witness_size_gb": between(0, LARGEST_GB),
}


def together(args: GlusterClusterArgs, wrong: Collection[str]) -> Iterator[Problem]:
    """Yields a problem for each setting that would be ignored."""
    if "storage_class" in wrong:
        return
    for name in OF_OTHERS:
        is_former_default = (name, getattr(args, name)) == ("file_system", "ext4")  # in a copied Pulumi.yaml
        if getattr(args, name) != default(name) and not is_former_default:
            why = f"is not used with storageClass: the class {args.storage_class} says what the disks are"
            yield Problem(name, getattr(args, name), why, default(name))


@dataclass(frozen=True, slots=True)
class ProvidedDisks:
    storage_class: str
    shared: Sequence[pulumi.Resource] = ()

    def declare(self, name: str, node: layout.Node, parent: pulumi.Resource) -> Disk:
        """Declares nothing, because the claim is enough. The pod may run only in the node's zone, so a class
        that waits for the first consumer provisions the disk there."""
        return Disk(name=node.name, storage_class=self.storage_class, zone=node.zone)


def declare_disks(
    name: str,
    args: GlusterClusterArgs,
    foundation: pulumi.Input[pulumi.Resource],
    file_system: pulumi.Input[str],
    opts: pulumi.ResourceOptions,
) -> ProvidedDisks:
    return ProvidedDisks(args.storage_class)
