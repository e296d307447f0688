"""The verbs: one value for each thing that can be done to the cluster, and `Wait`.

A step carries all that its execution needs; `execute` adds nothing and decides nothing.
"""

from __future__ import annotations

from dataclasses import dataclass

from .gluster import (
    AddBricks,
    CommitRemoval,
    CreateVolume,
    DetachPeer,
    EndBrick,
    LaunchHeal,
    ProbePeer,
    ReplaceBrick,
    ResetOption,
    RestartGlusterd,
    SetOption,
    SetOptions,
    StartRebalance,
    StartRemoval,
    StartVolume,
    StopRebalance,
    StopRemoval,
)
from .notes import (
    NoteBalanced,
    NoteEncryption,
    NoteHealth,
    NoteOptions,
    NoteRebalance,
    NoteReplaced,
    NoteUnproven,
)
from .objects import (
    DeletePod,
    ForgetMember,
    FreeVolume,
    GrantStart,
    HoldData,
    HoldMember,
    LiftFinalizer,
    ReleaseData,
    RemakeMember,
    SpendOverride,
)

__all__ = [
    "Action",
    "AddBricks",
    "CommitRemoval",
    "CreateVolume",
    "DeletePod",
    "DetachPeer",
    "EndBrick",
    "ForgetMember",
    "FreeVolume",
    "GrantStart",
    "HoldData",
    "HoldMember",
    "LaunchHeal",
    "LiftFinalizer",
    "Note",
    "NoteBalanced",
    "NoteEncryption",
    "NoteHealth",
    "NoteOptions",
    "NoteRebalance",
    "NoteReplaced",
    "NoteUnproven",
    "ProbePeer",
    "ReleaseData",
    "RemakeMember",
    "ReplaceBrick",
    "ResetOption",
    "RestartGlusterd",
    "SetOption",
    "SetOptions",
    "SpendOverride",
    "StartRebalance",
    "StartRemoval",
    "StartVolume",
    "Step",
    "StopRebalance",
    "StopRemoval",
    "Wait",
]


@dataclass(frozen=True, slots=True)
class Wait:
    """Something cannot be done safely before something changes; `reason` says what, for a person."""

    reason: str
    alone: bool = False
    """It concerns a part of the cluster only: the rules below go on, each by its own gates."""


Note = NoteHealth | NoteUnproven | NoteRebalance | NoteBalanced | NoteReplaced | NoteOptions | NoteEncryption
Action = (
    ProbePeer
    | DetachPeer
    | CreateVolume
    | StartVolume
    | SetOption
    | SetOptions
    | ResetOption
    | AddBricks
    | StartRebalance
    | StopRebalance
    | LaunchHeal
    | StartRemoval
    | StopRemoval
    | CommitRemoval
    | ReplaceBrick
    | DeletePod
    | RestartGlusterd
    | EndBrick
    | GrantStart
    | Note
    | HoldData
    | ReleaseData
    | FreeVolume
    | LiftFinalizer
    | HoldMember
    | RemakeMember
    | ForgetMember
    | SpendOverride
)
Step = Action | Wait
