"""Steps that change objects of Kubernetes."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class DeletePod:
    """Its controller creates another from its template of today. Carried out only on this very pod."""

    name: str
    uid: str


@dataclass(frozen=True, slots=True)
class GrantStart:
    """Lets a node start its glusterd anew, once, for what it has `asked` since."""

    node: int
    asked: str


@dataclass(frozen=True, slots=True)
class HoldData:
    """Writes on a node's controller and claim which bricks on its disk may hold data: from then on the API
    server refuses to delete them. Fails if they are being deleted already."""

    node: int
    bricks: frozenset[str]


@dataclass(frozen=True, slots=True)
class ReleaseData:
    """Lets a node's controller and claim be deleted. Carried out only if the plan still names `plan`, and the
    guard nothing but `bricks`; without a plan, only if every member is being deleted."""

    node: int
    plan: frozenset[int] | None
    bricks: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class FreeVolume:
    """Takes the identity of an earlier claim off a node's PersistentVolume: its claim of today gets it."""

    node: int


@dataclass(frozen=True, slots=True)
class LiftFinalizer:
    """Lets Kubernetes finish the deletion of a member object. Carried out only if the plan still names
    `plan`, spares included (None: there is none): a stale view of it once lost a node undrained
    (facts/pulumi 7)."""

    node: int
    plan: frozenset[int] | None
    reason: str


@dataclass(frozen=True, slots=True)
class HoldMember:
    """Puts our finalizer back on a living member object."""

    node: int


@dataclass(frozen=True, slots=True)
class RemakeMember:
    """Creates a node's member object, should it be missing; `leaves`: and asks for its deletion, so that it
    goes as soon as the node is drained, for no stack knows of it."""

    node: int
    leaves: bool = False


@dataclass(frozen=True, slots=True)
class ForgetMember:
    """Asks for the deletion of the member of a node that has neither a controller nor a claim: Pulumi was
    killed after it had made it, and knows nothing of it."""

    node: int


@dataclass(frozen=True, slots=True)
class SpendOverride:
    """Removes an operator's word that the node's copy is right: it is used once."""

    node: int
