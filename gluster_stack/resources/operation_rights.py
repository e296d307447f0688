"""The ServiceAccounts of the operations' Jobs. They create no object: the command does, as the operator.

Admission policies narrow what RBAC cannot. Pulumi creates the permissions after them.
"""

from __future__ import annotations

from typing import Final

import pulumi
from gluster_sidecar import contract
from gluster_sidecar.contract.changes import MAINTENANCE
from pulumi_kubernetes.admissionregistration import v1 as admission

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.admission_policy import declare_policy, matching, only_annotations, require, rule
from gluster_stack.resources.rbac import Rules, allow_everywhere, grant, policy_rules

MARKS: Final = "an operation changes only its own annotations of a PVC"

RULES: Final[Rules] = (("", "configmaps", ("get", "list")),)  # the reports, and the backups' settings
"""In the storage's namespace."""
CLUSTER_RULES: Final[Rules] = (
    ("", "persistentvolumes", ("list",)),  # the PVCs' folders
    ("", "persistentvolumeclaims", ("get", "list", "patch")),  # their marks
    ("", "pods", ("list",)),  # the lock, and who can write to a PVC
    ("batch", "jobs", ("list",)),  # the lock
)


def declare_rights(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    labels, role = layout.cluster_labels(args.cluster_name), f"{args.namespace}-{MAINTENANCE}"
    policy = declare_policy(name, role, labels, _limits(args), opts)
    opts = pulumi.ResourceOptions.merge(opts, pulumi.ResourceOptions(depends_on=[*policy]))
    return (
        *grant(name, MAINTENANCE, RULES, args, opts),
        *allow_everywhere(name, role, MAINTENANCE, args.namespace, policy_rules(CLUSTER_RULES), labels, opts),
    )


def _limits(args: GlusterClusterArgs) -> admission.ValidatingAdmissionPolicySpecArgs:
    is_ours = f"request.userInfo.username == 'system:serviceaccount:{args.namespace}:{MAINTENANCE}'"
    marks = [contract.RESTORING_ANNOTATION, contract.CHANGED_BY_ANNOTATION]
    return admission.ValidatingAdmissionPolicySpecArgs(
        failure_policy="Fail",
        match_constraints=matching(None, [rule(["persistentvolumeclaims"], ["UPDATE"])]),
        match_conditions=[admission.MatchConditionArgs(name="by-an-operation", expression=is_ours)],
        validations=[require(["persistentvolumeclaims"], only_annotations(marks, "spec"), MARKS)],
    )
