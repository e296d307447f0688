"""What the command and the Job of a recovery both look at: the storage, the PVCs and their backups."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final

from gluster_sidecar.common.formats.recovery import BUSY, FROM_STDIN, Answer, Phase, Recovery, Request, Verb
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.model import Cluster
from gluster_sidecar.contract import BACKUP_ANNOTATION
from gluster_sidecar.contract.claims import folder_id
from gluster_sidecar.contract.tools import RECOVER
from gluster_sidecar.operations.backup.catalog import Backup, Description, Listed
from gluster_sidecar.operations.jobs.runner import JobFailed
from gluster_sidecar.operations.orders import argument
from gluster_sidecar.operations.remote import path_on_disk, run_tool
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.snapshot import picture
from gluster_sidecar.status.view import Copy, Set, View

from .affected import AffectedClaim, added_up, affected_claims, with_enclosing
from .objects import status_metadata

PAUSE_SECONDS: Final = 3.0
TOOL_SECONDS: Final = 24 * 3600.0
WITHOUT_BACKUPS: Final = "To go on without the backups, add --no-restore"


@dataclass(frozen=True, slots=True)
class _Backups:
    newest: Mapping[str, Backup] = field(default_factory=dict)
    """By title."""
    storage: str = ""
    """This storage's identity."""
    left_out: frozenset[str] = frozenset()
    """The PVCs that the last complete run has not backed up."""


@dataclass
class Survey:
    """Methods raise Unavailable."""

    reader: Reader
    list_backups: Callable[[], Sequence[Listed]]
    restores: bool
    foreign_backups: bool = False
    spared: frozenset[str] = frozenset()
    """The IDs of the folders that have lost nothing. `claims` leaves those out."""

    def observe(self) -> tuple[Cluster, View]:
        view = status(objects := self.reader.read())
        if not objects.maps:
            raise Unavailable(f"{view.summary} {view.advice[0]}")
        return picture(objects).cluster, view

    def find_spared(self, recovery: Recovery) -> None:
        """Asks the bricks that are left, because the controller's report may be older than a release."""
        view = self.observe()[1]
        answers = (self.ask(view, each, Verb.SURVEY, Request()) for each in surviving(view, recovery))
        self.spared = frozenset[str]().union(*(answer.spared for answer in answers))

    def survey(self, recovery: Recovery) -> list[AffectedClaim]:
        """Changes nothing."""
        self.find_spared(recovery)
        affected, view = self.claims(), self.observe()[1]
        request, sets = Request(tuple(claim.declared for claim in affected)), surviving(view, recovery)
        if recovery.phase is Phase.FILES:
            request, sets = replace(request, since=recovery.since), list(view.sets)
        answers = [self.ask(view, replica_set, Verb.SURVEY, request) for replica_set in sets]
        return [
            replace(claim, left=added_up(answer.survivors[claim.title] for answer in answers))
            for claim in affected
        ]

    def require_roll_backs(self, recovery: Recovery) -> None:
        """Refuses if a PVC would not be rolled back as agreed."""
        if not (self.restores and recovery.rolled_back):
            return
        for claim in self.claims():
            if claim.title in recovery.rolled_back and claim.foreign:
                raise Unavailable(
                    f"{claim.title} is to be rolled back, but only another storage has backed it up: add"
                    " --foreign-backups to use that backup"
                )

    @cached_property
    def _backups(self) -> _Backups:
        if not self.restores or self.observe()[1].backups is None:
            return _Backups()
        try:
            listed = self.list_backups()
        except JobFailed as error:
            raise JobFailed(f"{error}. {WITHOUT_BACKUPS}") from error
        newest = {entry.backup.claim.title: entry.backup for entry in listed if entry.backup.is_complete}
        left_out = frozenset(entry.backup.claim.title for entry in listed if not entry.is_current)
        return _Backups(newest, status_metadata(self.reader.source)["uid"], left_out)

    def claims(self) -> list[AffectedClaim]:
        claims = []
        for claim in affected_claims(self.reader.source, self._backups.newest):
            if folder_id(claim.declared.folder) in self.spared:
                continue
            if claim.backup is None or claim.backup.storage == self._backups.storage:
                claims.append(claim)
            elif self.foreign_backups:  # a PVC that was restored from it is always younger
                claims.append(replace(claim, has_namesake=False))
            else:
                claims.append(AffectedClaim(claim.declared, foreign=claim.backup))
        return sorted(with_enclosing(claims, self._backups.left_out), key=lambda claim: claim.title)

    def used_backups(self) -> list[Listed]:
        """Returns what `claims` needs of the list. The Job gets that, because it cannot read the bucket."""
        used = filter(None, (claim.backup or claim.foreign for claim in self.claims()))
        return [
            Listed(replace(each, claim=_bare(each.claim)), 1, each.claim.title not in self._backups.left_out)
            for each in used
        ]

    def ask(self, view: View, replica_set: Set, verb: Verb, request: Request) -> Answer:
        assert view.volume
        copy, line = _good_copy(replica_set), f"{argument(request)}\n"
        words = (RECOVER, verb, view.volume.name, path_on_disk(copy), FROM_STDIN)
        try:
            return run_tool(self.reader.source, copy, Answer, words, TOOL_SECONDS, stdin=line)
        except Unavailable as error:
            if str(error) == BUSY:
                return Answer(BUSY)
            raise Unavailable(
                f"storage node {copy.node}: {error}; the same command goes on from here"
            ) from error


def _bare(claim: Description) -> Description:
    """A Job's arguments hold about a megabyte."""
    wish = {
        key: text for key, text in {**claim.labels, **claim.annotations}.items() if key == BACKUP_ANNOTATION
    }
    return Description(claim.title, labels=wish, borrowers=tuple(map(_bare, claim.borrowers)))


def surviving(view: View, recovery: Recovery) -> list[Set]:
    return [
        replica_set for replica_set in view.sets if recovery.sets and replica_set.number not in recovery.sets
    ]


def _good_copy(replica_set: Set) -> Copy:
    for copy in replica_set.in_sync:
        if not copy.arbiter:
            return copy
    raise Unavailable(
        f"set {replica_set.number} has no copy in sync: repeat the command when `status` shows one"
    )
