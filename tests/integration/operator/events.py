"""The moves other than commands: what applications, their owners, disks and the calendar do."""

from dataclasses import dataclass, fields
from datetime import timedelta

from gluster_sidecar.common.kube.parse.claims import claims_of

from . import files
from .files import Edit
from .rig import manifests, storage
from .rig.jobs import OTHER_STORAGE
from .rig.manifests import PVCS, SHOP, VOLUMES
from .site import PATIENCE_SECONDS, SOURCE_PVC

move = dataclass(frozen=True, repr=False)
_UNMOUNTED = OTHER_STORAGE.with_name("unmounted")


class Move:
    def is_possible(self, site):
        return site.cluster.controller is not None

    def __repr__(self):
        given = (field.name for field in fields(self) if getattr(self, field.name) != field.default)
        return f"{type(self).__name__}({', '.join(f'{name}={getattr(self, name)!r}' for name in given)})"


@move
class Write(Move):
    """A pod starts, unless it runs already, and changes files."""

    pvc: str
    edits: list[Edit]
    keeps_running: bool = False

    def is_possible(self, site):
        if self.pvc == SOURCE_PVC and _UNMOUNTED.exists():
            return False
        return super().is_possible(site) and site.folder(self.pvc)

    def play(self, site):
        manifests.declare_application(site.api, self.pvc)
        site.edit(self.pvc, self.edits)
        if not self.keeps_running:
            site.api.delete("pods", SHOP, f"app-{self.pvc}")


@move
class FillDisk(Move):
    free_percent: int

    def is_possible(self, site):
        return super().is_possible(site) and site.folder("media")

    def play(self, site):
        before = None
        while before != (before := storage.free_share()) and before > self.free_percent / 100:
            site.edit("media", [Edit("write-large", f"upload-{site.ledger.last_version}")])
            site.cluster.tick(1)


@move
class ToggleSourceDisk(Move):
    """Unmounts the disk behind the import's source, which leaves an empty folder, or mounts it again."""

    def is_possible(self, site):
        return not site.cluster.running

    def play(self, site):
        if _UNMOUNTED.exists():
            (OTHER_STORAGE / "d").rmdir()
            _UNMOUNTED.rename(OTHER_STORAGE)
        else:
            OTHER_STORAGE.rename(_UNMOUNTED)
            (OTHER_STORAGE / "d").mkdir(parents=True)
        site.ledger.take_lost()


@move
class TakeSnapshot(Move):
    pvc: str

    def is_possible(self, site):
        return super().is_possible(site) and site.id_of(self.pvc)

    def play(self, site):
        site.take_snapshot(self.pvc)


@move
class DeleteSnapshot(Move):
    def is_possible(self, site):
        return super().is_possible(site) and site.snapshots

    def play(self, site):
        snapshot = site.snapshots.pop()
        site.discarded.add(snapshot.id)
        site.api.delete("volumesnapshots", SHOP, snapshot.name)
        site.api.delete("volumesnapshotcontents", None, snapshot.id)
        site.cluster.controller.provisioner.delete(snapshot.id, is_snapshot=True)


@move
class DeletePvc(Move):
    pvc: str

    def is_possible(self, site):
        """Kubernetes keeps a PVC while a pod has it."""
        is_used = any(self.pvc in claims_of(pod).values() for pod in site.api.all("pods"))
        return super().is_possible(site) and site.id_of(self.pvc) and not is_used

    def play(self, site):
        site.trashed.add(identity := site.id_of(self.pvc))
        site.api.delete(PVCS, SHOP, self.pvc)
        site.api.delete(VOLUMES, None, identity)
        site.cluster.controller.provisioner.delete(identity, is_snapshot=False)


@move
class LoseSet(Move):
    layout: int
    even_again: bool = False

    def is_possible(self, site):
        """It waits for a write, because the backups have all else."""
        has_news = any(isinstance(earlier, Write) for earlier in site.moves)
        return super().is_possible(site) and has_news and (self.even_again or not site.losses)

    def play(self, site):
        site.losses += 1
        site.in_lost_snapshots.update(*(files.versions(snapshot.tree) for snapshot in site.snapshots))
        site.cluster.kill_jobs()
        site.cluster.storage.lose_set(self.layout)
        site.ledger.take_lost()


@move
class Resume(Move):
    """What was paused goes on."""

    def is_possible(self, site):
        return site.cluster.paused

    def play(self, site):
        site.cluster.paused.clear()
        site.cluster.run(PATIENCE_SECONDS)


@move
class Wait(Move):
    """The controller's calendar goes back afterwards, because restic's and the disk's cannot follow it."""

    days: int

    def play(self, site):
        controller = site.cluster.controller
        controller.ahead = timedelta(self.days)
        site.cluster.tick(controller.ahead.total_seconds())
        site.keep_house()
        controller.ahead = timedelta()
