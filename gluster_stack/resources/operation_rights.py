"""The ServiceAccounts of the operations' Jobs. They create no object: the command does, as the operator.

Admission policies narrow what RBAC cannot. Pulumi creates the permissions after them.
"""

from __future__ import annotations

from typing import Final

import pulumi
from gluster_sidecar import contract
from gluster_sidecar.contract.changes import LOCK_LABEL, MAINTENANCE
from pulumi_kubernetes.admissionregistration import v1 as admission

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.admission_policy import (
    METADATA,
    declare_policy,
    matching,
    only_annotations,
    require,
    rule,
    unchanged,
)
from gluster_stack.resources.rbac import Rules, allow_everywhere, grant, policy_rules

MARKS: Final = "an operation changes only its own annotations of a PVC"
JOBS: Final = "an operation only starts and ends the Jobs of operations"

RULES: Final[Rules] = (("", "configmaps", ("get", "list")),)  # the reports, and the backups' settings
"""In the storage's namespace."""
CLUSTER_RULES: Final[Rules] = (
    ("", "persistentvolumes", ("list",)),  # the PVCs' folders
    ("", "persistentvolumeclaims", ("get", "list", "patch")),  # their marks
    ("", "pods", ("list",)),  # the lock, and who can write to a PVC
    ("batch", "jobs", ("list", "patch")),  # the lock, and to start and end its helpers
    ("", "events", ("list",)),  # why a helper does not start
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
    marks += [contract.IMPORTED_ANNOTATION, contract.IMPORTED_FILES_ANNOTATION]
    # `dyn` keeps the API server from warning that a PVC has no template.
    pod = (
        f"dyn(object).spec.template.{it} == dyn(oldObject).spec.template.{it}" for it in ("spec", METADATA[0])
    )
    is_locking = f"oldObject.metadata.?labels[?'{LOCK_LABEL}'].orValue('') == '{args.namespace}'"
    rules = [rule(["persistentvolumeclaims"], ["UPDATE"]), rule(["jobs"], ["UPDATE"], group="batch")]
    return admission.ValidatingAdmissionPolicySpecArgs(
        failure_policy="Fail",
        match_constraints=matching(None, rules),
        match_conditions=[admission.MatchConditionArgs(name="by-an-operation", expression=is_ours)],
        validations=[
            require(["persistentvolumeclaims"], only_annotations(marks, "spec"), MARKS),
            require(["jobs"], " && ".join((is_locking, unchanged(*METADATA), *pod)), JOBS),
        ],
    )
