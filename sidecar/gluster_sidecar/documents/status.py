"""The leaders' notes in the status object."""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING, Any

from gluster_sidecar.contract import (
    ENCRYPTED,
    ENCRYPTION_ANNOTATION,
    STATUS_NAME,
    StatusKey,
    parse_nodes,
)
from gluster_sidecar.model import Notes

from .values import Unreadable, stage_of

if TYPE_CHECKING:  # it brings urllib3 along, which `cli` does without
    from gluster_sidecar.world.kubernetes import Object


def notes(item: Object | None) -> tuple[Notes, list[str]]:
    """What the leaders noted; and what is wrong with it. Of what cannot be read, nothing is known."""
    data: dict[str, Any] = (item or {}).get("data") or {}
    marks = ((item or {}).get("metadata") or {}).get("annotations") or {}
    wrong = list[str]()
    away, peers = dict[int, datetime](), frozenset[int]()
    try:
        away = _times(data.get(StatusKey.AWAY, ""))
    except ValueError:
        key = StatusKey.AWAY
        wrong.append(str(Unreadable(STATUS_NAME, key, data[key], "no times by node")))
    try:
        peers = parse_nodes(data.get(StatusKey.PEERS, ""))
    except ValueError:
        key = StatusKey.PEERS
        wrong.append(str(Unreadable(STATUS_NAME, key, data[key], "no list of node numbers")))
    found = Notes(
        balanced=frozenset(data.get(StatusKey.BALANCED, "").split()),
        rebalance_bricks=frozenset(data.get(StatusKey.REBALANCE_BRICKS, "").split()),
        rebalance_after=data.get(StatusKey.REBALANCE_AFTER, ""),
        whole=frozenset(data.get(StatusKey.WHOLE, "").split()),
        unproven=frozenset(data.get(StatusKey.UNPROVEN, "").split()),
        replaced=frozenset(data.get(StatusKey.REPLACED, "").split()),
        options=frozenset(data.get(StatusKey.OPTIONS, "").split()),
        encryption=stage_of(data.get(StatusKey.ENCRYPTION)),
        begins_encrypted=marks.get(ENCRYPTION_ANNOTATION) == ENCRYPTED,
        watch=data.get(StatusKey.WATCH, ""),
        away=away,
        peers=peers,
    )
    return found, wrong


def _times(text: str) -> dict[int, datetime]:
    pairs = (line.partition("=") for line in text.split())
    found = {int(node): datetime.fromisoformat(at) for node, _, at in pairs}
    if any(at.tzinfo is None for at in found.values()):
        raise ValueError("a time without its zone cannot be compared")
    return found
