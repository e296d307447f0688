"""The pool of `pool.py` in a modelled Kubernetes (pods, documents, the lease), run by the real sidecar logic.

Each cycle uses production code: `planner`, `report`, `memory`, `observe.local`, `pending_index` and
`kube.parse.member` run unchanged. A sidecar may die between any two steps, read stale objects, or time out on
a command that still completes. A fault may hit a machine between an observation and the action based on it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from gluster_sidecar.common.kube import parse
from gluster_sidecar.common.model import Cluster, TaskState
from gluster_sidecar.common.model.disk_usage import Usage
from gluster_sidecar.contract import MemberKey
from gluster_sidecar.storage_node import planner, report
from gluster_sidecar.storage_node.planner import actions as do
from gluster_sidecar.storage_node.report import trouble

from tests.sidecar.notes import noted
from tests.simulation.looks import Looks
from tests.simulation.node import Node, Sidecar
from tests.simulation.pool import Refused


class SimulatedCluster(Looks):
    steps: int = 0
    """The number of steps carried out."""
    led: Cluster | None = None
    """The leader's last observation."""

    def troubles(self) -> list[str]:
        """Describes the problems that need an operator."""
        return trouble.troubles(self.led) if self.led else []

    def turn(self, number: int, happens: Callable[[], None] = lambda: None) -> bool:
        """One cycle of a node's sidecar; True if it did anything."""
        node = self.gluster.nodes[number]
        if not node.powered or not node.api:
            return False
        seen = self.glance(number)
        self._contend(seen)
        cluster = self.look(replace(seen, holds_lease=self.lease == number))
        cluster = node.sidecar.memory.added_to(cluster)
        if number in self.documents and cluster.members.get(number) != self.documents[number].member():
            return False  # its report would overwrite a change that it has not seen
        self._report(node, cluster)
        happens()
        if not node.powered:
            return False
        # As in `Loop`, a step on its own node ends the cycle.
        own, decision = planner.plan_own(cluster, self.settings), planner.plan(cluster, self.settings)
        return self._carry_out(node, own) or self._carry_out(node, decision)

    def _contend(self, seen: Cluster) -> None:
        """Hands the lease at once to an older eligible node, or takes it from a holder that does not renew
        it."""
        number, server1 = seen.me, seen.server1
        holder = self.gluster.nodes.get(self.lease or 0)
        if self.lease == number and server1 != number:
            self.lease = None
        elif server1 == number and (holder is None or not holder.powered or not holder.api):
            self.lease = number

    def _report(self, node: Node, cluster: Cluster) -> None:
        pool, pending = self.gluster.main, None
        volume = node.volume if node.glusterd else None
        if volume and volume.started and pool is node.shared and (mine := node.own_bricks):
            index = next(i for i, one in enumerate(volume.sets) if mine[0] in one)
            if mine[0].path in node.folders:
                pending = len(self.gluster.marked(index, mine[0]))
        behind = node.sidecar.own_node.behind(cluster)
        ready = report.readiness(cluster, behind)
        self.pods[node.number] = replace(self.pods[node.number], ready=ready.ready)
        if (document := self.documents.get(node.number)) is not None:
            usage = Usage(1 << 30, 9 << 30)
            leaves = node.number in cluster.leaving and node.number not in cluster.notes.peers
            left = self.gluster.left(node) if leaves and cluster.pool and not node.serves else None
            task = volume.removal if volume else None
            searched = "\n".join([task.id, *(["a file"] if pool and pool.left else [])]) if task else ""
            document.data |= report.own_member(
                cluster=cluster,
                ready=ready,
                known=self.pods,
                pending=pending,
                place=node.place,
                usage=usage,
                caught_up=bool(node.sidecar.own_node.caught_up),
                left=left,
                searched=searched if task and task.state is TaskState.DONE else "",
            )
        if planner.is_leader(cluster):
            self.led = cluster
            said, _ = parse.notes(
                {"data": report.status_document(cluster, planner.Decision(""), self.settings, ())}
            )
            peers, watch = said.peers or self.notes.peers, said.watch or self.notes.watch
            self.notes = replace(self.notes, peers=peers, watch=watch)

    def _carry_out(self, node: Node, decision: planner.Decision) -> bool:
        self.said[node.number] = decision
        done, is_stale = False, self._has_missed_notes(node)
        for step in decision.steps:
            if isinstance(step, do.Wait):
                continue
            if self.chance() < 0.05:  # the sidecar crashes here and restarts
                node.sidecar = Sidecar()
                return True
            try:
                if is_stale and isinstance(step, do.Note):  # as `StatusWriter` refuses it
                    raise Refused("the notes have changed since they were observed")
                self._apply(node, step)
            except Refused as refusal:
                self.log.append(f"node {node.number} {decision.rule} {step} REFUSED {refusal}")
                node.sidecar.memory.refused(step, self.gluster.now)
                return True
            self.log.append(f"node {node.number} {decision.rule} {step}")
            node.sidecar.memory.done(step, self.gluster.now)
            self.steps += 1
            done = True
        return done

    def _has_missed_notes(self, node: Node) -> bool:
        """The leader's report changes `peers` and `watch` in the same cycle."""
        seen = self.told[node.number].notes
        return replace(seen, peers=self.notes.peers, watch=self.notes.watch) != self.notes

    def _apply(self, node: Node, step: do.Action) -> None:
        match step:
            case (
                do.NoteHealth()
                | do.NoteUnproven()
                | do.NoteRebalance()
                | do.NoteBalanced()
                | do.NoteReplaced()
                | do.NoteOptions()
            ):
                self.notes = noted(self.notes, step)
            case do.HoldData(number, bricks):
                self.guarded[number] = replace(self.guarded[number], bricks=bricks)
            case do.ReleaseData(number, plan, _):
                if plan != (self.plan.named if self.plan else None):
                    raise Refused("the plan changed")
                self.guarded[number] = replace(self.guarded[number], bricks=frozenset())
            case do.ProbePeer():
                before = node.shared
                self.gluster.apply(node, step)
                if node.shared is not before and node.shared.volume is not None:
                    self._let_in_halfway(node)
            case do.GrantStart(number, asked):
                self.documents[number].data[str(MemberKey.START_GRANTED)] = asked
            case do.ReplaceBrick(_, old, new) if self.chance() < 0.2:
                self.gluster.apply(node, step)
                if old not in self.notes.given_up:
                    self.gluster.unmark(new)
                raise Refused("commit failed on the node of the new brick")
            case do.AddThirdCopies(_, bricks) if self.chance() < 0.3:
                self.gluster.apply(node, step)
                self.gluster.unmark(bricks[0])
                raise Refused("commit failed on the node of a new brick")
            case do.DeletePod(name, uid):
                for number, pod in self.pods.items():
                    if (pod.name, pod.uid) == (name, uid):
                        self.restart_pod(number)
                        return
                raise Refused("another pod stands there by now")
            case do.LiftFinalizer(number, plan, _):
                if plan != (self.plan.named if self.plan else None):
                    raise Refused("the plan changed")
                self.release_node(number)
            case do.HoldMember(number):
                self.documents[number].held = True
            case do.RemakeMember(number, leaves):
                self.add_node(number, spare=bool(self.plan and number in self.plan.spares))
                self.documents[number].terminating = leaves
            case do.SpendOverride(number):
                self.documents[number].override = ""
            case do.RestartGlusterd() | do.EndBrick():
                self.gluster.apply(node, step)
            case _ if self.chance() < 0.05:
                self.gluster.begin(node, step)
                raise Refused("no answer in time")
            case _:
                self.gluster.apply(node, step)

    def _let_in_halfway(self, new: Node) -> None:
        """Makes some peers of a rejoining node leave the handshake unfinished (GlusterFS 11.1)."""
        for other in self.gluster.connected(new):
            if other is not new and self.whim() < 0.3:
                other.halfway.add(new.number)
