"""What the declarations of most objects have in common."""

from __future__ import annotations

from collections.abc import Mapping

import pulumi
from pulumi_kubernetes.meta import v1 as meta

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs


def depending(opts: pulumi.ResourceOptions, *on: pulumi.Input[pulumi.Resource]) -> pulumi.ResourceOptions:
    return pulumi.ResourceOptions.merge(opts, pulumi.ResourceOptions(depends_on=[*on]))


def own_metadata(
    args: GlusterClusterArgs,
    name: str,
    labels: Mapping[str, str] | None = None,
    annotations: Mapping[str, pulumi.Input[str]] | None = None,
) -> meta.ObjectMetaArgs:
    """For an object in the storage's namespace. It gets the storage's labels besides `labels`."""
    labels = {**layout.cluster_labels(args.cluster_name), **(labels or {})}
    return meta.ObjectMetaArgs(name=name, namespace=args.namespace, labels=labels, annotations=annotations)
