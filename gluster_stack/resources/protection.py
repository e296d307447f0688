"""Protects data from deletion by a mistaken command or setting."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Final

import pulumi
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.contract.witnesses import is_witness
from pulumi_kubernetes.core import v1 as core

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import own_metadata
from gluster_stack.values.problems import Problem, Say, refuse

NAME: Final = "gluster-protection"


def declare_protection(
    name: str, args: GlusterClusterArgs, after: Sequence[pulumi.Resource], opts: pulumi.ResourceOptions
) -> core.ConfigMap:
    """Declares a ConfigMap that depends on everything. A destroy starts there, and stops if it is protected.

    Pulumi refuses to delete a protected resource only when it reaches it. Without this ConfigMap, a destroy
    of a protected cluster would first delete the unprotected resources, such as the sample app and the plan.
    """
    return core.ConfigMap(
        f"{name}-protection",
        metadata=own_metadata(args, NAME),
        opts=pulumi.ResourceOptions.merge(
            opts,
            # Earlier releases wrote data here. Most providers would replace the ConfigMap to remove it.
            pulumi.ResourceOptions(
                depends_on=[*after],
                protect=args.protect_disks,
                ignore_changes=["data", *layout.app_label_paths()],
            ),
        ),
    )


def refuse_smaller(name: str, say: Say) -> pulumi.ResourceHook:
    """Returns a hook that refuses to shrink a claim. Kubernetes refuses too, but suggests no fix."""

    def compare(change: pulumi.ResourceHookArgs) -> None:
        before, after = _requested(change.old_inputs), _requested(change.new_inputs)
        if not before or not after:
            return
        old, new = quantity(before), quantity(after)
        if old is not None and new is not None and new < old:
            size = int(before.removesuffix("Gi"))
            why = f"{change.name} has {size} already, and disks only grow"
            number = change.name.rpartition("-")[2]
            problem = Problem(
                "witness_size_gb" if is_witness(int(number)) else "disk_size_gb",
                int(after.removesuffix("Gi")),
                why,
                size,
            )
            refuse(f"the disk of {change.name} cannot be made smaller:", [problem], say)

    return pulumi.ResourceHook(
        f"{name}-never-smaller", compare, opts=pulumi.ResourceHookOptions(on_dry_run=True)
    )


def _requested(inputs: Mapping[str, Any] | None) -> str | None:
    spec = (inputs or {}).get("spec") or {}
    amount = ((spec.get("resources") or {}).get("requests") or {}).get("storage")
    return amount if isinstance(amount, str) else None
