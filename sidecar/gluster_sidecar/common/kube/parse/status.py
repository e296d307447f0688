"""The leaders' notes in the status object."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime
from typing import Any, TypeVar

from gluster_sidecar.common.formats.recovery import parse_recovery
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.model import Notes
from gluster_sidecar.contract import (
    DIFFERENCES_ANNOTATION,
    ENCRYPTED,
    ENCRYPTION_ANNOTATION,
    RECOVERY_ANNOTATION,
    SCRUBBED_ANNOTATION,
    STATUS_NAME,
    StatusKey,
    parse_nodes,
)
from gluster_sidecar.contract.lists import parse_bricks

from .values import Unreadable, count_of, stage_of

T = TypeVar("T")


def notes(item: Object | None) -> tuple[Notes, list[str]]:
    """Returns the leader's notes and their parse errors. An unreadable value counts as unknown."""
    data: dict[str, Any] = (item or {}).get("data") or {}
    marks = ((item or {}).get("metadata") or {}).get("annotations") or {}
    wrong = list[str]()

    def read(key: StatusKey, parse: Callable[[str], T], what: str) -> T:
        try:
            return parse(data.get(key, ""))
        except ValueError:
            wrong.append(str(Unreadable(STATUS_NAME, key, data[key], f"no {what}")))
            return parse("")

    try:
        recovery = parse_recovery(marks.get(RECOVERY_ANNOTATION))
    except (ValueError, RecursionError):
        recovery = None
        wrong.append(
            str(Unreadable(STATUS_NAME, RECOVERY_ANNOTATION, marks[RECOVERY_ANNOTATION], "no recovery"))
        )
    found = Notes(
        recovery=recovery,
        balanced=read(StatusKey.BALANCED, parse_bricks, "list of bricks"),
        rebalance_bricks=read(StatusKey.REBALANCE_BRICKS, parse_bricks, "list of bricks"),
        rebalance_after=data.get(StatusKey.REBALANCE_AFTER, ""),
        in_sync=read(StatusKey.IN_SYNC, parse_bricks, "list of bricks"),
        unproven=frozenset(data.get(StatusKey.UNPROVEN, "").split()),
        replaced=frozenset(data.get(StatusKey.REPLACED, "").split()),
        options=frozenset(data.get(StatusKey.OPTIONS, "").split()),
        encryption=stage_of(data.get(StatusKey.ENCRYPTION)),
        begins_encrypted=marks.get(ENCRYPTION_ANNOTATION) == ENCRYPTED,
        scrubbed=count_of(marks.get(SCRUBBED_ANNOTATION, "")),
        differences=count_of(marks.get(DIFFERENCES_ANNOTATION, "")),
        watch=data.get(StatusKey.WATCH, ""),
        away=read(StatusKey.AWAY, _times, "times by node"),
        peers=read(StatusKey.PEERS, parse_nodes, "list of node numbers"),
    )
    return found, wrong


def _times(text: str) -> dict[int, datetime]:
    pairs = (line.partition("=") for line in text.split())
    found = {int(node): datetime.fromisoformat(at) for node, _, at in pairs}
    if any(at.tzinfo is None for at in found.values()):
        raise ValueError("a time without its zone cannot be compared")
    return found
