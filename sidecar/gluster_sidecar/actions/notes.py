"""Steps by which the leader writes down what the next leader must know."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from gluster_sidecar.contract import Stage


@dataclass(frozen=True, slots=True)
class NoteHealth:
    """As the fields of `Notes`."""

    whole: frozenset[str]
    away: Mapping[int, datetime]


@dataclass(frozen=True, slots=True)
class NoteUnproven:
    """As `Notes.unproven`: before a replacement, and again after it."""

    bricks: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteRebalance:
    """Written down before the rebalance is started, so that whoever acts next can tell its result
    from the one before."""

    bricks: frozenset[str]
    after: str


@dataclass(frozen=True, slots=True)
class NoteBalanced:
    bricks: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteReplaced:
    """As `Notes.replaced`: before a replacement, and before what was replaced once is removed by a
    removal."""

    bricks: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteOptions:
    """As `Notes.options`: before any of them is set, and once those that were taken back are reset."""

    keys: frozenset[str]


@dataclass(frozen=True, slots=True)
class NoteEncryption:
    """As `Notes.encryption`: all nodes and clients follow it."""

    stage: Stage | None
