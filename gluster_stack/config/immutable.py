"""Refuses a change to the immutable settings of a storage cluster before any resource is touched.

A Pulumi program cannot see the settings of its last run. So the first `up` writes them to a ConfigMap, and
later runs ignore changes to its data. They get the original values back, even in a preview. The other
resources depend on the comparison, so nothing is created, changed or deleted if it fails. The disks also
ignore such changes, in case the ConfigMap is lost.

The file system is also kept in Pulumi's state. It need not be set, and a move to another Kubernetes cluster
takes the disks along, but not the ConfigMap.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final

import pulumi
from gluster_sidecar.contract import CLUSTER_DOMAIN
from pulumi_kubernetes.core import v1 as core

from gluster_stack.args import FOUNDATION, OWN_NAMESPACE, GlusterClusterArgs
from gluster_stack.resources.common import own_metadata
from gluster_stack.values.problems import Problem, Say, refuse

KEPT: Final[Mapping[str, str]] = {
    "project": "the disks would be replaced by empty ones",
    "zones": "disks would be replaced by empty ones",
    "replication": "the copies go only from 2 to 3: GlusterFS could remove the only good one",
    "arbiter": "a volume cannot switch between an arbiter and a full copy",
    "environment": "the controllers' selectors would no longer match their pods",
    "namespace": "all storage nodes would be recreated",
    "create_namespace": "a namespace is deleted with all that is in it",
    "cluster_name": "it is written on every disk",
    "volume_name": "a second, empty volume would be asked for",
    "brick_name": "bricks are known by their paths",
    "cluster_domain": "bricks are known by their hosts' names",
    "storage_class": "the disks would be replaced by empty ones",
    "disk_prefix": "the disks would be replaced by empty ones",
    "file_system": "a disk keeps the one it was first mounted with",
}
"""The immutable fields, each with the reason."""

EARLIER: Final[Mapping[str, str]] = {
    "storage_class": "",
    "cluster_domain": CLUSTER_DOMAIN,
    "create_namespace": "false",
}
"""The implied values of fields that earlier releases did not record."""
NEW_FILE_SYSTEM: Final = "xfs"


def kept(args: GlusterClusterArgs) -> dict[str, Any]:
    """Returns the fields of `KEPT` as strings. The project may be an Output."""
    values: dict[str, Any] = {name: getattr(args, name) for name in KEPT}
    values["zones"] = list(args.zones if args.storage_class else args.zone_names())
    values["file_system"] = args.file_system or NEW_FILE_SYSTEM
    if args.storage_class:
        values["project"] = ""  # regardless of how Google's provider is configured
    return {
        key: value if isinstance(value, str | pulumi.Output) else json.dumps(value)
        for key, value in values.items()
    }


def is_raised(before: Mapping[str, str] | None, args: GlusterClusterArgs) -> bool:
    """Whether the cluster was made with two copies, and is to have three."""
    return (before or {}).get("replication") == "2" and args.replication == 3


def changed(before: Mapping[str, str], args: GlusterClusterArgs) -> list[Problem]:
    """Returns a problem for each immutable field that changed. A field that an earlier release did not record
    may have any value, unless it is in `EARLIER`."""
    if before:
        before = {**EARLIER, **before}
    found = []
    different = [name for name, text in kept(args).items() if before.get(name, text) != text]
    if not args.file_system:
        different = [name for name in different if name != "file_system"]
    if is_raised(before, args):
        different = [name for name in different if name not in ("replication", "arbiter")]
    if "namespace" in different and args.namespace == OWN_NAMESPACE:  # the default implies the other
        different = [name for name in different if name != "create_namespace"]
    # Where the disks come from decides what the other fields mean.
    for name in ["storage_class"] if "storage_class" in different else different:
        old: Any = before[name] if isinstance(getattr(args, name), str) else json.loads(before[name])
        # A single zone has its own setting.
        field = "zone" if name == "zones" and not args.zones and not args.storage_class else name
        mend = old[0] if field == "zone" else old
        why = f"the cluster was made with {json.dumps(mend)} and keeps it ({KEPT[name]}); a new value"
        found.append(Problem(field, getattr(args, field), f"{why} needs a separate storage cluster", mend))
    return found


def declare_immutable_settings(
    name: str, args: GlusterClusterArgs, title: str, say: Say, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Output[pulumi.Resource], pulumi.Output[str]]:
    """Returns a dependency that fails if an immutable setting has changed, and the disks' file system."""
    first = core.ConfigMap(
        f"{name}-foundation",
        metadata=own_metadata(args, FOUNDATION),
        data=kept(args),
        opts=pulumi.ResourceOptions.merge(opts, pulumi.ResourceOptions(ignore_changes=["data", "metadata"])),
    )

    recorded = first.data.apply(lambda before: _file_system(before, args))
    own = pulumi.ResourceOptions(parent=opts.parent)
    file_system: pulumi.Output[str] = pulumi.Stash(f"{name}-file-system", input=recorded, opts=own).output

    def compare(before: Mapping[str, str] | None, project: str, formatted: str) -> pulumi.Resource:
        made_with = {**before, "file_system": formatted} if before else {}
        refuse(title, changed(made_with, replace(args, project=project)), say)
        return first

    known = pulumi.Output.all(first.data, args.project, file_system)
    return known.apply(lambda values: compare(*values)), file_system


def _file_system(before: Mapping[str, str] | None, args: GlusterClusterArgs) -> str:
    """A cluster that has not recorded it has the default of its time."""
    if not before:
        return args.file_system or NEW_FILE_SYSTEM
    return before.get("file_system") or args.file_system or "ext4"
