"""What clients and glusterd's own daemons do to the data: writes, heals, and files that are moved."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from datetime import datetime

from gluster_sidecar.common.model import Brick, TaskState
from gluster_sidecar.contract.third_copy import CLOSED, Phase

from tests.simulation.bricks import Bricks
from tests.simulation.node import Shared, node_of


def has_no_quorum(volume) -> bool:
    """Clients are as late as they can be: they know two copies until the bricks refuse that."""
    return volume.replica == 2 or volume.third_copy_phase == Phase.HELD


class Traffic(Bricks):
    def busy_side(self) -> int:
        """Returns the partition side with the most nodes. With two copies, all clients are there."""
        sides = [node.side for node in self.nodes.values()]
        return max(sorted(set(sides)), key=sides.count, default=0)

    def _accepting(self, shared: Shared, index: int, side: int) -> list[Brick]:
        """The bricks that would take a write; none if it would not be acknowledged."""
        volume = shared.volume
        assert volume is not None
        one, home = volume.sets[index], shared.homes[index]
        one = one[:2] if volume.third_copy_phase in CLOSED else one
        reached = [b for b in one if (n := self.up(b)) and n.side == side]
        if any(self.nodes[node_of(b)].hung for b in reached):
            return []  # the client blocks on the hung brick
        in_sync = [b for b in self.sources(volume, reached) if home & self.acked <= self.believed(b)]
        majority = 2 * len(reached) > volume.replica
        if has_no_quorum(volume):
            return reached if in_sync else []
        return reached if majority and (in_sync or not volume.arbiter) else []

    def write(self, index: int, side: int, cut: Callable[[], float] | None = None) -> list[Brick]:
        """Sends one write. Returns the bricks that it was sent to, or none if the set accepts no writes.

        With `cut`, the client dies during the write. AFR marks the entry dirty on all reachable bricks,
        writes, acknowledges, blames the bricks that missed the write, and clears the dirty mark. `cut` draws
        the progress of each brick separately, because the requests run in parallel.
        """
        shared = self.main
        if not shared or not shared.volume or not shared.volume.started:
            return []
        leaving = shared.volume.removal.bricks if shared.volume.removal else ()
        sets = [i for i, one in enumerate(shared.volume.sets) if one[0].id not in leaving]
        chosen = sets[index % len(sets)]
        taking = self._accepting(shared, chosen, self.busy_side() if has_no_quorum(shared.volume) else side)
        if not taking:
            return []
        self.writes += 1
        reached, marked = taking, taking
        if cut is not None:
            reached = [brick for brick in taking if cut() < 0.7]
            marked = [brick for brick in taking if reached == taking and cut() < 0.5]
            for brick in taking:
                if brick not in marked:
                    self.nodes[node_of(brick)].dirty.setdefault(brick.path, {})[self.writes] = self.now
        if reached == taking:
            self.acked.add(self.writes)
        if self.sources(shared.volume, reached):
            shared.homes[chosen].add(self.writes)
            self._put(reached, self.writes)
        return taking

    def _put(self, bricks: Iterable[Brick], write: int) -> None:
        for brick in bricks:
            if (data := self.data(brick)) is not None:
                data.add(write)

    def blames(self, index: int, brick: Brick, other: Brick) -> bool:
        """`brick` knows of an entry that `other` of its set lacks."""
        shared = self.main
        assert shared
        known = (self.data(brick) or set()) - self.dirty(brick).keys()
        return not known & shared.homes[index] <= self.believed(other)

    def dirty(self, brick: Brick) -> dict[int, datetime]:
        """Returns `Node.dirty` for one brick."""
        return self.nodes[node_of(brick)].dirty.get(brick.path, {})

    def marked(self, index: int, brick: Brick) -> set[int]:
        """Returns the entries for which `brick` blames another brick of its set."""
        shared = self.main
        assert shared
        assert shared.volume
        mine = ((self.data(brick) or set()) - self.dirty(brick).keys()) & shared.homes[index]
        others = [self.believed(b) for b in shared.volume.sets[index] if b != brick]
        return {w for w in mine if any(w not in other for other in others)}

    def pending(self, index: int, brick: Brick) -> int:
        """Returns the count of `heal info`, which includes dirty entries."""
        return len(self.marked(index, brick) | self.dirty(brick).keys())

    def heal(self, most: int) -> int:
        """Lets the self-heal daemons copy up to `most` entries. Returns the number copied or cleaned."""
        shared, done = self.main, 0
        if not shared or not shared.volume or shared.volume.third_copy_phase in CLOSED:
            return 0
        for index, one in enumerate(shared.volume.sets):
            for source in self.sources(shared.volume, one):
                for target in one:
                    a, b = self.up(source), self.up(target)
                    if a is None or b is None or not a.heals or a.hung or b.hung or not self.reaches(a, b):
                        continue
                    for write in sorted(a.folders[source.path] & shared.homes[index] - self.believed(target)):
                        if done < most:
                            b.folders[target.path].add(write)
                            done += 1
            done += self._clean(index, one)
        return done

    def _clean(self, index: int, one: tuple[Brick, ...]) -> int:
        """Clears dirty marks once at least two copies have been compared. Unreachable copies are blamed
        instead (`afr_selfheal_undo_pending`). Returns the number of marks cleared."""
        shared, done = self.main, 0
        assert shared
        for brick in one:
            if not self.dirty(brick) or (node := self.up(brick)) is None or node.hung or not node.heals:
                continue
            there = [b for b in one if (n := self.up(b)) and not n.hung and self.reaches(node, n)]
            missing = set[int]().union(*(shared.homes[index] - self.believed(b) for b in there))
            for write in self.dirty(brick).keys() - missing if len(there) > 1 else ():
                del self.dirty(brick)[write]
                done += 1
        return done

    def move(self, count: int) -> None:
        """Lets a running removal or rebalance move up to `count` files from each set."""
        shared = self.main
        volume = shared.volume if shared else None
        if shared is None or volume is None:
            return
        removal, rebalance = volume.removal, volume.rebalance
        leaving = removal.bricks if removal and removal.state is TaskState.RUNNING else ()
        spreads = rebalance is not None and rebalance.state is TaskState.RUNNING
        sets = range(len(volume.sets))
        origins = [i for i in sets if volume.sets[i][0].id in leaving] or (list(sets) if spreads else [])
        targets = [i for i in sets if volume.sets[i][0].id not in leaving]
        for origin in origins:
            for write in sorted(shared.homes[origin])[:count]:
                target = targets[write % len(targets)]
                if target != origin:
                    self._migrate(shared, write, origin, target)

    def _migrate(self, shared: Shared, write: int, origin: int, target: int) -> None:
        volume = shared.volume
        assert volume
        for source in self.sources(volume, volume.sets[origin]):
            node = self.up(source)
            if node is None or node.hung or write not in node.folders[source.path]:
                continue
            if taking := self._accepting(shared, target, node.side):
                self._put(taking, write)
                shared.homes[origin].discard(write)
                shared.homes[target].add(write)
                return

    def end_tasks(self) -> bool:
        """Completes a running removal or rebalance. Returns whether there was one."""
        shared = self.main
        volume = shared.volume if shared else None
        if shared is None or volume is None:
            return False
        if volume.removal and volume.removal.state is TaskState.RUNNING:
            gone = volume.removal.bricks
            left = sum(len(h) for h, one in zip(shared.homes, volume.sets, strict=True) if one[0].id in gone)
            shared.left = left
            shared.volume = replace(volume, removal=replace(volume.removal, state=TaskState.DONE))
            return True
        if volume.rebalance and volume.rebalance.state is TaskState.RUNNING:
            shared.volume = replace(volume, rebalance=replace(volume.rebalance, state=TaskState.DONE))
            return True
        return False
