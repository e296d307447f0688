"""The storage and its users during one history. It applies the rule after each turn of any process."""

import copy
import shutil
import subprocess
from collections import Counter
from contextlib import closing
from dataclasses import dataclass, field
from datetime import timedelta
from typing import NamedTuple

from gluster_sidecar.contract import RESTORING_ANNOTATION

from . import files
from .faults import Fault
from .files import Edit
from .ledger import BACKUP, Ledger
from .rig import manifests, repository, storage
from .rig.api_server import ApiServer
from .rig.cluster import Cluster, Command
from .rig.controller import TRASH_DAYS
from .rig.jobs import OTHER_STORAGE, folder_of, volume_of
from .rig.manifests import PVCS, SHOP
from .rig.sandbox import STATE

SOURCE_PVC = "old"
PATIENCE_SECONDS = 200


class Snapshot(NamedTuple):
    name: str
    id: str
    pvc: str
    tree: dict


@dataclass
class Campaign:
    """What all histories of a run share."""

    reports: dict
    counts: Counter = field(default_factory=Counter)
    errors: Counter = field(default_factory=Counter)
    """The commands' last words. They would show if a stand-in kept a command from doing anything."""
    _beginnings: dict = field(default_factory=dict)

    def begin(self, media_mib):
        """Returns a site with four PVCs, their backups, a snapshot, and another storage's PVC to import."""
        saved = f"{STATE}-{media_mib}"
        if media_mib not in self._beginnings:
            shutil.rmtree(STATE)
            repository.create()
            storage.format_disk()
            with closing(Site(self, media_mib, ApiServer(), Ledger(), [])) as site:
                site.populate()
            self._beginnings[media_mib] = site.api, site.ledger, site.snapshots
            STATE.rename(saved)
        shutil.rmtree(STATE, ignore_errors=True)
        subprocess.run(["cp", "--archive", saved, STATE], check=True)
        return Site(self, media_mib, *copy.deepcopy(self._beginnings[media_mib]))


class Site:
    def __init__(self, campaign, media_mib, api, ledger, snapshots):
        self.campaign, self.media_mib, self.api, self.ledger = campaign, media_mib, api, ledger
        self.moves, self.commands = [], []
        self.losses = 0
        self.snapshots = snapshots
        self.trashed, self.discarded = set(), set()
        """The IDs of deleted PVCs, and of the entries that the operator has agreed to lose."""
        self.in_lost_snapshots = set()
        self.set_aside = []
        self.undoable = {}
        """A PVC with its files before and after a change, by the ID of what that has set aside."""
        self.half_done = ()
        """The PVCs' files before and after the last command that has failed, and its words."""
        self.unfinished = set()
        """The interrupted commands that have not been repeated. They may have scratch files."""
        storage.mount()
        self._free_share = storage.free_share()
        self.cluster = Cluster(api, campaign.reports, self.audit)

    def populate(self):
        manifests.declare_stack(self.api)
        manifests.declare_maintenance(self.api)
        manifests.declare_pvc(self.api, "db", "6Mi")
        manifests.declare_pvc(self.api, "media", "22Mi")
        manifests.declare_static(self.api, "all", "")
        manifests.declare_static(self.api, "team", "team")
        manifests.bind(self.api, SHOP, SOURCE_PVC, {"driver": "another", "volumeHandle": SOURCE_PVC})
        OTHER_STORAGE.mkdir()
        self.folder("team").mkdir()
        self.keep_house()
        for pvc in ("db", "team", "all", SOURCE_PVC):
            self.edit(pvc, [Edit("write", path) for path in ("a", "b", "d/a", "d/b")])
        self.edit("media", [Edit("write-large", f"film-{number}") for number in range(self.media_mib)])
        self.take_snapshot("db")  # for the reverts
        backup = self.run(Command(["backup", "now"]))
        assert backup.code == 0, backup.output

    def close(self):
        for process in self.cluster.running:
            process.kill()
        storage.unmount()

    def folder(self, pvc):
        """None unless the PVC is bound."""
        volume = volume_of(self.api, SHOP, pvc)
        return volume and folder_of(volume)

    def id_of(self, pvc):
        """None unless it is a provisioned PVC."""
        folder = self.folder(pvc)
        return folder.parent.name if folder and folder.is_relative_to(storage.CLAIMS) else None

    def tree(self, pvc):
        return files.tree(self.folder(pvc)) if self.folder(pvc) else {}

    def mark(self, pvc):
        return self.api.get(PVCS, SHOP, pvc)["metadata"].get("annotations", {}).get(RESTORING_ANNOTATION)

    def edit(self, pvc, edits):
        self.campaign.counts["edits"] += len(edits) - self.ledger.edit(
            pvc, self.folder(pvc), edits, self.losses
        )
        storage.charge_meters()
        self.audit(None, is_due=True)

    def take_snapshot(self, pvc):
        name = f"snap-{len(self.moves)}"
        if identity := self.cluster.controller.snapshot(name, pvc, self.id_of(pvc)):
            self.snapshots.append(Snapshot(name, identity, pvc, self.tree(pvc)))

    def run(self, command):
        if self.cluster.controller:
            storage.charge_meters()
        self.commands.append(command)
        self.cluster.start(command)
        self.cluster.run(PATIENCE_SECONDS)
        return command

    def play(self, move):
        """Skips a move that cannot be made now."""
        if move.is_possible(self):
            self.moves.append(move)
            self.campaign.counts[type(move).__name__] += 1
            move.play(self)
            self.keep_house()

    def keep_house(self):
        self.cluster.run(patience=2)
        for _ in range(3):
            self.cluster.tick(2)

    def require(self, condition, kind, text):
        self.campaign.counts[f"checks for {kind}"] += 1
        if not condition:
            self.report(kind, text)

    def report(self, kind, text):
        raise Fault(kind, text, self)

    def audit(self, command, *, is_due=False):
        """Applies the rule after a command has worked, or after the controller has freed any room."""
        if command or is_due or storage.free_share() != self._free_share:
            self.campaign.counts["checks for loss"] += 1
            for written in self.ledger.take_lost():
                if not all(self._may_go(written, place, command) for place in written.places):
                    culprit = f"`{' '.join(command.words)}`" if command else "housekeeping"
                    self.report("loss", f"{culprit} has removed the last copy of {written}")
        self._free_share = storage.free_share()

    def _may_go(self, written, place, command):
        if place in self.discarded:
            return True
        if place == BACKUP:  # only a run of all PVCs applies the retention
            return command and command.words == ["backup", "now"]
        is_remains = place.startswith("pvc-remains-") and written.losses_before < self.losses
        is_trash = place in self.trashed or (is_remains and written.version in self.in_lost_snapshots)
        has_expired = self.cluster.controller.ahead >= timedelta(TRASH_DAYS)
        return not command and has_expired and (is_trash or is_remains)
