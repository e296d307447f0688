"""The plan: what the stack asks for."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.model import Member, Plan
from gluster_sidecar.contract import ENCRYPTED, PLAN_NAME, PlanKey, parse_nodes, settled_mark
from gluster_sidecar.contract.third_copy import ARBITER, FULL
from gluster_sidecar.contract.witnesses import is_witness

from .values import Unreadable, count_of, is_there

LONGEST_GRACE: Final = 10**9
"""In seconds. Python's timedelta overflows at about 10**14."""


def plan(item: Object | None) -> Plan | None:
    """Parses the plan; None if it is missing or being deleted (it has no finalizer). Raises Unreadable."""
    if item is None or not is_there(item):
        return None
    data = item.get("data") or {}
    grace = data.get(PlanKey.GRACE, "")
    if grace and (count_of(grace) is None or int(grace) > LONGEST_GRACE):
        raise Unreadable(PLAN_NAME, PlanKey.GRACE, grace, "no number of seconds")
    if (third_copy := data.get(PlanKey.THIRD_COPY, "")) not in ("", FULL, ARBITER):
        raise Unreadable(PLAN_NAME, PlanKey.THIRD_COPY, third_copy, f"neither {FULL} nor {ARBITER}")
    witnesses = _plan_nodes(item, PlanKey.WITNESSES)
    return Plan(
        nodes=_plan_nodes(item, PlanKey.NODES),
        spares=_plan_nodes(item, PlanKey.SPARES),
        witnesses=witnesses,
        template=data.get(PlanKey.TEMPLATE, ""),
        options=_options(data.get(PlanKey.OPTIONS) or "{}"),
        encrypted=data.get(PlanKey.ENCRYPTION) == ENCRYPTED,
        holds_op_version=bool(data.get(PlanKey.HOLD_OP_VERSION)),
        grace_seconds=int(grace) if grace else None,
        mark=settled_mark(data),
        version=item["metadata"].get("resourceVersion", ""),
        third_copy=ARBITER if witnesses else third_copy,
        zones=tuple(filter(None, data.get(PlanKey.ZONES, "").split(","))),
    )


def _plan_nodes(item: Object, key: PlanKey) -> frozenset[int]:
    text = (item.get("data") or {}).get(key)
    if text is None and key is PlanKey.NODES:
        raise Unreadable(PLAN_NAME, key, text, "a plan names its nodes")
    try:
        return parse_nodes(text or "")
    except ValueError:
        raise Unreadable(PLAN_NAME, key, text, "no list of node numbers") from None


def _options(text: str) -> Mapping[str, str]:
    try:
        found = json.loads(text)
    except (ValueError, RecursionError):
        raise Unreadable(PLAN_NAME, PlanKey.OPTIONS, text, "no JSON") from None
    if not isinstance(found, dict) or not all(isinstance(value, str) for value in found.values()):
        raise Unreadable(PLAN_NAME, PlanKey.OPTIONS, text, "no JSON object of texts")
    return found


def as_it_is(known: Mapping[int, Member]) -> Plan:
    """Returns a placeholder for an unreadable plan: all nodes stay, none is added, and nothing is settled.
    Having no plan would mean that the stack is being destroyed."""
    spares = frozenset(node for node, one in known.items() if one.spare)
    witnesses = frozenset(filter(is_witness, known))
    return Plan(nodes=frozenset(known) - spares - witnesses, spares=spares, witnesses=witnesses)
