"""The snapshots of one PVC on the default stack, each with what the PVC had when it was taken."""

import os
import stat
from unittest.mock import patch

from gluster_sidecar.claims import housekeeping
from gluster_sidecar.claims.removal import Removals
from gluster_sidecar.common.gluster.gfid import gfid_at
from gluster_sidecar.contract import claims
from gluster_sidecar.storage_node.daemon.checksums import keeper

from tests.files import described
from tests.integration.claims.provisioned import MIB, created, wanted
from tests.waiting import wait_for


def save(path, contents, offset=0):
    handle = os.open(path, os.O_WRONLY | os.O_CREAT)
    try:
        os.pwrite(handle, contents, offset)
        os.fsync(handle)
    finally:
        os.close(handle)


def seal(brick, paths):
    """Does at once for these files of a brick what its daemon does within two minutes."""
    sealer = keeper.BrickKeeper(str(brick))
    with patch.object(keeper, "REST_SECONDS", 0):
        for path in paths:
            sealer._visit(gfid_at(str(path)), lambda: None, verifies=True)


def with_links(top):
    """Like `described`, and with each file's link count."""
    return {
        name: [*found, stat.S_ISREG(found[0]) and (top / name).lstat().st_nlink]
        for name, found in described(top).items()
    }


class Series:
    def __init__(self, rig, size=200 * MIB):
        self.rig, self.pvc = rig, rig.pvc(size)
        self.files, self.taken = self.pvc.a, {}

    @property
    def store(self):
        return self.rig.provisioner.store

    def request(self, **fields):
        return wanted(self.pvc.record.size, is_snapshot=True, source=self.pvc.id, **fields)

    def take(self, request=None, *, is_noted=True):
        record = created(self.rig.provisioner, request or self.request())
        if is_noted:
            self.taken[record.id] = with_links(self.pvc.b)
        return record

    def path(self, record):
        """As pods see it."""
        return self.rig.b.place / claims.directory(getattr(record, "id", record))

    def check(self):
        for identity, expected in self.taken.items():
            assert with_links(self.path(identity)) == expected

    def shared(self, one, other):
        """Returns the paths under which both have the same file."""
        ours, theirs = (
            {str(path.relative_to(top)): path.lstat().st_ino for path in top.rglob("*")}
            for top in map(self.path, (one, other))
        )
        return {name for name, inode in ours.items() if theirs.get(name) == inode}

    def delete(self, *records):
        removals = Removals(self.store)
        for record in records:
            self.rig.provisioner.delete(record.id, is_snapshot=True)
            self.taken.pop(record.id, None)

        def are_gone():
            housekeeping.start_removals(self.rig.provisioner, 7, removals.start)
            removals.round()
            return not {one.id for one in records} & {one.id for one in self.store.all()}

        wait_for("the snapshots are removed", are_gone)

    def snapshots(self):
        return [one for one in self.store.all() if one.is_snapshot and one.origin == self.pvc.id]

    def promised(self):
        return sum(map(self.store.promised, self.snapshots()))

    def on(self, node, record, folder="brick"):
        return self.rig.brick(node, folder) / claims.directory(record.id)

    def stored(self, *bricks):
        """Returns the lengths of the snapshots' distinct files on these bricks, in all."""
        paths = (
            path
            for node, folder in bricks
            for one in self.snapshots()
            for path in self.on(node, one, folder).rglob("*")
        )
        files = {(found.st_dev, found.st_ino): found for found in map(os.lstat, paths)}
        return sum(found.st_size for found in files.values() if stat.S_ISREG(found.st_mode))

    def seal(self, record, *names):
        for node in (1, 2):
            seal(self.rig.brick(node), (self.on(node, record) / name for name in names))
