"""Provisioned claims on a real volume, without Kubernetes: the controller's code runs in the test."""

import itertools
import os
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial

from gluster_sidecar.claims.copies.engine import files
from gluster_sidecar.claims.copies.engine.writer import Writer
from gluster_sidecar.claims.copies.runner import Copies
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store import homes, tree
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.claims.usage.auditor import DAY_SECONDS
from gluster_sidecar.claims.usage.recount import Recount
from gluster_sidecar.contract import claims, mount_options
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.holder.targets import client_options

from tests.integration.bare import await_bricks, connected_bricks
from tests.integration.commands import wait_for
from tests.integration.pool import Pool
from tests.integration.sharing.pools import CLIENTS, shared_volume
from tests.simulation.pool import host

A, B = CLIENTS
MIB = 1 << 20
HOMES = {"cluster.homes": "0"}
_NUMBERS = itertools.count(1)


def now():
    return datetime.now(UTC)  # noqa: TID251


def controller(root, overcommit=0, rate=1e12, clock=now):
    """Returns what a leader has after its start."""
    store = Store(root)
    store.load()
    return Provisioner(store, Copies(store, rate, clock, lambda: True), overcommit, clock)


def wanted(size, **fields):
    name = f"{'snapshot' if fields.get('is_snapshot') else 'pvc'}-{os.getpid()}-{next(_NUMBERS)}"
    return Record(**{"name": name, "size": size, "created": now(), **fields})


def created(provisioner, record):
    """Asks again while the copy runs, as Kubernetes does."""
    made = []

    def is_ready():
        try:
            made.append(provisioner.create(record, 5))
        except Refusal as refusal:
            if refusal.code not in (Code.ABORTED, Code.FAILED_PRECONDITION):
                raise
        return bool(made)

    wait_for(f"{record.name} is ready", is_ready)
    return made[0]


def create_home(provisioner, record, index):
    """Creates the record's folder on that replica set, whichever the provisioner would choose."""
    store = provisioner.store
    homes.create(store.folder(record.name), homes.Home(homes.sets(store.root)[index].name, record.name))


def ask_for_release(volume, *groups):
    """Returns the option's new value. `volume` runs `gluster volume`."""
    number = re.search(r"cluster.homes: (\d+)", volume("info", "data"))[1]
    volume("set", "data", "cluster.homes", value := ",".join([str(int(number) + 1), *groups]))
    return value


def mount_for(pool, client, directory, place, bricks, options=()):
    """Starts a client with the arguments that the holder gives to one for that folder."""
    arguments = " ".join(
        f"'{word}'"
        for word in mount_options.arguments(client_options(Use("", "data", directory, options=options)))
    )
    pool.shell(
        client,
        f"umount -l {place} 2>/dev/null; mkdir -p {place};"
        f" glusterfs {arguments} --volfile-server={host(1)} --volfile-id=/data {place}",
    )
    await_bricks(pool, client, bricks, place)


@dataclass
class Claims:
    """Both machines have the pods' client at /pods, and a static claim's at /m."""

    pool: Pool
    provisioner: Provisioner
    bricks: int
    has_homes: bool = False

    def new(self, size, **fields):
        record = wanted(size, **fields)
        if self.has_homes and not record.source:
            create_home(self.provisioner, record, -1)
        return created(self.provisioner, record)

    def release(self, record):
        """Ends its home, as the controller and the leader do."""
        ask_for_release(partial(self.pool.gluster, 1, "volume"), record.id)
        wait_for("the home has ended", lambda: homes.of(self.provisioner.store.folder(record.id)) is None)

    def snapshot(self, record, **fields):
        return self.new(record.size, is_snapshot=True, source=record.id, **fields)

    def inside(self, record, place="/pods"):
        return f"{place}/{claims.directory(record.shown)}"

    def path(self, record, client=A, place="/pods"):
        return self.pool.files(client) / self.inside(record, place)[1:]

    def used(self, record, client=A):
        """What `df` shows."""
        found = os.statvfs(self.path(record, client))
        return (found.f_blocks - found.f_bfree) * found.f_frsize

    def mount(self, client):
        mount_for(self.pool, client, claims.directory("any"), "/pods", self.bricks, ("acl",))

    def await_bricks(self):
        """Waits until the pods' clients and the controller's have all bricks again."""
        for client, place in ((A, "/controller"), (A, "/pods"), (B, "/pods")):
            await_bricks(self.pool, client, self.bricks, place)

    def recount(self):
        """Counts as a new leader does a day later, and then corrects."""
        later = now().timestamp() + next(_NUMBERS) * 2 * DAY_SECONDS
        counter = Recount(self.provisioner.store, wall=lambda: later)
        counter.round()
        counter.round()
        return counter.used


@contextmanager
def claims_on(folder, layout, options=None, has_homes=False, **disks):
    """With `has_homes`, each new claim lives on the last replica set."""
    with shared_volume(folder, layout, (HOMES if has_homes else {}) | (options or {}), **disks) as pool:
        bricks = connected_bricks(pool, A)
        mount_for(pool, A, claims.FOLDER, "/controller", bricks, ("acl",))
        (root := pool.files(A) / "controller" / claims.FOLDER).mkdir()
        made = Claims(pool, controller(root), bricks, has_homes)
        for client in CLIENTS:
            made.mount(client)
        yield made


def fill_tree(top, count, in_a_folder=10):
    """Creates files of 4 KiB in batches, through the controller's mount. Twenty folders have the others."""
    (model := top / "model").write_bytes(content := os.urandom(4096))
    writer, file = Writer(top), files.File(model.stat(), blocks=[content])
    model.unlink()

    def fill(number):
        (folder := top / f"{number % 20}/{number}").mkdir(parents=True)
        with tree.opened(folder, ()) as handle:
            writer.create(handle, {f"file-{name}.txt": file for name in range(in_a_folder)})

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(fill, range(count // in_a_folder)))
    writer.sync()


def fill_set(folder, index, size):
    """Creates a file on that replica set."""
    for number in itertools.count():
        (path := folder / f"{index}-{number}").touch()
        if f"-replicate-{index}>".encode() in os.getxattr(path, "trusted.glusterfs.pathinfo"):
            with path.open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, size)
            return path
