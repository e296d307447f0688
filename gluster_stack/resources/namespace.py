"""A dedicated namespace for the storage cluster.

Anyone who may create pods in the storage cluster's namespace can use the sidecars' service account. That does
not happen by accident if no other application runs there.
"""

from __future__ import annotations

from typing import Final

import pulumi
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.meta import v1 as meta

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs

POD_SECURITY: Final = {f"pod-security.kubernetes.io/{mode}": "privileged" for mode in ("enforce", "warn")}
"""Nodes and clients are privileged pods on the host network, which every other Pod Security level rejects. A
cluster may apply a stricter level to unlabelled namespaces."""


def declare_namespace(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """Declares the namespace if `create_namespace` is set.

    The foundation refuses a new name. But Pulumi would replace the namespace before that check and delete
    everything in it, so changes to the name are ignored here.
    """
    if not args.create_namespace:
        return ()
    labels = {**layout.cluster_labels(args.cluster_name), **POD_SECURITY}
    own = pulumi.ResourceOptions(protect=args.protect_disks, ignore_changes=["metadata.name"])
    return (
        core.Namespace(
            f"{name}-namespace",
            metadata=meta.ObjectMetaArgs(name=args.namespace, labels=labels),
            opts=pulumi.ResourceOptions.merge(opts, own),
        ),
    )
