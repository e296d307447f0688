"""Steps by which the leader writes down what the next leader must know."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from gluster_sidecar.contract import Stage


@dataclass(frozen=True, slots=True)
class NoteHealth:
    """Records `Notes.in_sync` and `Notes.away`."""

    in_sync: frozenset[str]
    away: Mapping[int, datetime]


@dataclass(frozen=True, slots=True)
class NoteUnproven:
    """Records `Notes.unproven`, before and after a replacement."""

    bricks: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteRebalance:
    """Records a rebalance before it starts, so that the next leader can tell its result from the previous
    one."""

    bricks: frozenset[str]
    after: str


@dataclass(frozen=True, slots=True)
class NoteBalanced:
    bricks: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteReplaced:
    """Records `Notes.replaced`: before a replacement, and before the removal of a brick listed there."""

    bricks: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteOptions:
    """Records `Notes.options`: before options are set, and after withdrawn ones are reset."""

    keys: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteEncryption:
    """Records `Notes.encryption`, which all nodes and clients follow."""

    stage: Stage | None
