"""The ConfigMap in which the controller publishes the traffic of the PVCs."""

from __future__ import annotations

import pulumi
from gluster_sidecar.contract import CONTROLLER, TRAFFIC_NAME
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.rbac import v1 as rbac

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import own_metadata
from gluster_stack.resources.rbac import allow


def declare_traffic_report(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """It changes every few seconds, so it lacks the label by which the sidecars and `status` watch."""
    own = f"{name}-traffic"
    metadata = own_metadata(args, TRAFFIC_NAME)
    write = rbac.PolicyRuleArgs(
        api_groups=[""], resources=["configmaps"], verbs=["patch"], resource_names=[TRAFFIC_NAME]
    )
    return (
        core.ConfigMap(own, metadata=metadata, opts=opts),
        *allow(own, TRAFFIC_NAME, CONTROLLER, [write], args, opts),
    )
