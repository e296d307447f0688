"""The PVC, the pod template and the permissions of the Jobs that run operations."""

from __future__ import annotations

import pulumi
from gluster_sidecar.contract import backup
from gluster_sidecar.contract.changes import COMMAND, MAINTENANCE
from pulumi_kubernetes.core import v1 as core

from gluster_stack import layout
from gluster_stack.args import ClusterReference, GlusterClaimArgs, GlusterClusterArgs
from gluster_stack.claim import own_claim
from gluster_stack.resources import pod
from gluster_stack.resources.common import depending, own_metadata
from gluster_stack.resources.operation_rights import declare_rights
from gluster_stack.resources.volume_pod import VolumePod


def declare_maintenance(
    name: str, args: GlusterClusterArgs, cluster: ClusterReference, opts: pulumi.ResourceOptions
) -> core.PodTemplate:
    """The template owns the Jobs that are made from it, so a destroy ends them before it deletes the PVC."""
    rights, name = [*declare_rights(name, args, opts)], f"{name}-maintenance"
    whole = GlusterClaimArgs(
        claim=MAINTENANCE, namespace=args.namespace, cluster=cluster, mount_options=backup.MOUNT_OPTIONS
    )
    needs = [own_claim(name, whole, opts), *rights]
    return core.PodTemplate(
        name,
        metadata=own_metadata(args, MAINTENANCE),
        template=pod.job_template(
            layout.workload_labels(args.cluster_name, MAINTENANCE),
            VolumePod(MAINTENANCE, COMMAND, MAINTENANCE).spec(args),
        ),
        opts=depending(opts, *needs),
    )
