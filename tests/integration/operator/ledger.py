"""The one rule: what an application wrote is still in a PVC, the trash, a set-aside entry, a snapshot or a
backup, unless the application changed it, a lost disk took it, a retention ended, or it was discarded."""

import re
from collections import defaultdict
from dataclasses import dataclass

from gluster_sidecar.contract.claims import FOLDER

from . import backups, files
from .rig.jobs import OTHER_STORAGE
from .rig.storage import VOLUME

BACKUP, SOURCE, STATIC = "a backup", "the import's source", "a static PVC"
_IN_ENTRY = re.compile(rf"{FOLDER}/((?:pvc|snapshot)-[^/]+)/data/")
_IMPORTS_SCRATCH = re.compile(rf"{files.IMPORT_FOLDER}/(?!data/)")
"""An import's `data` has the set-aside files that are yet to be collected."""


def place_of(path):
    """Names the entry that has this path of the volume; None for scratch space.

    >>> [place_of(f"{FOLDER}/{path}") for path in ("pvc-1/data/a", ".restores/1/data/a")]
    ['pvc-1', None]
    """
    if _IMPORTS_SCRATCH.search(path):
        return None
    if entry := _IN_ENTRY.match(path):
        return entry[1]
    return None if path.startswith(FOLDER) else STATIC


def scratch_files():
    entries = files.tree(VOLUME, without=())
    return [path for path, version in entries.items() if isinstance(version, int) and not place_of(path)]


@dataclass
class Written:
    version: int
    pvc: str
    path: str
    losses_before: int
    """How many replica sets had been lost by then."""
    places: frozenset[str] = frozenset()
    """Where it was last seen."""


class Ledger:
    def __init__(self):
        self.owed = {}
        self.last_version = 0

    def edit(self, pvc, top, edits, losses_before):
        """Returns how many of the edits have failed."""
        before, first, failures = files.tree(top), self.last_version + 1, 0
        for edit in edits:
            self.last_version += 1
            try:
                edit.apply(top, self.last_version)
            except OSError:
                failures += 1
        after = files.tree(top)
        for version in files.versions(before) - files.versions(after):
            self.owed.pop(version, None)
        for path, version in after.items():
            if version in range(first, self.last_version + 1):
                self.owed[version] = Written(version, pvc, path, losses_before)
        return failures

    def take_lost(self):
        """Returns what has lost its last copy since the previous call."""
        places = defaultdict(set, {version: {SOURCE} for version in files.tree(OTHER_STORAGE).values()})
        for path, version in files.tree(VOLUME, without=()).items():
            if place := place_of(path):
                places[version].add(place)
        for written in self.owed.values():
            if written.version not in places and _is_backed_up(written):
                places[written.version].add(BACKUP)
            written.places = frozenset(places.get(written.version, written.places))
        return [self.owed.pop(version) for version in sorted(self.owed.keys() - places.keys())]


def _is_backed_up(written):
    likely_first = (*backups.complete(written.pvc), *backups.complete())
    return any(written.version in backups.tree(backup).values() for backup in likely_first)
