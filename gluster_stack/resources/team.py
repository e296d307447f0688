"""The role that lets a team use its own snapshots. The stack binds it to nobody."""

from __future__ import annotations

from typing import Final

import pulumi
from pulumi_kubernetes.meta import v1 as meta
from pulumi_kubernetes.rbac import v1 as rbac

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.rbac import Rules, policy_rules

RULES: Final[Rules] = (
    ("snapshot.storage.k8s.io", "volumesnapshots", ("get", "list", "watch", "create", "delete")),
    ("", "persistentvolumeclaims", ("get", "list", "patch")),  # usage, schedules, and a file's versions
    ("batch", "jobs", ("create", "list", "patch")),  # a restore
    ("", "pods", ("list", "create")),  # who uses the PVC, and a dry run that asks whether root is allowed
    ("", "pods/log", ("get",)),
    ("", "events", ("list",)),  # why a restore does not start
)


def declare_team_role(name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions) -> rbac.ClusterRole:
    """A RoleBinding grants it in one namespace."""
    labels = layout.cluster_labels(args.cluster_name)
    metadata = meta.ObjectMetaArgs(name=layout.cluster_wide(args.namespace, "team"), labels=labels)
    return rbac.ClusterRole(f"{name}-team", metadata=metadata, rules=policy_rules(RULES), opts=opts)
