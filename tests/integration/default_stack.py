"""What users get, without Kubernetes: pairs of copies with a witness, TLS, the default options, the daemon
with its checksum keeper, and PVCs on the driver's clients. The test's own process makes the system calls.

No sidecar runs. So nothing waits for heals unless the test does, and after a power cut a copy starts
unranked unless `come_back` is told otherwise.

    @pytest.fixture
    def rig(tmp_path):
        with default_stack(tmp_path, sets=2) as rig:
            yield rig
"""

import re
import stat
import subprocess
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

from gluster_sidecar.claims.copies.engine import bulk, files
from gluster_sidecar.claims.copies.engine.writer import Writer
from gluster_sidecar.claims.store import tree
from gluster_sidecar.contract import claims, volume_options
from gluster_sidecar.contract.witnesses import FIRST_WITNESS, is_witness, pair_of

from lab import bit_rot, rootfs
from tests import sanitizer
from tests.integration import bare
from tests.integration.claims.provisioned import (
    MIB,
    ask_for_release,
    controller,
    create_home,
    created,
    wanted,
)
from tests.integration.held_clients import Client
from tests.integration.machines import Machines
from tests.integration.ranking import start_ranked
from tests.simulation.pool import host
from tests.waiting import PATIENCE, wait_for

WITNESS = FIRST_WITNESS
"""Of the first set, whose copies are the nodes 1 and 2."""
CONTROLLER = 20
SETS = [(*pair_of(witness), witness) for witness in range(WITNESS, WITNESS + 4)]
OPTIONS = {
    **volume_options.common(2, arbiter=True),
    **volume_options.DURABILITY["synced"],
    **volume_options.PROFILES["general"],
}


class Pvc:
    """`a`, `b` and `all` are its folder on the clients, for the test. `point` is that folder for a program on
    a client's machine."""

    def __init__(self, rig, size, clients, home=None, **fields):
        record = wanted(size, **fields)
        self.folder = rig.provisioner.store.folder(record.name)
        if home is not None:
            create_home(rig.provisioner, record, home)
        self.rig, self.record = rig, created(rig.provisioner, record)
        self.id = self.record.id
        (self.point,) = {*side_by_side(lambda client: client.show(self.id), clients)}
        self.all = [client.root / self.point[1:] for client in clients]
        self.a, self.b = self.all[:2]

    def on(self, node, folder="brick"):
        """Returns its folder on a brick."""
        return self.rig.brick(node, folder) / claims.directory(self.id)

    def copies(self, name):
        """Returns the full copies of a file on the nodes that are up, by node."""
        for bricks in self.rig.bricks_by_set():
            paths = {
                node: self.on(node, folder) / name for node, folder in bricks[:2] if self.rig.is_up(node)
            }
            if any(path.exists() and not path.stat().st_mode & stat.S_ISVTX for path in paths.values()):
                return paths
        return {}

    def rot(self, name, copy, offset):
        """Flips a bit of the file's first (0) or second (1) copy, under the running brick."""
        node, path = [*self.copies(name).items()][copy]
        bit_rot.rot(path, offset, self.rig.disk(node))

    def fill(self, folders, count, size=0):
        """Creates the files 0 to `count` - 1 in each folder, as a restore does. All bytes are `o`."""
        top = self.rig.provisioner.store.folder(self.id) / claims.DATA
        (model := top / f".model{count}").write_bytes(content := b"o" * size)
        writer, file = Writer(top), files.File(model.stat(), blocks=[content] if size else [])
        model.unlink()
        for folder in folders:
            (top / folder).mkdir(parents=True, exist_ok=True)
            with tree.opened(top / folder, ()) as handle:
                for first in range(0, count, bulk.MOST_FILES):
                    numbers = range(first, min(first + bulk.MOST_FILES, count))
                    writer.create(handle, dict.fromkeys(map(str, numbers), file))
        writer.sync()


@dataclass(kw_only=True)
class Rig(Machines):
    """`a` and `b` are the clients of two nodes' pods. `provisioner` works through the client `controller`."""

    witness_size: str = "600M"
    is_packed: bool = False
    """All sets share the machines of the first."""
    sets: list[tuple[int, int, int]] = field(default_factory=list)
    """The nodes of each: two copies and a witness."""
    bricks: list[tuple[int, str]] = field(default_factory=list)
    """The node and the folder of each, in the volume's order."""
    clients: dict[int, Client] = field(default_factory=dict)
    down: set[int] = field(default_factory=set)
    given_up: set[str] = field(default_factory=set)
    """The GFIDs that `unhealed` leaves out."""

    def begin(self, sets, options):
        self.require_tls()
        self.start_network()
        self.volume("create", "replica", "3", "arbiter", "1", *self._new_bricks(sets), "force")
        bare.set_options(self, OPTIONS | options)
        self.volume("start")
        self.controller, self.a, self.b = self.add_clients(range(CONTROLLER, CONTROLLER + 3))
        (root := self.controller.place / claims.FOLDER).mkdir()
        self.provisioner = controller(root)

    def _new_bricks(self, sets):
        before, first = self.nodes, len(self.bricks)
        for number in range(len(self.sets), len(self.sets) + sets):
            self.sets.append(nodes := SETS[0 if self.is_packed else number])
            folder = f"brick-{number + 1}" if self.is_packed and number else "brick"
            self.bricks += [(node, folder) for node in nodes]
        bare.power_on(self, *(new := [node for node in self.nodes if node not in before]))
        for node in new:
            if node != 1:
                self.gluster(1, "peer", "probe", host(node))
        for node in new:
            bare.await_pool(self, node, len(self.nodes) - 1)
        return [f"{host(node)}:/data/{folder}" for node, folder in self.bricks[first:]]

    def make_disk(self, machine, size, file_system):
        super().make_disk(machine, self.witness_size if is_witness(machine) else size, file_system)

    def boot(self, machine, *, preparation, **rest):
        """With equal host names, each heal daemon would sweep all bricks."""
        super().boot(machine, preparation=f"{preparation}\nhostname n{machine}", **rest)

    def stop(self):
        for client in self.clients.values():
            client.stop()
        super().stop()

    def volume(self, verb, *words):
        """Runs `gluster volume VERB data WORDS`."""
        return self.gluster(min({*self.nodes} - self.down, default=1), "volume", verb, "data", *words)

    # -- clients and PVCs

    def add_clients(self, numbers, options=()):
        def mount(number):
            directory = claims.FOLDER if number == CONTROLLER else claims.directory("any")
            self.clients[number].mount(directory, [host(node) for node in self.sets[0]], options)

        for number in numbers:
            self.clients[number] = Client(self, number)
        side_by_side(mount, numbers)
        self.await_bricks()
        return [self.clients[number] for number in numbers]

    def pvc(self, size=100 * MIB, clients=None, home=None, **fields):
        """`home` is the index of a set, and needs `provisioned.HOMES`. `fields` are those of the record."""
        return Pvc(self, size, clients or (self.a, self.b), home, **fields)

    def release(self, *groups):
        """Asks for the end of these homes, as the leader does. Returns the option's value."""
        return ask_for_release(lambda verb, _, *words: self.volume(verb, *words), *groups)

    def await_bricks(self, *clients):
        """Waits until these clients, or all, are connected to exactly the bricks of the nodes that are up."""
        count = sum(self.is_up(node) for node, _ in self.bricks)
        for client in clients or self.clients.values():
            wait_for(f"client {client.number} has {count} bricks", lambda c=client: c.connected() == count)

    # -- storage nodes

    @property
    def nodes(self):
        return sorted({node for node, _ in self.bricks})

    def is_up(self, node):
        return node not in self.down

    def bricks_by_set(self):
        return [self.bricks[first : first + 3] for first in range(0, len(self.bricks), 3)]

    def brick(self, node, folder="brick"):
        return self.files(node) / "data" / folder

    def pids(self, node, program="glusterfsd"):
        """Returns the host's PIDs of the node's processes with that name."""
        command = ["pgrep", "--ns", str(self.pid(node)), "--nslist", "pid", "--exact", program]
        return [*map(int, subprocess.run(command, capture_output=True, check=False).stdout.split())]

    def leave(self, *nodes, loses_power=False):
        """Stops these storage nodes cleanly, or cuts their power."""
        self.down |= {*nodes}
        if loses_power:
            self.cut_power(*nodes)
        else:
            side_by_side(self.shut_down, nodes)

    def come_back(self, *nodes, in_sync=None):
        """With `in_sync`, the nodes known to have every write, the copies are first ranked as by sidecars."""
        if in_sync is None:
            bare.power_on(self, *nodes)
        else:
            start_ranked(self, nodes, in_sync)
        self.down -= {*nodes}
        self.await_bricks()

    def add_set(self):
        self.volume("add-brick", *self._new_bricks(1), "force")

    def grow(self, *clients):
        """Adds a set, waits until these clients or all use it, and moves no file."""
        self.add_set()
        self.await_bricks(*clients)

    def unhealed(self, kinds=("xattrop", "dirty")):
        """Returns the GFIDs that are marked or dirty on a brick that is up."""
        indices = [self.brick(*brick) / ".glusterfs/indices" for brick in self.bricks if self.is_up(brick[0])]
        entries = (one for index in indices for kind in kinds for one in index.glob(f"{kind}/*"))
        return {entry.name for entry in entries if len(entry.name) == 36} - self.given_up

    def heal(self, seconds=PATIENCE):
        """Returns whether the copies are in sync in that time."""
        end = time.monotonic() + seconds
        while self.unhealed():
            if time.monotonic() > end:
                return False
            with suppress(subprocess.CalledProcessError):  # while a heal daemon starts
                self.volume("heal")
            with suppress(AssertionError):
                wait_for("the heal", lambda: not self.unhealed(), 3)
        return True

    def requests(self):
        """Returns the bricks' requests by kind since the last call. It needs `volume("profile", "start")`."""
        found, report = Counter(), self.volume("profile", "info", "incremental")
        for hits, kind in re.findall(r" [nu]s +(\d+) +([A-Z_]+)$", report, re.MULTILINE):
            if not kind.startswith(("FORGET", "UPCALL", "CI_")):
                found[kind.lower()] += int(hits)
        return found

    def mend_all(self):
        """Readies a shared rig for the next test. Returns the last words of the clients that have died."""
        if self.down:
            self.come_back(*self.down)
        if not self.heal(10):
            self.given_up |= self.unhealed()
        return [death for client in self.clients.values() for death in client.take_deaths()]


@contextmanager
def default_stack(folder, sets=1, options=None, image=None, disk_size="8G", **fields):
    """Yields a `Rig` with these fields and further volume options, and removes it afterwards."""
    rig = Rig(folder, image or rootfs.image(), "", bare.SPOKEN, bare.HOSTS, disk_size=disk_size, **fields)
    try:
        rig.begin(sets, options or {})
        yield rig
    finally:
        rig.stop()
        sanitizer.check(folder)


def side_by_side(function, items, threads=8):
    with ThreadPoolExecutor(threads) as pool:
        return list(pool.map(function, items))
