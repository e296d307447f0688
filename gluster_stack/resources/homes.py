"""The ConfigMap through which the controller asks the leader to release the homes of PVCs."""

from __future__ import annotations

import pulumi
from gluster_sidecar.contract import CONTROLLER, KIND_LABEL, STATUS_NAME, Kind
from gluster_sidecar.contract.homes import HOMES_NAME
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.rbac import v1 as rbac

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import own_metadata
from gluster_stack.resources.rbac import allow


def declare_homes(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """It must exist before the volume does, so that the first PVC gets a home."""
    if not args.provisioning:
        return ()
    own = f"{name}-homes"
    metadata = own_metadata(args, HOMES_NAME, {KIND_LABEL: str(Kind.HOMES)})
    rules = [
        rbac.PolicyRuleArgs(api_groups=[""], resources=["configmaps"], verbs=verbs, resource_names=[only])
        for only, verbs in ((HOMES_NAME, ["patch"]), (STATUS_NAME, ["list", "watch"]))
    ]
    return core.ConfigMap(own, metadata=metadata, opts=opts), *allow(
        own, HOMES_NAME, CONTROLLER, rules, args, opts
    )
