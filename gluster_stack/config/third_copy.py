"""Tells the sidecars that `replication` was raised from 2 to 3, and refuses to take that back."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, cast

import pulumi
from gluster_sidecar.contract import PlanKey, parse_nodes
from gluster_sidecar.contract.third_copy import ARBITER, FULL
from pulumi_kubernetes.core import v1 as core

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.config.immutable import KEPT, is_raised
from gluster_stack.values.problems import Problem, Say, refuse


def plan_keys(
    args: GlusterClusterArgs, foundation: pulumi.Output[pulumi.Resource]
) -> dict[str, pulumi.Input[str]]:
    """Returns the keys of the plan that ask for third copies: their kind, and the zones.

    `foundation` is the ConfigMap with the settings of the first `up`. The values are empty for a cluster that
    was made with three copies, as older sidecars expect.
    """
    if args.replication != 3:
        return {}
    made_with: pulumi.Output[Mapping[str, str]] = foundation.apply(
        lambda first: cast(core.ConfigMap, first).data
    )

    def if_raised(value: str) -> pulumi.Output[str]:
        return made_with.apply(lambda before: value if is_raised(before, args) else "")

    return {
        str(PlanKey.THIRD_COPY): if_raised(ARBITER if args.arbiter else FULL),
        str(PlanKey.ZONES): if_raised(",".join(args.zone_names())),
    }


def problems(before: Mapping[str, Any], after: Mapping[str, Any], args: GlusterClusterArgs) -> list[Problem]:
    """Returns what is wrong with the step from one plan's data to the next.

    Third copies can neither go nor change their kind, and a raise needs one for each replica set.
    """
    if third_copy := before.get(PlanKey.THIRD_COPY):
        if args.replication != 3:
            return [Problem("replication", args.replication, f"was raised to 3 ({KEPT['replication']})", 3)]
        if args.arbiter != (third_copy == ARBITER):
            return [Problem("arbiter", args.arbiter, f"cannot change ({KEPT['arbiter']})", not args.arbiter)]
    elif after.get(PlanKey.THIRD_COPY) in (FULL, ARBITER):
        sets = len(parse_nodes(before[PlanKey.NODES])) // 2
        if args.node_count < 3 * sets:
            return [
                Problem(
                    "node_count", args.node_count, f"must give all {sets} sets a third storage node", 3 * sets
                )
            ]
    return []


def refuse_fewer(name: str, args: GlusterClusterArgs, say: Say) -> pulumi.ResourceOptions:
    """Returns resource options for the plan, with a hook that refuses an update that has `problems`.

    It takes a hook, because only the plan's former inputs show that the copies were raised.
    """

    def compare(change: pulumi.ResourceHookArgs) -> None:
        before, after = (
            (inputs or {}).get("data") or {} for inputs in (change.old_inputs, change.new_inputs)
        )
        refuse(f"the copies of {name} cannot change so:", problems(before, after, args), say)

    hook = pulumi.ResourceHook(
        f"{name}-never-fewer", compare, opts=pulumi.ResourceHookOptions(on_dry_run=True)
    )
    return pulumi.ResourceOptions(hooks=pulumi.ResourceHookBinding(before_update=[hook]))
