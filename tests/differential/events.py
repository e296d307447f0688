"""What happens to the volume and its clients while a sequence runs. Each sequence has one event."""

import itertools
import os
import signal
import stat
import threading
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager
from functools import partial
from uuid import UUID

from gluster_sidecar.contract.claims import DATA, FOLDER
from gluster_sidecar.contract.volume_options import DURABILITY, PROFILES
from gluster_sidecar.contract.witnesses import is_witness

from tests.integration.bare import await_bricks, whole_sets
from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import await_successor
from tests.integration.rebalance.move_steps import movers_on, signal_movers
from tests.integration.rebalance.moves import REBALANCE, is_link_file, run_to_end
from tests.simulation.pool import host

KINDS = ("frozen", "crash", "snapshot", "hand-over", "option", "brick", "resize", "resize")
"""One round. A resize is a growth of one replica set to two, or a shrink of two to one."""
KINDS_AT_HOME = ("frozen", "crash", "hand-over", "option", "brick", "release", "release")
"""For claims with a home."""
OPTIONS = (
    PROFILES["small-files"],
    DURABILITY["acknowledged"],
    {"performance.write-behind": "off"},
    {"performance.open-behind": "off"},
    {"performance.quick-read": "off"},
)
"""Those that remove a translator give each client a new graph."""
STEPS_BETWEEN = 10
CRASHES = 3
PAUSE_SECONDS, POLL_SECONDS = 1, 0.002
FROZEN_SECONDS = 3
"""Longer than the bricks wait for the holder of a read grant."""
MOVING = stat.S_ISVTX | stat.S_ISGID
MOST_PASSES = 5
SET_SIZE = 3


def _is_moving(path):
    try:
        return os.lstat(path).st_mode & MOVING == MOVING
    except FileNotFoundError:
        return False


@contextmanager
def frozen(holder, both):
    """Stops that client as the block begins. It goes on by itself, because the block may wait for it."""
    client = holder.pid()
    holder.call("kill", client, signal.SIGSTOP)
    both.log("-- the other client is frozen")
    both.counts["events: frozen clients"] += 1
    (thaw := threading.Timer(FROZEN_SECONDS, holder.call, ("kill", client, signal.SIGCONT))).start()
    try:
        yield
    finally:
        thaw.join()


class Event:
    """Runs in a thread, so the seed decides what happens, but not during which call."""

    def __init__(self, kind, action=lambda _: None):
        self.kind, self._action, self._future = kind, action, None
        self.crashes_left = CRASHES if kind == "crash" else 0
        """The sequence kills its client itself."""
        self.files_move = self.bricks_leave = self.files_are_closed = False
        self.wants_steps = True
        self.snapshots = []
        """Each has its record, and the range of the sequence's states that it may show."""
        self.steps, self._stepped = 0, threading.Condition()

    def start(self, both):
        self.both = both
        threads = ThreadPoolExecutor(1)
        self._future = threads.submit(self._action, self)
        threads.shutdown(wait=False)

    def say(self, what):
        self.both.log(f"-- {what}")

    @property
    def goes_on(self):
        return self._future and self.wants_steps and (self.crashes_left or not self._future.done())

    def count_step(self):
        with self._stepped:
            self.steps += 1
            self._stepped.notify()

    def await_steps(self):
        with self._stepped:
            wanted = self.steps + STEPS_BETWEEN
            self._stepped.wait_for(lambda: self.steps >= wanted or not self.wants_steps)

    def finish(self):
        self.wants_steps, self.files_are_closed = False, True
        self.count_step()
        if self._future:
            self._future.result()


class Maintenance:
    """Makes the events, with the commands that the sidecars and the CSI driver use."""

    def __init__(self, claims, clients, counts, random):
        self.claims, self.pool, self.clients = claims, claims.pool, clients
        self.counts, self.random = counts, random
        self.bricks = [(node, "brick") for node in whole_sets(self.pool, range(1, claims.bricks + 1))]
        self.second_nodes = [node for node, _ in self.bricks[-SET_SIZE:]]
        self.growths = itertools.count(1)
        self.changed_options = {}
        self.gluster = partial(self.pool.gluster, 1, "volume")

    def event(self, kind, record, holders):
        if kind == "resize":
            kind = "growth" if len(self.bricks) == SET_SIZE else "shrink"
        actions = {
            "growth": partial(self.grow, record),
            "shrink": partial(self.shrink, record),
            "release": partial(self.release, record),
            "brick": self.restart_brick,
            "option": self.change_option,
            "hand-over": partial(self.hand_over, holders),
            "snapshot": partial(self.take_snapshots, record),
        }
        return Event(kind, actions[kind]) if kind in actions else Event(kind)

    def grow(self, record, event):
        folder = f"brick{next(self.growths)}"
        self.bricks += [(node, folder) for node in self.second_nodes]
        event.say("a replica set is added")
        self.gluster("add-brick", "data", *self._second_set(), "force")
        with self._counting_moves(record):
            event.say("the rebalance starts")
            self._move_slowly(record, event, REBALANCE, "force")  # or a file would stay on the emptier disk
        self._end(event, "growths")

    def release(self, record, event):
        event.await_steps()
        event.say("the home is released")
        self.claims.release(record)
        event.await_steps()
        with self._counting_moves(record):
            event.say("the rebalance starts")
            self._move_slowly(record, event, REBALANCE, "force")
        self._end(event, "releases")

    def shrink(self, record, event):
        removal = ("volume", "remove-brick", "data", *self._second_set())
        with self._counting_moves(record):
            for passes in itertools.count(1):
                event.say("the removal of a replica set starts")
                self._move_slowly(record, event, removal)
                if not (left := self._files(self.bricks[-1])):
                    break
                assert passes < MOST_PASSES, f"these files do not move: {left}"
                self.pool.gluster(1, *removal, "stop")
                if passes > 1:  # a locked file with several links stays until it is closed
                    event.wants_steps = False
                    wait_for("the sequence has ended", lambda: event.files_are_closed)
        event.say("the emptied bricks leave")
        event.bricks_leave = True
        self.pool.gluster(1, *removal, "force")
        del self.bricks[SET_SIZE:]
        self._end(event, "shrinks")

    def restart_brick(self, event):
        node, folder = self.random.choice(self.bricks)
        event.say(f"{folder} of node {node} is killed")
        self.pool.shell(node, f"kill -9 $(cat /run/gluster/vols/data/*-data-{folder}.pid)")
        for _ in range(3):
            event.await_steps()
        event.say("the brick starts")
        self.gluster("start", "data", "force")
        self._await_clients()
        wait_for("all is healed", partial(self._is_healed, event, itertools.count()), step=1)
        self._end(event, "restarts of a brick")

    def change_option(self, event):
        event.await_steps()
        former, self.changed_options = self.changed_options, self.random.choice(OPTIONS)
        event.say(f"{list(former)} are reset, and {dict(self.changed_options)} set")
        for name in former:
            self.gluster("reset", "data", name)
        self.gluster("set", "data", *itertools.chain(*self.changed_options.items()))
        self._end(event, "changes of options")

    def hand_over(self, holders, event):
        for machine in self.random.sample((0, 1), 2):
            event.await_steps()
            event.say(f"the client of {'AB'[machine]} hands over")
            await_successor(holders[machine])
            self._end(event, "hand-overs")

    def take_snapshots(self, record, event):
        for _ in range(int(os.environ.get("DIFFERENTIAL_SNAPSHOTS", 2))):
            event.await_steps()
            event.say("a snapshot starts")
            first = len(event.both.states) - 1
            snapshot = self.claims.snapshot(record)
            # A call may be under way, whose state is not in the list yet.
            event.snapshots.append((snapshot, slice(first, len(event.both.states) + 1)))
            self._end(event, "snapshots")

    def _move_slowly(self, record, event, *command):
        """Pauses the movers in the middle of each move, or hardly a call would meet one."""
        machines = {self.pool.files(node) for node, _ in self.bricks}
        handles = {
            f"{self._root(brick)}/.glusterfs/{gfid[0]:02x}/{gfid[1]:02x}/{UUID(bytes=gfid)}"
            for brick in self.bricks[::SET_SIZE]
            for gfid in self._files(brick, f"{record.id}/{DATA}")
        }
        event.files_move = True
        with ThreadPoolExecutor(1) as threads:
            task = threads.submit(run_to_end, self.pool, *command)
            while not wait([task], POLL_SECONDS).done:
                if any(map(_is_moving, handles)):
                    signal_movers(movers := movers_on(machines), signal.SIGSTOP)
                    wait([task], PAUSE_SECONDS)
                    handles -= (moving := set(filter(_is_moving, handles)))
                    signal_movers(movers, signal.SIGCONT)
                    event.say(f"the movers go on after a pause, with {len(moving)} files")
                    self.counts["events: moves paused"] += len(moving)
        event.files_move = False
        task.result()

    def _end(self, event, name):
        self._await_clients()
        event.say("done")
        self.counts[f"events: {name}"] += 1
        event.await_steps()

    def _await_clients(self):
        for machine, place in self.clients:
            await_bricks(self.pool, machine, sum(not is_witness(node) for node, _ in self.bricks), place)

    def _second_set(self):
        return [f"{host(node)}:/data/{folder}" for node, folder in self.bricks[SET_SIZE:]]

    def _root(self, brick):
        return self.pool.files(brick[0]) / "data" / brick[1]

    def _is_healed(self, event, looks):
        marks = [
            (self._root(brick) / ".glusterfs/indices/xattrop").glob("[0-9a-f]*") for brick in self.bricks
        ]
        if not any(itertools.chain(*marks)):
            return True
        if next(looks) > MOST_PASSES:  # applications can write faster than a heal catches up
            event.wants_steps = False
        self.pool.shell(1, "gluster --mode=script volume heal data || true")
        return False

    def _files(self, brick, below=""):
        """Returns the path of each file on that brick by its GFID, without DHT's link files."""
        files = {}
        for folder, subfolders, names in os.walk(top := self._root(brick) / FOLDER / below):
            for path in (top / folder / name for name in names + subfolders):
                try:
                    if path.is_symlink() or not (path.is_dir() or is_link_file(path)):
                        files[os.getxattr(path, "trusted.gfid", follow_symlinks=False)] = path
                except OSError:  # it is being created or removed
                    continue
        return files

    @contextmanager
    def _counting_moves(self, record):
        """Counts only files of the running sequence."""
        sets = self.bricks[::SET_SIZE]
        before = [self._files(brick, f"{record.id}/{DATA}") for brick in sets]
        yield
        for former, brick in zip(before, reversed(sets), strict=True):
            moved = former.keys() & self._files(brick, f"{record.id}/{DATA}").keys()
            self.counts["events: files moved"] += len(moved)
