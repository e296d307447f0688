"""The permissions with which the CSI driver keeps a ReadWriteOnce PVC on one Kubernetes node."""

from __future__ import annotations

from typing import Final

import pulumi
from gluster_sidecar.contract import CONTROLLER
from gluster_sidecar.contract.attachments import LEASE_PREFIX
from pulumi_kubernetes.admissionregistration import v1 as admission

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.admission_policy import declare_policy, matching, require, rule
from gluster_stack.resources.rbac import Rules, grant, grant_everywhere

_LEASES: Final = "coordination.k8s.io"
RULES: Final[Rules] = ((_LEASES, "leases", ("get", "list", "create", "update", "delete")),)
"""The plugin's, in the storage's namespace."""
ONLY_ATTACHMENTS: Final = "the CSI driver changes only its own Leases"


def declare_attachment_rights(
    name: str, plugin: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """Declares the account `plugin`. A Role cannot match a prefix, so a policy guards the other Leases."""
    own = f"{name}-attachments"
    users = [f"system:serviceaccount:{args.namespace}:{account}" for account in (plugin, CONTROLLER)]
    elects = f"request.name == '{CONTROLLER}' && request.userInfo.username == '{users[1]}'"
    spec = admission.ValidatingAdmissionPolicySpecArgs(
        failure_policy="Fail",
        match_constraints=matching(
            args.namespace, [rule(["leases"], ["CREATE", "UPDATE", "DELETE"], group=_LEASES)]
        ),
        match_conditions=[
            admission.MatchConditionArgs(
                name="by-the-driver", expression=f"request.userInfo.username in {users}"
            )
        ],
        validations=[
            require(["leases"], f"request.name.startsWith('{LEASE_PREFIX}') || ({elects})", ONLY_ATTACHMENTS)
        ],
    )
    reads = (("", "persistentvolumes", ("get",)), ("", "persistentvolumeclaims", ("get",)))
    return (
        *declare_policy(own, "attachments", args, spec, opts),
        *grant(own, plugin, RULES, args, opts),
        *grant_everywhere(own, "attachments", plugin, reads, args, opts),
    )
