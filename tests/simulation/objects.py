"""The Kubernetes objects of the modelled cluster, and the stack's changes to them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime

from gluster_sidecar.common.kube import parse
from gluster_sidecar.common.model import Guarded, Member, Notes, Plan, Pod
from gluster_sidecar.contract import (
    DRAIN_FINALIZER,
    KIND_LABEL,
    OVERRIDE_ANNOTATION,
    Kind,
    MemberKey,
    format_nodes,
    member_name,
)
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.contract.third_copy import ARBITER
from gluster_sidecar.contract.witnesses import is_witness
from gluster_sidecar.storage_node import planner

from tests.simulation.pool import GlusterPool


@dataclass(eq=False)
class Document:
    """A membership object."""

    data: dict[str, str]
    terminating: bool = False
    held: bool = True
    override: str = ""
    """The override annotation that an operator set."""
    _parsed: tuple[object, Member] | None = None

    def member(self) -> Member:
        """Returns the member as a sidecar reads it. Reads far outnumber writes, so the result is cached."""
        state = (dict(self.data), self.terminating, self.held, self.override)
        if self._parsed is None or self._parsed[0] != state:
            self._parsed = state, self._parse()
        return self._parsed[1]

    def _parse(self) -> Member:
        name = member_name(int(self.data[MemberKey.NODE]))
        meta: dict[str, object] = {"name": name, "labels": {KIND_LABEL: Kind.MEMBER}}
        if self.terminating:
            meta["deletionTimestamp"] = "x"
        if self.held:
            meta["finalizers"] = [DRAIN_FINALIZER]
        if self.override:
            meta["annotations"] = {OVERRIDE_ANNOTATION: self.override}
        found = parse.member({"metadata": meta, "data": self.data})
        assert found is not None
        return found


@dataclass(frozen=True, slots=True)
class PodEventRecorder:
    """What a sidecar knows of the objects."""

    at: datetime
    pods: tuple[Pod, ...]
    members: dict[int, Member]
    plan: Plan | None
    notes: Notes


class Objects:
    """Pods, documents and the lease."""

    def __init__(self, settings: Settings, chance: Callable[[], float], whim: Callable[[], float]) -> None:
        self.settings = settings
        self.chance = chance
        """Returns a number from 0 to 1 that decides random faults."""
        self.whim = whim
        """Like `chance`, for quirks of glusterd that occur even without faults."""
        self.gluster = GlusterPool()
        self.pods: dict[int, Pod] = {}
        self.documents: dict[int, Document] = {}
        self.guarded: dict[int, Guarded] = {}
        """Controllers and claims. One value stands for both objects of a node."""
        self.template = self.third_copy = ""
        self.plan: Plan | None = None
        self.notes = Notes()
        self.lease: int | None = None
        self.told: dict[int, PodEventRecorder] = {}
        self.said: dict[int, planner.Decision] = {}
        self.log: list[str] = []

    def add_node(self, number: int, *, spare: bool = False) -> None:
        """Creates the controller, pod, disk and membership object, as `pulumi up` does."""
        if number not in self.gluster.nodes:
            self.gluster.add(number)
            self.guarded[number] = Guarded(template=self.template)
            self.pods[number] = self._pod(number, 0)
        if number not in self.documents:
            data = {str(MemberKey.NODE): str(number)} | ({str(MemberKey.SPARE): "true"} if spare else {})
            self.documents[number] = Document(data)

    def _pod(self, number: int, age: int) -> Pod:
        template = self.guarded[number].template
        return Pod(
            number, f"gluster-{number}-{age}", self.gluster.now, f"10.0.0.{number}", True, False, False,
            uid=f"{number}-{age}-{self.gluster.now}", template=template,
        )  # fmt: skip

    def retemplate(self, template: str) -> None:
        """Changes the controllers' template, which `pulumi up` does before it changes the plan."""
        self.template = template
        self.guarded = {n: replace(found, template=template) for n, found in self.guarded.items()}

    def want(self, nodes: frozenset[int], spares: frozenset[int], template: str) -> None:
        witnesses = frozenset(filter(is_witness, nodes))
        self.plan = Plan(
            nodes - witnesses,
            spares,
            template,
            grace_seconds=600,
            mark=f"{format_nodes(nodes)}@{template}",
            third_copy=ARBITER if witnesses else self.third_copy,
            witnesses=witnesses,
        )

    def delete_member(self, number: int) -> None:
        self.add_node(number)  # one that was released must exist again first
        self.documents[number].terminating = True

    def restart_pod(self, number: int) -> None:
        node, old = self.gluster.nodes[number], self.pods[number]
        self.pods[number] = self._pod(number, int(old.name.rsplit("-", 1)[1]) + 1)
        if node.powered:
            self.gluster.start(node)

    def notice(self, number: int) -> None:
        """Marks the pod of an unreachable machine as not ready, as Kubernetes does."""
        if not self.gluster.nodes[number].powered or not self.gluster.nodes[number].api:
            self.pods[number] = replace(self.pods[number], ready=False)

    def release_node(self, number: int) -> None:
        """Removes a terminating member. If the plan does not name the node, the stack deletes its controller
        and disk."""
        document = self.documents.get(number)
        if document is None or not document.terminating:
            return
        del self.documents[number]
        if self.plan is None or number not in self.plan.named:
            assert not self.guarded[number].bricks, "Pulumi would meet the guard"
            del self.gluster.nodes[number], self.pods[number], self.guarded[number]
