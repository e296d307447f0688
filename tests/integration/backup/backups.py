"""The code of the backups' jobs on a real volume, with the image's restic and a real S3 server.

`Listed` stands in for Kubernetes. It never doubts the volume, so a fault must show in the files themselves.
"""

import itertools
import os
import random
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.contract.backup import MOUNT_OPTIONS, MOUNT_POINT
from gluster_sidecar.contract.backup_settings import BackupSettings
from gluster_sidecar.contract.claims import directory
from gluster_sidecar.contract.mount_options import normal
from gluster_sidecar.operations.backup import catalog
from gluster_sidecar.operations.backup.cluster import LiveClaim
from gluster_sidecar.operations.backup.rehearsal import Rehearsal
from gluster_sidecar.operations.backup.repository import Repository
from gluster_sidecar.operations.backup.restic import Failed, Restic
from gluster_sidecar.operations.backup.restore import Item, Restore
from gluster_sidecar.operations.backup.run import Request, Run

from lab import rootfs, s3
from lab.namespaces import BRIDGE
from tests.files import described
from tests.integration.claims.provisioned import A, Claims, claims_on, mount_for, now
from tests.integration.machines import HUB

PASSWORD = "correct horse battery"
_NUMBERS = itertools.count(1)


@dataclass
class Listed:
    present: list = field(default_factory=list)
    storage: str = "first"
    placed: object = "at rest"

    def identity(self):
        return self.storage

    def claims(self):
        return [*self.present]

    def exists(self, claim):
        return claim in self.present

    def overlapping(self, claim):
        return [*filter(claim.overlaps, self.present)]

    def require_no_loss(self):
        pass

    def doubt(self, claim):
        return ""

    def placement(self):
        return self.placed

    def remove_leftovers(self):
        """There are no VolumeSnapshots."""

    def of(self, claim, **_):
        raise Failed("no snapshot can be made")


@dataclass
class Site:
    claims: Claims
    server: s3.Server
    cache: Path

    @property
    def volume(self):
        return Volume(self.claims.pool.files(A) / MOUNT_POINT[1:])

    def mount(self):
        """Starts a new client, as each job does."""
        mount_for(self.claims.pool, A, "", MOUNT_POINT, self.claims.bricks, normal(MOUNT_OPTIONS)[0])
        self.claims.pool.shell(A, f"mount -o remount,bind,nosymfollow {MOUNT_POINT}")

    def await_bricks(self):
        self.claims.await_bricks()
        self.mount()

    def backups(self, **settings):
        """With a repository of their own."""
        variables = {"PATH": os.environ["PATH"], "RESTIC_CACHE_DIR": str(self.cache), **s3.KEYS}
        restic = Restic(
            BackupSettings(self.server.repository(f"test-{next(_NUMBERS)}"), **settings),
            {**variables, "RESTIC_PASSWORD": PASSWORD},
            (*self.server.enter, str(rootfs.image() / "usr/bin/restic")),
        )
        return Backups(self, restic)


@dataclass
class Backups:
    site: Site
    restic: Restic
    cluster: Listed = field(default_factory=Listed)
    said: list = field(default_factory=list)
    ended: tuple = ()
    clock: object = now

    @property
    def repository(self):
        return Repository(self.restic, self.said.append, self.ended, lock_seconds=0)

    def using(self, **variables):
        return replace(self, restic=replace(self.restic, variables={**self.restic.variables, **variables}))

    def claim(self, name, size=256 << 20, **fields):
        """Returns a new claim, and its folder as its pods on another machine see it."""
        record = self.site.claims.new(size)
        described = catalog.Description(f"team/{name}", str(size), "shared", ("ReadWriteMany",))
        self.cluster.present.append(LiveClaim(described, record.id, directory(record.id), **fields))
        return self.cluster.present[-1], self.site.claims.path(record, A + 1)

    def described(self, claim):
        """From a client that has not written: the writer's may show an older time of a folder."""
        return described(self.site.claims.pool.files(A) / "pods" / claim.folder)

    def run(self, had_repository=False, **request):
        run = Run(
            self.repository, self.site.volume, self.cluster, self.cluster, self.clock, Request(**request)
        )
        run.back_up(had_repository=had_repository)
        run.tidy()
        return run

    def of(self, claim):
        return [one for one in self.repository.backups() if one.claim.title == claim.title]

    def restore(self, backup, claim, **how):
        Restore(self.repository, self.site.volume, **how).run([Item(backup, claim)], lambda _: None)

    def rehearse(self):
        return Rehearsal(self.repository, self.site.volume, random.Random(1)).run(self.cluster.claims())


@contextmanager
def site_on(folder, layout, **disks):
    with (
        claims_on(folder, layout, **disks) as claims,
        s3.running(folder / "s3", claims.pool.network(BRIDGE), HUB) as server,
    ):
        site = Site(claims, server, folder / "cache")
        site.mount()
        yield site
