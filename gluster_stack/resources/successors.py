"""Keeps the driver's new pods pending until the leader has seen that they evict nobody.

The scheduler preempts only if that makes a pod schedulable, and it cannot preempt a predecessor of the same
priority. design/upgrades.md has the whole design.
"""

from __future__ import annotations

import pulumi
from gluster_sidecar.contract import CLIENT
from gluster_sidecar.contract.replacements import HAND_OVER_LEASES
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.meta import v1 as meta
from pulumi_kubernetes.rbac import v1 as rbac

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.layout import HOSTNAME_KEY
from gluster_stack.resources.rbac import allow, declare_lease


def alone_on_node(workload: str) -> core.TopologySpreadConstraintArgs:
    """Unlike an anti-affinity, this ignores a terminating predecessor, whose mounts must be taken over in
    time."""
    return core.TopologySpreadConstraintArgs(
        label_selector=meta.LabelSelectorArgs(match_labels={"name": workload}),
        topology_key=HOSTNAME_KEY,
        when_unsatisfiable="DoNotSchedule",
        # A DaemonSet's pod has one eligible domain. With too few of them, the skew is the number of pods.
        min_domains=2,
        max_skew=1,
    )


def after_predecessor(workload: str) -> core.PodAntiAffinityArgs:
    """Holds a pod back until its predecessor is gone, and has left its room."""
    selector = meta.LabelSelectorArgs(match_labels={"name": workload})
    term = core.PodAffinityTermArgs(label_selector=selector, topology_key=HOSTNAME_KEY)
    return core.PodAntiAffinityArgs(required_during_scheduling_ignored_during_execution=[term])


def declare_turns(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """Declares the Leases that limit the hand-overs, and lets the clients take them."""
    own = f"{name}-hand-over"
    leases = [
        declare_lease(f"{own}-{number}", lease, args, opts)
        for number, lease in enumerate(HAND_OVER_LEASES, start=1)
    ]
    rule = rbac.PolicyRuleArgs(
        api_groups=["coordination.k8s.io"],
        resources=["leases"],
        resource_names=[*HAND_OVER_LEASES],
        verbs=["get", "update"],
    )
    return *leases, *allow(own, "gluster-hand-over", CLIENT, [rule], args, opts)
