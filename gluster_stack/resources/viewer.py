"""Two roles that together allow `status`, `claims`, `top` and `explain`. The stack binds them to nobody."""

from __future__ import annotations

from typing import Final

import pulumi
from pulumi_kubernetes.meta import v1 as meta
from pulumi_kubernetes.rbac import v1 as rbac

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import own_metadata
from gluster_stack.resources.rbac import Rules, policy_rules

NAME: Final = "gluster-viewer"
RULES: Final[Rules] = (
    ("", "configmaps", ("get", "list", "watch")),  # the reports
    ("", "pods", ("list", "watch")),
    ("", "events", ("list",)),
    ("coordination.k8s.io", "leases", ("get",)),  # whether the reports are recent
)
"""In the storage's namespace."""
CLUSTER_RULES: Final[Rules] = (
    ("", "nodes", ("list",)),
    ("", "persistentvolumes", ("list",)),
    ("", "persistentvolumeclaims", ("list",)),  # which are half changed
    ("", "pods", ("list",)),  # which use them
)


def declare_viewer(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> list[pulumi.Resource]:
    own, labels = f"{name}-viewer", layout.cluster_labels(args.cluster_name)
    here = own_metadata(args, NAME)
    everywhere = meta.ObjectMetaArgs(name=f"{args.namespace}-{NAME}", labels=labels)
    return [
        rbac.Role(own, metadata=here, rules=policy_rules(RULES), opts=opts),
        rbac.ClusterRole(own, metadata=everywhere, rules=policy_rules(CLUSTER_RULES), opts=opts),
    ]
