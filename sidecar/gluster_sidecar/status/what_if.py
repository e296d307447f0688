"""Answers questions by running the planner on the leader's last observation. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Final

from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.common.model import Brick, Cluster, Volume
from gluster_sidecar.contract.amounts import storage_nodes
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.contract.witnesses import witness_of
from gluster_sidecar.storage_node.planner import RULES, plan
from gluster_sidecar.storage_node.planner.actions import StartRemoval, Wait
from gluster_sidecar.storage_node.planner.describe import describe_step
from gluster_sidecar.storage_node.planner.engine import evaluate
from gluster_sidecar.storage_node.planner.safety import (
    damage_reports,
    why_damaged,
    why_not_known_in_sync,
    why_unsafe,
    why_unsafe_to_replace,
)
from gluster_sidecar.storage_node.planner.shrink import drain
from gluster_sidecar.storage_node.report.observed import WORDING, Observation, describe_decision
from gluster_sidecar.storage_node.report.replicas import CopyState

from .outage import describe_hit
from .phrases import short, state_of
from .summary import STALE_SECONDS, place
from .view import View


@dataclass(frozen=True, slots=True)
class Answer:
    may: bool | None
    """None: not known."""
    why: tuple[str, ...]


def named(view: View, what: str) -> frozenset[int]:
    """Selects nodes by number, name, pod, Kubernetes node or set; none for an empty string. Raises
    Unavailable."""
    word = what.removeprefix("storage ").removeprefix("node ").removeprefix("gluster-")
    known = {(copy.node, copy.node_name, copy.pod) for one in view.sets for copy in one.copies}
    known |= {(idle.node, idle.node_name, idle.pod) for idle in view.idle}
    found = {node for node, *names in known if node and what and (word == str(node) or what in names)}
    for one in view.sets:
        found |= {
            copy.node
            for copy in one.copies
            if copy.node and what.removeprefix("replica ") == f"set {one.number}"
        }
    if what and not known:
        raise Unavailable(view.summary)
    if what and not found:
        raise Unavailable(f"no storage node, Kubernetes node or replica set is called {what!r}")
    return frozenset(found)


def without_node(view: View, node_names: Collection[str], what: str) -> Answer | None:
    """Answers for a Kubernetes node of Kubernetes that runs no storage node; None for any other name."""
    copies = [copy for one in view.sets for copy in one.copies]
    used = {copy.node_name for copy in copies} | {idle.node_name for idle in view.idle}
    if what not in node_names or what in used:
        return None
    if not copies or not all(copy.node_name for copy in copies):
        return Answer(None, (f"not every copy has a known Kubernetes node, so one may be on {what}.",))
    return Answer(
        True,
        (
            f"no storage node runs on {what}.",
            f"To see its pods that use the volume: kubectl gluster who -n {view.namespace} {what}",
        ),
    )


def is_followed(view: View) -> bool:
    """Whether a leader keeps the published state up to date."""
    leader = view.leader
    return (
        leader is not None and leader.renewed_seconds is not None and leader.renewed_seconds <= STALE_SECONDS
    )


def may_drain(view: View, nodes: frozenset[int]) -> Answer:
    """Whether the pods may be evicted under their sets' disruption budgets. They return with their disks."""
    cannot, left = list[str](), list[str]()
    for one in view.sets:
        others = [copy for copy in one.copies if copy.node not in nodes]
        if len(others) == len(one.copies):
            continue
        serving = [copy for copy in others if copy.state is CopyState.IN_SYNC]
        with_contents = [copy for copy in serving if not copy.arbiter]
        takes_contents = any(copy.node in nodes and not copy.arbiter for copy in one.copies)
        if takes_contents and with_contents and all(copy.damaged for copy in with_contents):
            rest = "; ".join(f"{place(copy)} is {state_of(copy)}" for copy in with_contents)
            cannot.append(f"some files of set {one.number} would have no good copy: {rest}.")
            continue
        if len(serving) >= max(one.needed, len(one.copies) - 1):
            left.append(f"set {one.number} is served by {' and '.join(map(place, serving))} meanwhile.")
            continue
        missing = "; ".join(f"{place(copy)} is {state_of(copy)}" for copy in others if copy not in serving)
        why = missing or ("its witness is on the same node" if others else "there is no other copy")
        if len(serving) < one.needed:
            cannot.append(f"files of set {one.number} could not be used: {why}.")
        else:
            cannot.append(f"Kubernetes evicts no pod of set {one.number} while another is not Ready: {why}.")
    return Answer(not cannot, tuple(cannot or left or ["no copy is on it."]))


def may_lose(cluster: Cluster, nodes: frozenset[int], claims: Iterable[Claim] = ()) -> Answer:
    """Whether the disks may be lost permanently. Uses the planner's checks for replacing a brick."""
    volume = _with_heals(cluster)
    if volume is None:
        return Answer(None, ("the leader's glusterd does not report the volume.",))
    bad, good = dict[int, str](), list[str]()
    for number, one in enumerate(volume.sets, start=1):
        lost = [brick for brick in one if brick.node in nodes]
        if len(lost) > 1:
            verb = "would" if set(volume.contents[number - 1]) <= set(lost) else "could"
            bad[number] = (
                f"files of set {number} {verb} be lost: it loses {len(lost)} of its {len(one)} copies."
            )
            continue
        for brick in lost:
            copies = (other for other in volume.contents[number - 1] if other != brick)
            others = " and ".join(f"storage node {other.node}" for other in copies)
            if why := _why_not_lost(cluster, volume, brick):
                bad[number] = f"files of set {number} could be lost: {short(why, cluster.namespace)}."
            else:
                good.append(
                    f"every write of set {number} is on {others} too; the copy is recreated from there."
                )
    if not bad:
        return Answer(True, tuple(good or ["no copy is on it."]))
    hit = describe_hit(claims, bad, len(volume.sets), "All files are there", "Some files are there")
    return Answer(False, (*bad.values(), *hit))


def may_remove(cluster: Cluster, settings: Settings, nodes: frozenset[int]) -> Answer:
    """Whether a smaller `nodeCount` can remove the nodes. It removes entire sets, highest numbers first."""
    volume, asked = _with_heals(cluster), cluster.plan
    if volume is None or cluster.pool is None or asked is None or not asked.is_read:
        return Answer(None, ("the volume or the plan is not known.",))
    nodes = nodes - asked.witnesses or nodes  # they follow their pairs
    if not nodes <= asked.nodes:
        return Answer(None, (f"only {storage_nodes(asked.nodes, 'is', 'are')} meant to hold data.",))
    wanted = sorted(asked.nodes)
    copies = 2 if asked.witnesses else volume.replica
    count = wanted.index(min(nodes)) // copies * copies
    if count == 0:
        return Answer(
            False, ("storage nodes are removed from the highest number down, and no set would be left.",)
        )
    staying = frozenset(wanted[:count])
    smaller = replace(asked, nodes=staying, witnesses=asked.witnesses & set(map(witness_of, staying)))
    steps = tuple(drain(replace(cluster, plan=smaller, pool=replace(cluster.pool, volume=volume)), settings))
    if waits := [step.reason for step in steps if isinstance(step, Wait)]:
        return Answer(False, tuple(f"{short(why, cluster.namespace)}." for why in waits))
    if not any(isinstance(step, StartRemoval) for step in steps):
        return Answer(None, ("the planner would move no data: see `kubectl gluster explain`.",))
    gone = storage_nodes(wanted[count:])
    how = f"pulumi config set nodeCount {count} && pulumi up"
    return Answer(True, (f"the data of {gone} moves to the others, which have room: {how}",))


def unwell_nodes(view: View, claims: Collection[Claim]) -> frozenset[int]:
    """Returns the nodes whose copies are not in sync, in the replica sets with files of these claims."""
    return frozenset(
        copy.node
        for one in view.sets
        if any(claim.has_files_on({one.number}) for claim in claims)
        for copy in one.copies
        if copy.node and (copy.damaged or copy.state is not CopyState.IN_SYNC)
    )


def explain(observation: Observation, settings: Settings, view: View, nodes: frozenset[int]) -> Iterator[str]:
    """Explains the state of the copies on these nodes, and what each rule decides now."""
    cluster = observation.cluster
    volume = _with_heals(cluster)
    copies = {copy.node: (one, copy) for one in view.sets for copy in one.copies if copy.node in nodes}
    for node, (one, copy) in sorted(copies.items(), key=lambda pair: pair[0] or 0):
        yield f"{place(copy)} holds a copy of set {one.number}: {state_of(copy)}"
        for line in _of_brick(cluster, volume, node) if volume else ():
            yield f"  {short(line, cluster.namespace)}"
    for idle in view.idle:
        if idle.node in nodes:
            where = idle.node_name or "?"
            yield f"storage node {idle.node} ({where}) holds no copy: {idle.state}, {idle.why}"
    if volume:
        why = short(why_unsafe(cluster, volume), cluster.namespace)
        yield f"Rebalances and rolling restarts are blocked: {why}" if why else "Data could be moved now."
    yield f"What the leader (storage node {cluster.me}) decides, rule by rule:"
    for rule, steps in evaluate(RULES, cluster, settings):
        for step in steps:
            text = step.reason if isinstance(step, Wait) else describe_step(step)
            yield f"  {rule}: {short(text, cluster.namespace)}"
    yield "  all other rules: nothing to do"


def replay(observations: Iterable[Observation], settings: Settings) -> Iterator[tuple[str, str]]:
    """Yields the recorded decision for each observation, with this release's decision if it differs."""
    for one in observations:
        decision = plan(one.cluster, settings)
        now = (decision.rule, describe_decision(decision))
        at = one.cluster.at.isoformat(sep=" ", timespec="seconds")
        line = f"{at}  storage node {one.cluster.me}  {one.rule}: {'; '.join(one.said) or 'nothing to do'}"
        same_steps = now[1] == one.said if one.wording == WORDING else len(now[1]) == len(one.said)
        other = (
            ""
            if decision.rule == one.rule and same_steps
            else f"{now[0]}: {'; '.join(now[1]) or 'nothing to do'}"
        )
        yield short(line, one.cluster.namespace), short(other, one.cluster.namespace)


_BLAME: Final = {
    None: "has not reported on it",
    True: "has entries that it lacks",
    False: "says that it lacks nothing",
}


def _of_brick(cluster: Cluster, volume: Volume, node: int | None) -> Iterator[str]:
    """Describes what the rest of the set reports about a node's brick, and the consequences."""
    for one in volume.sets:
        for brick in (brick for brick in one if brick.node == node):
            for other in (other for other in one if other != brick):
                member = cluster.member_of(other)
                blame = member.blames.get(brick.id) if member else None
                yield f"storage node {other.node} {_BLAME[blame.blamed if blame else None]}"
            member = cluster.member_of(brick)
            for path in member.damage.paths if member else ():
                yield f"its copy of {path!r} is damaged, and no other is verified"
            relied = why_not_known_in_sync(cluster, (brick,))
            yield (
                f"its copy is not relied on: {relied}" if relied else "its copy is known to have every write"
            )
            lost = _why_not_lost(cluster, volume, brick)
            yield f"if its disk were lost now: {lost or 'no write is lost, and the copy is recreated'}"


def _why_not_lost(cluster: Cluster, volume: Volume, brick: Brick) -> str:
    """Returns why the rest of the set could not replace this brick's disk; empty if it could."""
    for copies in (copies for copies in volume.contents if brick in copies):
        rest = [other for other in copies if other != brick]
        if rest and len(damage_reports(cluster, rest)) == len(rest):
            return f"it may have the only good copy, because {why_damaged(cluster, rest)}"
    gone = replace(brick, online=False)
    bricks = tuple(gone if other == brick else other for other in volume.bricks)
    volume = replace(volume, bricks=bricks, rebalance=None, removal=None)
    members = dict(cluster.members)
    if (member := cluster.member_of(brick)) is not None:
        members[member.node] = replace(member, lost=member.lost | {brick.id})
    pool = cluster.pool and replace(cluster.pool, volume=volume)
    its_set = next(one for one in volume.sets if gone in one)
    return why_unsafe_to_replace(replace(cluster, members=members, pool=pool), volume, its_set, gone)


def _with_heals(cluster: Cluster) -> Volume | None:
    """Returns the volume with its pending heals. The leader queries glusterd for them only when it needs
    them, so this falls back on the nodes' reports."""
    volume = cluster.volume
    if volume is None or volume.pending:
        return volume
    holders = {brick.id: cluster.member_of(brick) for brick in volume.bricks}
    return replace(
        volume, pending={brick: member.heals if member else None for brick, member in holders.items()}
    )
