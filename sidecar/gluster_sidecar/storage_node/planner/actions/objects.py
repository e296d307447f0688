"""Steps that change objects of Kubernetes."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class DeletePod:
    """Deletes the pod if its UID matches. Its controller recreates it from the current template."""

    name: str
    uid: str


@dataclass(frozen=True, slots=True)
class MoveWitness:
    """Evicts the pod, so that the scheduler places it again. Its set's disruption budget refuses that while a
    drain takes a copy."""

    node: int
    name: str
    uid: str


@dataclass(frozen=True, slots=True)
class GrantStart:
    """Permits a node one restart of its glusterd, in answer to the request `asked`."""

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
    """Allows the deletion of a node's controller and claim. Requires that the plan still names the nodes
    `plan` and that the guard lists only `bricks`. Without a plan, requires that every member is being
    deleted."""

    node: int
    plan: frozenset[int] | None
    bricks: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class FreeVolume:
    """Clears an earlier claim's identity from a node's PersistentVolume, so that the current claim binds."""

    node: int


@dataclass(frozen=True, slots=True)
class LiftFinalizer:
    """Lets Kubernetes finish deleting a member object. Requires that the plan still names the nodes `plan`,
    spares included (None: no plan). A stale view of the plan could release an undrained node."""

    node: int
    plan: frozenset[int] | None
    reason: str


@dataclass(frozen=True, slots=True)
class HoldMember:
    """Restores our finalizer on a member object that is not being deleted."""

    node: int


@dataclass(frozen=True, slots=True)
class RemakeMember:
    """Creates a node's member object if it is missing. With `leaves`, also requests its deletion, because no
    stack knows of it. It then disappears as soon as the node is drained."""

    node: int
    leaves: bool = False


@dataclass(frozen=True, slots=True)
class ForgetMember:
    """Deletes the member object of a node that has neither a controller nor a claim. Pulumi was killed after
    creating the object and has no record of it."""

    node: int


@dataclass(frozen=True, slots=True)
class SpendOverride:
    """Removes an operator's take-as-right annotation, which is valid for one use."""

    node: int
