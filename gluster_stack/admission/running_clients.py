"""Keeps Kubernetes from deleting a working client because its Kubernetes node has missed some heartbeats.

The node controller then marks the Kubernetes node's pods as not ready, but not their containers. A DaemonSet
deletes such a pod at once if a newer one exists, even if that one cannot take the mounts over.
"""

from __future__ import annotations

from typing import Final

import pulumi
from gluster_sidecar.contract import CLIENT
from pulumi_kubernetes.admissionregistration import v1 as admission

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.admission_policy import declare_policy, matching, require, rule

CONTROLLER: Final = "system:serviceaccount:kube-system:daemon-set-controller"
KEPT: Final = "this client may still serve mounts, and stays until its node is ready or removed"
_IS_ONLY_MARKED: Final = (
    "oldObject.status.?containerStatuses.orValue([]).exists(container, container.ready)"
    " && oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status != 'True')"
)


def declare_client_guard(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    spec = admission.ValidatingAdmissionPolicySpecArgs(
        failure_policy="Ignore",
        match_constraints=matching(args.namespace, [rule(["pods"], ["DELETE"])], {"name": CLIENT}),
        match_conditions=[
            admission.MatchConditionArgs(
                name="by-its-daemon-set", expression=f"request.userInfo.username == '{CONTROLLER}'"
            )
        ],
        validations=[require(["pods"], f"!({_IS_ONLY_MARKED})", KEPT)],
    )
    return declare_policy(f"{name}-client-guard", "clients", args, spec, opts)
