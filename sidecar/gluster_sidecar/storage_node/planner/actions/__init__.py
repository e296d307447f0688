"""The steps: one value type for each change that can be made to the cluster, and `Wait`.

A step carries all that its execution needs; `execute` adds nothing and decides nothing.
"""

from __future__ import annotations

from dataclasses import dataclass

from .gluster import (
    AddBricks,
    AddThirdCopies,
    CommitRemoval,
    CreateVolume,
    DetachPeer,
    EndBrick,
    LaunchHeal,
    ProbePeer,
    RaiseOpVersion,
    RemoveArbiters,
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
    MoveWitness,
    ReleaseData,
    RemakeMember,
    SpendOverride,
)

__all__ = [
    "Action",
    "AddBricks",
    "AddThirdCopies",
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
    "MoveWitness",
    "Note",
    "NoteBalanced",
    "NoteEncryption",
    "NoteHealth",
    "NoteOptions",
    "NoteRebalance",
    "NoteReplaced",
    "NoteUnproven",
    "ProbePeer",
    "RaiseOpVersion",
    "ReleaseData",
    "RemakeMember",
    "RemoveArbiters",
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
    """A step is not safe yet. `reason` explains to the operator what must change first."""

    reason: str
    alone: bool = False
    """Whether only part of the cluster is affected. Later rules then still run, with their own gates."""


Note = NoteHealth | NoteUnproven | NoteRebalance | NoteBalanced | NoteReplaced | NoteOptions | NoteEncryption
Action = (
    ProbePeer
    | DetachPeer
    | CreateVolume
    | StartVolume
    | SetOption
    | SetOptions
    | ResetOption
    | RaiseOpVersion
    | AddBricks
    | AddThirdCopies
    | RemoveArbiters
    | StartRebalance
    | StopRebalance
    | LaunchHeal
    | StartRemoval
    | StopRemoval
    | CommitRemoval
    | ReplaceBrick
    | DeletePod
    | MoveWitness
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
