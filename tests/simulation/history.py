"""A random history of a cluster, generated from a seed."""

from __future__ import annotations

import random
from collections.abc import Callable
from dataclasses import replace
from typing import Final

from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.contract.witnesses import witness_of

from tests.simulation.cluster import SimulatedCluster
from tests.simulation.node import Hung, Node, Sidecar, node_of

FAULTS: Final = (
    *("off", "off", "off", "on", "on", "brick", "cut", "mend", "mend", "api", "pod", "notice"),
    *("not ready", "sidecar", "glusterd", "heal daemon", "brick hangs", "disk hangs", "write", "write"),
)


class History:
    def __init__(self, seed: int, *, witnessed: bool = True) -> None:
        self.witnessed = witnessed
        """Whether pairs get witnesses, as they do since 0.5.0."""
        self.random = random.Random(seed)
        self.replication = self.random.choice((2, 2, 3))
        arbiter = self.replication == 3 and self.random.random() < 0.3
        settings = Settings(replication=self.replication, arbiter=arbiter)
        self.calm, self.keeps_size, self.loses_disks = False, False, True
        luck = self.random.random
        self.cluster = SimulatedCluster(settings, lambda: 1 if self.calm else luck(), luck)
        self.gluster = self.cluster.gluster
        self.spares = frozenset(range(90, 90 + self.random.choice((0, 1))))
        self.wanted = frozenset(range(1, self.replication * self.random.choice((1, 2)) + 1))
        self.template = ""
        self.todo: list[Callable[[], None]] = []
        self.ask()

    @property
    def with_bricks(self) -> frozenset[int]:
        has_witnesses = self.witnessed and self.replication == 2
        return self.wanted.union(map(witness_of, self.wanted) if has_witnesses else ())

    # -- the operator

    def ask(self) -> None:
        """Queues a `pulumi up`: new members, the plan, the deletions. It may be interrupted between them."""
        wanted, spares, template = self.with_bricks, self.spares, self.template
        cluster = self.cluster

        def add() -> None:
            cluster.retemplate(template)
            for number in sorted(wanted | spares):
                cluster.add_node(number, spare=number in spares)
                if number in cluster.documents and number not in spares:
                    cluster.documents[number].data.pop("spare", None)

        def delete() -> None:
            for number in sorted(self.gluster.nodes.keys() - wanted - spares):
                cluster.delete_member(number)

        self.todo = [add, lambda: cluster.want(wanted, spares, template), delete]

    def change_of_mind(self) -> None:
        sets = self.random.choice((1, 2, 2, 3))
        if not self.keeps_size:
            self.wanted = frozenset(range(1, self.replication * sets + 1))
        if self.random.random() < 0.3:
            self.template = self.random.choice("abc")
        self.ask()

    def decide(self) -> bool:
        """Runs the commands that `trouble` suggests for a copy in doubt. Returns False if there are none."""
        found = False
        for number, document in self.cluster.documents.items():
            for words in self.cluster.troubles():
                if f"kubectl gluster take-as-right {number} " in words:
                    self._give_up_the_others(number)
                    document.override, found = document.member().copy, True
                    self.cluster.log.append(f"-- copy of node {number} is taken as right")
        return found

    def _give_up_the_others(self, number: int) -> None:
        """Asserts that every other copy of the set has lost its disk or is unproven, and discards their
        writes.

        An unproven copy may have taken writes while this one was down. The command warns that they are lost.
        """
        gluster, unproven = self.gluster, self.cluster.notes.unproven
        volume = gluster.main.volume if gluster.main else None
        (one,) = (one for one in (volume.sets if volume else ()) if number in map(node_of, one))
        for brick in one:
            if node_of(brick) != number and (data := gluster.data(brick)) is not None:
                is_new = volume.third_copy_phase and brick == one[2]
                assert brick.id in unproven or is_new, f"an operator is asked to give up {brick.id}"
                gluster.acked -= data - gluster.copied(without=node_of(brick))

    # -- events and faults

    def some(self) -> Node | None:
        numbers = sorted(self.gluster.nodes)
        return self.gluster.nodes[self.random.choice(numbers)] if numbers else None

    def fault(self) -> None:
        """Injects one fault or recovery into a machine, the network, or Kubernetes."""
        node = self.some()
        if node is None:
            return
        what = self.random.choice(FAULTS)
        self.cluster.log.append(f"-- {what} {node.number}")
        match what:
            case "off":
                self.gluster.power_off(node)
            case "on" if not node.powered:
                self.gluster.start(node)
            case "brick":
                node.serves = False
            case "cut":
                node.side = 1
            case "mend":
                for other in self.gluster.nodes.values():
                    other.side, other.hung = 0, Hung.NOTHING
            case "api":
                node.api = not node.api
            case "pod":
                self.cluster.restart_pod(node.number)
            case "notice":
                self.cluster.notice(node.number)
            case "not ready":  # for one observation: its next report corrects it
                self.cluster.pods[node.number] = replace(self.cluster.pods[node.number], ready=False)
            case "sidecar":
                node.sidecar = Sidecar()
            case "glusterd" if node.powered:
                self.gluster.end_glusterd(node)
            case "heal daemon":
                node.heals = False
            case "brick hangs" | "disk hangs" if node.serves:
                node.hung = Hung(what.split()[0])
            case "write":
                self.interrupt()

    def interrupt(self) -> None:
        """A client dies while it writes, and most often some of the bricks lose power with it."""
        taken = self.gluster.write(self.random.randrange(9), 0, self.random.random)
        for brick in taken:
            if self.random.random() < 0.4:
                self.cluster.log.append(f"-- off {node_of(brick)}, at write {self.gluster.writes}")
                self.gluster.power_off(self.gluster.nodes[node_of(brick)])

    def follow_orders(self) -> None:
        for node in self.gluster.nodes.values():
            self.gluster.follow_orders(node)

    def may_lose_disk(self, node: Node) -> bool:
        """Allows no disk loss before the volume has started, and rarely the loss of a write's last copy."""
        shared = self.gluster.main
        if shared is None or shared.volume is None or not shared.volume.started:
            return False
        # With all bricks gone, nothing would be left to check.
        if not any(
            b for b in shared.volume.bricks if node_of(b) != node.number and self.gluster.data(b) is not None
        ):
            return False
        # Not modelled: an arbiter would forever blame a copy that nothing can heal.
        return not self.gluster.would_lose(node) or (
            not shared.volume.arbiter and self.random.random() < 0.05
        )

    def lose_disk(self) -> None:
        node = self.some()
        if node is not None and self.loses_disks and self.may_lose_disk(node):
            self.cluster.log.append(f"-- disk {node.number}")
            self.gluster.power_off(node)
            self.gluster.lose_disk(node)
            if self.random.random() < 0.5:
                self.gluster.start(node)

    def step(self) -> None:
        draw = self.random.random()
        if self.random.random() < 0.3:
            self.gluster.end()
        if draw < 0.45:
            node = self.some()
            happens = self.random.choice((self.fault, self.follow_orders, *20 * [lambda: None]))
            if node is not None:
                self.turn(node.number, happens)
        elif draw < 0.60:
            if self.gluster.write(self.random.randrange(9), self.random.choice((0, 0, 1))):
                self.cluster.log.append(f"-- write {self.gluster.writes}")
        elif draw < 0.68:
            self.gluster.heal(self.random.choice((1, 1, 100)))
        elif draw < 0.74:
            self.gluster.move(self.random.choice((1, 100)))
        elif draw < 0.78:
            self.gluster.end_tasks()
        elif draw < 0.86:
            self.fault()
            self.everybody()
        elif draw < 0.89:
            self.lose_disk()
        elif draw < 0.91:
            self.change_of_mind()
        elif draw < 0.93:
            self.follow_orders()
        elif draw < 0.96:
            self.breathe()
        else:
            self.gluster.pass_time(self.random.choice((5, 60, 700)))
            self.gluster.heal(self.random.choice((1, 100)))
            self.everybody()
        if self.todo and self.random.random() < 0.3:
            self.todo.pop(0)()

    def recover(self) -> None:
        """All machines and networks work again."""
        for node in self.gluster.nodes.values():
            node.side, node.api, node.hung = 0, True, Hung.NOTHING
            if not node.powered:
                self.gluster.start(node)

    def breathe(self) -> None:
        """Runs for a while without faults, so that the next fault hits the sidecars in the middle of their
        work."""
        self.recover()
        for _ in range(self.random.randint(1, 8)):
            self.gluster.end()
            self.everybody()
            self.gluster.heal(self.random.choice((0, 1, 100)))
            self.gluster.pass_time(self.random.choice((5, 61)))

    def everybody(self) -> None:
        """Runs one cycle of each sidecar. They cycle every five seconds, so they see any longer state."""
        for number in sorted(self.gluster.nodes):
            self.turn(number)

    def turn(self, number: int, happens: Callable[[], None] = lambda: None) -> bool:
        if number not in self.gluster.nodes:
            return False
        done = self.cluster.turn(number, happens)
        self.check(f"after a turn of node {number}")
        return done

    def check(self, when: str) -> None:
        lost = self.gluster.lost_writes()
        assert not lost, f"{when}: writes {sorted(lost)} are lost\n" + self.story()

    def story(self) -> str:
        return "\n".join(self.cluster.log[-60:])

    def run(self, steps: int) -> None:
        for _ in range(steps):
            self.step()
            self.check("after an event")

    def settle(self, cycles: int = 400) -> None:
        """Runs without faults until nothing changes, or until every step has been refused for longer than the
        longest retry delay."""
        self.calm = True
        while self.todo:
            self.todo.pop(0)()
        self.recover()
        quiet = vain = 0
        for _ in range(cycles):
            before = self.cluster.steps
            self.gluster.end()
            tried = [self.turn(number) for number in sorted(self.gluster.nodes)]
            healed = self.gluster.heal(1000)
            self.gluster.move(1000)
            moved = self.gluster.end_tasks() or healed or before != self.cluster.steps
            self.gluster.pass_time(61)
            later = any(
                node.sidecar.memory.is_in_backoff(self.gluster.now) for node in self.gluster.nodes.values()
            )
            quiet = 0 if moved or later or any(tried) else quiet + 1
            vain = 0 if moved else vain + 1
            if quiet == 5 or vain == 70:
                if not self.decide():
                    return
                quiet = vain = 0
        raise AssertionError("does not come to rest\n" + self.story())
