"""`Cluster`: one observation of the whole storage cluster, and the facts that follow from it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Final

from gluster_sidecar.contract import CLUSTER_DOMAIN, MemberState, host_name
from gluster_sidecar.contract.homes import Request
from gluster_sidecar.contract.witnesses import is_witness

from .objects import Guarded, Member, Notes, Plan, Pod
from .own import Own
from .pool import Brick, Pool, Volume

_KNOWLEDGE_RANK: Final = {MemberState.JOINED: 0, MemberState.DRAINING: 0, MemberState.PEER: 1}
"""Ranks what a node knows, by its reported state: the volume (0), a pool (1) or nothing (2)."""


NO_HEALER: Final = "no heal daemon"
STUCK_HEALER: Final = "a heal daemon that heals nothing"


@dataclass(frozen=True)
class Cluster:
    """Everything seen in one observation. Properties that iterate over all nodes are cached, because rules
    read them once per node."""

    at: datetime
    """The time of the observation. It is the only clock that the planner sees."""
    me: int
    """The number of the storage node that made the observation."""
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
    """The ReplicationControllers and the PVCs, by node number. Only the leader has them; None if unknown."""
    unreadable: tuple[str, ...] = ()
    """The errors of our objects that were ignored because they do not parse."""
    domain: str = CLUSTER_DOMAIN
    """The DNS suffix of Services."""
    open_zones: Mapping[str, str] = field(default_factory=dict)
    """The zone of each Kubernetes node that takes pods. The leader has them while `crowded_witnesses` has an
    entry."""
    disk_reach: Mapping[int, frozenset[str]] = field(default_factory=dict)
    """For each witness in `crowded_witnesses`, the Kubernetes nodes that can attach its disk; absent if not
    known."""
    homes: Request | None = None
    """What the CSI controller asks for; None if the stack provisions no PVCs."""

    @cached_property
    def _current_pods(self) -> Mapping[int, Pod]:
        found: dict[int, Pod] = {}
        for pod in self.pods:
            other = found.get(pod.node)
            if not pod.terminating and (
                other is None or (other.created, other.name) <= (pod.created, pod.name)
            ):
                found[pod.node] = pod
        return found

    def member_of(self, brick: Brick) -> Member | None:
        """Returns the member whose disk has the brick; None if it has no object, or the brick is not ours."""
        return self.members.get(brick.node or 0)

    def process_of(self, brick: Brick) -> str:
        """Returns the brick's reported process; empty if none runs or its disk accepts no writes."""
        member = self.member_of(brick)
        if member is None or member.brick != brick.id or member.disk:
            return ""
        return member.process

    def host(self, node: int) -> str:
        return host_name(node, self.namespace, self.domain)

    @property
    def was_detached(self) -> bool:
        """Whether this node's glusterd considers itself part of a pool that no longer knows it, after a
        forced detach while it was away. Its view of the pool and the volume is stale."""
        peers = self.notes.peers
        return self.pool is not None and not self.pool.blank and bool(peers) and self.me not in peers

    @cached_property
    def glusterd_problem(self) -> str:
        """The problem that a restart of this node's glusterd would fix if it persists; empty if none.

        Its brick or heal daemon is down, it does not know its pool's volume, or a peer is half-joined,
        rejected or forgotten.
        """
        pool = self.pool
        if pool is None:
            return ""
        outside = [peer for peer in pool.peers.values() if not peer.in_cluster]
        if any(peer.is_half_joined for peer in outside):
            return "halfway"
        if pool.volume is None:
            return "no volume" if not pool.blank and self.me in self.notes.peers else ""
        if self.forgotten_peers:
            return "forgotten"
        # Name the bricks, so that a replacement does not inherit the downtime of the lost brick.
        mine = sorted(brick.id for brick in pool.volume.bricks_of(self.host(self.me)))
        lost = "lost" if self.own.lost else "down"
        down = pool.volume.started and pool.brick_running is False
        if down:
            return f"{lost}: {', '.join(mine)}"
        if mine and pool.volume.heals_itself and self.own.service.healer is False:
            return NO_HEALER
        if (
            mine
            and pool.volume.heals_itself
            and self.own.service.healer_stuck
            and (processes := self._processes_of_own_set)
        ):
            return f"{STUCK_HEALER} beside {processes}"
        # The peer's own restarts disconnect it every minute. That must not reset the timer.
        if any(peer.is_joining for peer in outside):
            return "halfway"
        return "rejected" if self.peers_with_other_config else ""

    @property
    def _processes_of_own_set(self) -> str:
        """The processes of all bricks in this node's set; empty unless all are reachable."""
        pool = self.pool
        if pool is None or pool.volume is None:
            return ""
        copies = [
            brick
            for replica_set in pool.volume.sets
            if any(b.node == self.me for b in replica_set)
            for brick in replica_set
        ]
        near = {self.host(self.me)} | {host for host, peer in pool.peers.items() if peer.connected}
        found = [self.process_of(brick) if brick.host in near else "" for brick in copies]
        return ", ".join(found) if all(found) else ""

    @cached_property
    def forgotten_peers(self) -> frozenset[str]:
        """Hosts in the pool or with bricks of the volume that this glusterd does not have as peers."""
        if self.pool is None or self.pool.volume is None or self.was_detached:
            return frozenset()
        known = {brick.host for brick in self.pool.volume.bricks} | {self.host(n) for n in self.notes.peers}
        return frozenset(known - self.pool.peers.keys() - {self.host(self.me)})

    @cached_property
    def peers_with_other_config(self) -> frozenset[int]:
        """The other nodes with bricks whose glusterd has a different configuration of the volume."""
        peers = self.pool.peers if self.pool and self.pool.volume else {}
        hosts = {host for host, peer in peers.items() if peer.rejected and peer.connected}
        found = [node for node in self.members if self.host(node) in hosts] if hosts else []
        return frozenset(n for n in found if _KNOWLEDGE_RANK.get(self.members[n].state) == 0)

    def pod(self, node: int) -> Pod | None:
        """Returns the node's current pod: the newest one that is not terminating."""
        return self._current_pods.get(node)

    @cached_property
    def seniority(self) -> tuple[int, ...]:
        """The nodes that could lead, in order of precedence: server1, server2, serverX...

        The order prefers:
        1. Nodes in a pool, even if they are healing and not Ready. Invariant `blank-never-leads`: a node
           without state must not lead nodes with state, or two pools form that never merge.
        2. Nodes whose sidecar is Ready, because a dead Kubernetes node's pod stays `Running`.
        3. Nodes that stay, because glusterd cannot detach itself.
        4. Nodes with a brick.
        5. Nodes on the host network: a new peer could mistake a witness for its Kubernetes node.
        6. The oldest pod, then the lowest number, because pods created together share a timestamp.
        """
        candidates, leaving = [], self.leaving
        for node, pod in self._current_pods.items():
            member = self.members.get(node)
            if not pod.running:
                continue
            if member is None and (self.plan is not None or self.members):
                continue  # a node needs its member ConfigMap, except at the end of a teardown
            knows = _KNOWLEDGE_RANK.get(member.state, 2) if member else 2
            if node == self.me and self.pool is not None:  # fresher than what it last reported
                knows = 2 if self.was_detached else 0 if self.pool.volume else 1 if self.pool.peers else 2
            blank = knows == 2
            # A teardown needs no state, so any live node may carry it out.
            fit = (blank and self.plan is not None, not pod.ready, blank, node in leaving)
            candidates.append((*fit, knows, is_witness(node), pod.created, node))
        return tuple([candidate[-1] for candidate in sorted(candidates)])

    @property
    def volume(self) -> Volume | None:
        """The volume; None if there is none yet, or glusterd did not answer."""
        return self.pool.volume if self.pool else None

    @cached_property
    def crowded_witnesses(self) -> Mapping[Pod, frozenset[str]]:
        """The witnesses that share a Kubernetes node with one of their copies, and the copies' nodes."""
        found = {}
        for bricks in self.volume.sets if self.volume and self.volume.has_witnesses else ():
            *copies, witness = (self.pod(brick.node or 0) for brick in bricks)
            taken = frozenset(copy.node_name for copy in copies if copy and copy.node_name)
            if witness and is_witness(witness.node) and witness.node_name in taken:
                found[witness] = taken
        return found

    @property
    def server1(self) -> int | None:
        """The node that should lead; None if no node can."""
        return next(iter(self.seniority), None)

    @property
    def rank(self) -> int | None:
        """This node's index in `seniority`; None if it cannot lead."""
        seniority = self.seniority
        return seniority.index(self.me) if self.me in seniority else None

    @cached_property
    def spares(self) -> frozenset[int]:
        """Nodes that hold no brick until one is needed, according to `SPARE_ANNOTATION`."""
        return frozenset(node for node, member in self.members.items() if member.spare)

    @property
    def is_torn_down(self) -> bool:
        """Whether the stack is being destroyed: there is no plan, and every member is being deleted.

        A missing plan with a live member means a mistake, or that a destroy has just begun. A member whose
        node has neither ReplicationController nor claim does not count: Pulumi was killed after creating it.
        """
        if self.plan is not None:
            return False
        known = self.controllers is not None and self.claims is not None
        living = [
            n for n, m in self.members.items() if not m.terminating and (self.guarded_objects(n) or not known)
        ]
        return not living

    @cached_property
    def wanted(self) -> frozenset[int]:
        """Nodes that should hold a brick: those in the plan, or all members before the first plan exists.

        This includes a node whose deletion is pending: the stack wants it again, or somebody with an older
        plan deleted it. Its member object stays in use until the plan drops the node. Releasing and
        recreating the object would signal that the node is drained, which can lose data.
        """
        return (self.plan.with_bricks if self.plan else frozenset(self.members)) - self.spares

    def outdated(self, pod: Pod) -> bool:
        """Whether the pod's template differs from its ReplicationController's; False if that is unknown."""
        controller = (self.controllers or {}).get(pod.node)
        return controller is not None and bool(controller.template) and pod.template != controller.template

    @cached_property
    def unplanned_nodes(self) -> frozenset[int]:
        """Nodes that are not in the plan but have a member object, a brick of the volume, or a disk that may
        hold data."""
        if self.plan is None:
            return frozenset()
        volume = self.pool.volume if self.pool and not self.was_detached else None
        bricks = {brick.node for brick in volume.bricks if brick.node is not None} if volume else set[int]()
        known = (self.controllers or {}).keys() | (self.claims or {}).keys()
        guarded = {node for node in known - self.plan.named if self.guarded_paths(node)}
        return frozenset(self.members.keys() | bricks | guarded) - self.plan.named

    @cached_property
    def leaving(self) -> frozenset[int]:
        """Members that are not in the plan: either to be drained, or so new that the stack has not updated
        the plan yet."""
        return frozenset(self.members) - self.plan.named if self.plan else frozenset()

    def guarded_objects(self, node: int) -> tuple[Guarded, ...]:
        """Returns the node's ReplicationController and claim, as far as they are known."""
        both = ((self.controllers or {}).get(node), (self.claims or {}).get(node))
        return tuple(filter(None, both))

    def guarded_paths(self, node: int) -> frozenset[str]:
        """Returns the paths of the node's bricks that may hold data, as its guarded objects list them."""
        return frozenset[str]().union(*(found.bricks for found in self.guarded_objects(node)))
