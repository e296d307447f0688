"""One observation of everything."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Final

from gluster_sidecar.contract import CLUSTER_DOMAIN, MemberState, host_name

from .objects import Guarded, Member, Notes, Plan, Pod
from .own import Own
from .pool import Brick, Pool

_KNOWS: Final = {MemberState.JOINED: 0, MemberState.DRAINING: 0, MemberState.PEER: 1}
"""What a node knows, by what it last said: the volume, a pool, or (2) nothing."""


NO_HEALER: Final = "no heal daemon"
STUCK_HEALER: Final = "a heal daemon that heals nothing"


@dataclass(frozen=True)
class Cluster:
    """Everything seen in one observation. What goes through all nodes is computed once: rules ask for it for
    each node."""

    at: datetime
    """The only clock the planner sees."""
    me: int
    namespace: str
    pods: tuple[Pod, ...]
    members: Mapping[int, Member]
    plan: Plan | None
    """None: there is no plan object."""
    notes: Notes
    pool: Pool | None
    """None: this node's glusterd does not answer."""
    holds_lease: bool
    own: Own = field(default_factory=Own)
    controllers: Mapping[int, Guarded] | None = None
    claims: Mapping[int, Guarded] | None = None
    """Of each node, for the leader only; None: not known."""
    unreadable: tuple[str, ...] = ()
    """What is wrong with objects of ours that were set aside."""
    domain: str = CLUSTER_DOMAIN
    """Ending of the names of Services."""

    @cached_property
    def _speakers(self) -> Mapping[int, Pod]:
        found: dict[int, Pod] = {}
        for pod in self.pods:
            other = found.get(pod.node)
            if not pod.terminating and (
                other is None or (other.created, other.name) <= (pod.created, pod.name)
            ):
                found[pod.node] = pod
        return found

    def holder(self, brick: Brick) -> Member | None:
        """The member whose disk a brick is on; None if it has no object, or the brick is not ours."""
        return self.members.get(brick.node or 0)

    def process_of(self, brick: Brick) -> str:
        """Which start of it runs, as its node says; empty if none does, or on a disk that takes no writes."""
        member = self.holder(brick)
        if member is None or member.brick != brick.id or member.disk:
            return ""
        return member.process

    def host(self, node: int) -> str:
        return host_name(node, self.namespace, self.domain)

    @property
    def outcast(self) -> bool:
        """This node's glusterd takes itself for a member of a pool that no longer knows it: it was detached
        by force while it was away. What it knows of the pool and the volume is of another time."""
        peers = self.notes.peers
        return self.pool is not None and not self.pool.blank and bool(peers) and self.me not in peers

    @cached_property
    def unwell(self) -> str:
        """What a start of this node's glusterd would help, if it stays so: its brick or its heal daemon does
        not run, it is in a pool whose volume it does not know, or a peer stays halfway in it, is rejected or
        forgotten. Empty if nothing."""
        pool = self.pool
        if pool is None:
            return ""
        outside = [peer for peer in pool.peers.values() if not peer.in_cluster]
        if any(peer.halfway for peer in outside):
            return "halfway"
        if pool.volume is None:
            return "no volume" if not pool.blank and self.me in self.notes.peers else ""
        if self.forgotten:
            return "forgotten"
        # By name: a new brick in the place of one that was lost has not been down for as long as that one.
        mine = sorted(brick.id for brick in pool.volume.bricks_of(self.host(self.me)))
        lost = "lost" if self.own.lost else "down"
        down = pool.volume.started and pool.brick_running is False
        if down:
            return f"{lost}: {', '.join(mine)}"
        if mine and pool.volume.heals_itself and self.own.service.healer is False:
            return NO_HEALER
        if mine and pool.volume.heals_itself and self.own.service.healer_stuck and (beside := self._beside):
            return f"{STUCK_HEALER} beside {beside}"
        # Its own starts disconnect it every minute; that must not count as a new beginning each time.
        if any(peer.joins for peer in outside):
            return "halfway"
        return "rejected" if self.against else ""

    @property
    def _beside(self) -> str:
        """Which start of their bricks the copies of this node's entries have, if all can be reached."""
        pool = self.pool
        if pool is None or pool.volume is None:
            return ""
        copies = [brick for one in pool.volume.sets if any(b.node == self.me for b in one) for brick in one]
        near = {self.host(self.me)} | {host for host, peer in pool.peers.items() if peer.connected}
        found = [self.process_of(brick) if brick.host in near else "" for brick in copies]
        return ", ".join(found) if all(found) else ""

    @cached_property
    def forgotten(self) -> frozenset[str]:
        """Hosts in the pool or with bricks of the volume that this glusterd does not have as peers."""
        if self.pool is None or self.pool.volume is None or self.outcast:
            return frozenset()
        known = {brick.host for brick in self.pool.volume.bricks} | {self.host(n) for n in self.notes.peers}
        return frozenset(known - self.pool.peers.keys() - {self.host(self.me)})

    @cached_property
    def against(self) -> frozenset[int]:
        """Other nodes with bricks whose glusterd has another configuration of the volume than this one's."""
        peers = self.pool.peers if self.pool and self.pool.volume else {}
        hosts = {host for host, peer in peers.items() if peer.rejected and peer.connected}
        found = [node for node in self.members if self.host(node) in hosts] if hosts else []
        return frozenset(n for n in found if _KNOWS.get(self.members[n].state) == 0)

    def pod(self, node: int) -> Pod | None:
        """The pod that speaks for the node: never a terminating one, the newest of several."""
        return self._speakers.get(node)

    @cached_property
    def seniority(self) -> tuple[int, ...]:
        """Nodes that could act, the first to do so first: server1, server2, serverX...

        Age is the pod's creation, then the node's number, as ReplicationControllers made at once
        share a second. Before age: who is in a pool (law 2: a node without state does not lead those
        who have it, or two pools are made that never become one; if all of those catch up, they are
        not Ready and must act all the same), whose sidecar is Ready (a dead machine's pod stays
        `Running`; mistake 7), who stays (no glusterd can detach itself), and who holds a brick.
        """
        candidates, leaving = [], self.leaving
        for node, pod in self._speakers.items():
            member = self.members.get(node)
            if not pod.running:
                continue
            if member is None and (self.plan is not None or self.members):
                continue  # of a teardown whoever is left sees to the end
            knows = _KNOWS.get(member.state, 2) if member else 2
            if node == self.me and self.pool is not None:  # fresher than what it last reported
                knows = 2 if self.outcast else 0 if self.pool.volume else 1 if self.pool.peers else 2
            blank = knows == 2
            # A teardown needs no state, so whoever lives may carry it out.
            fit = (blank and self.plan is not None, not pod.ready, blank, node in leaving)
            candidates.append((*fit, knows, pod.created, node))
        return tuple([candidate[-1] for candidate in sorted(candidates)])

    @property
    def server1(self) -> int | None:
        return next(iter(self.seniority), None)

    @property
    def rank(self) -> int | None:
        """This node's own place in the order of seniority, from 0; None if it could not act."""
        seniority = self.seniority
        return seniority.index(self.me) if self.me in seniority else None

    @cached_property
    def spares(self) -> frozenset[int]:
        """Nodes that hold no brick until one is needed; their own objects tell (`MemberKey.SPARE`)."""
        return frozenset(node for node, member in self.members.items() if member.spare)

    @property
    def torn_down(self) -> bool:
        """The stack is being destroyed: there is no plan, and every member is being deleted. A plan that
        is gone while a member lives is a destroy that has just begun, or a mistake of somebody's. A member
        whose node has neither controller nor claim does not count: Pulumi was killed after it had made it."""
        if self.plan is not None:
            return False
        known = self.controllers is not None and self.claims is not None
        living = [n for n, m in self.members.items() if not m.terminating and (self.guarded(n) or not known)]
        return not living

    @cached_property
    def wanted(self) -> frozenset[int]:
        """Nodes that shall hold a brick: those of the plan; all members before the first plan is written.

        Also one whose deletion is pending: the stack asked for it again after it had asked for the deletion,
        or somebody deletes it who knows an older plan. Its object serves as before until the plan says
        otherwise. To release it and create it again would tell whoever waits for its end that the node is
        drained (data was lost so).
        """
        return (self.plan.nodes if self.plan else frozenset(self.members)) - self.spares

    def outdated(self, pod: Pod) -> bool:
        """Its controller would make another today. False while the controller is not known."""
        controller = (self.controllers or {}).get(pod.node)
        return controller is not None and bool(controller.template) and pod.template != controller.template

    @cached_property
    def unnamed(self) -> frozenset[int]:
        """Nodes that the plan does not name and that have anything of the cluster's: a member, a brick of the
        volume, or a disk that may hold data."""
        if self.plan is None:
            return frozenset()
        volume = self.pool.volume if self.pool and not self.outcast else None
        bricks = {brick.node for brick in volume.bricks if brick.node is not None} if volume else set[int]()
        known = (self.controllers or {}).keys() | (self.claims or {}).keys()
        guarded = {node for node in known - self.plan.named if self.may_hold(node)}
        return frozenset(self.members.keys() | bricks | guarded) - self.plan.named

    @cached_property
    def leaving(self) -> frozenset[int]:
        """Nodes that the plan does not name: to be drained, or so new that the stack has yet to write its
        plan."""
        return frozenset(self.members) - self.plan.named if self.plan else frozenset()

    def guarded(self, node: int) -> tuple[Guarded, ...]:
        """The node's controller and claim, as far as they are known."""
        both = ((self.controllers or {}).get(node), (self.claims or {}).get(node))
        return tuple(filter(None, both))

    def may_hold(self, node: int) -> frozenset[str]:
        """Paths of bricks on the node's disk that may hold data, by its controller and its claim."""
        return frozenset[str]().union(*(found.bricks for found in self.guarded(node)))
