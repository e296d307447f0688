"""One run of backups: each claim, and then the retention."""

from __future__ import annotations

import contextlib
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import filterfalse
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.provisioner import NOT_PROMISED
from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.claims.store import folder_notes, records
from gluster_sidecar.contract import BACKUP_ANNOTATION
from gluster_sidecar.contract.amounts import count, first_few, size
from gluster_sidecar.contract.backup import NO_INSTANT
from gluster_sidecar.contract.backup_settings import APPEND_ONLY_GUIDE
from gluster_sidecar.contract.claims import DATA
from gluster_sidecar.errors import ApiError

from . import catalog, instant, marks, order, save, shares
from .catalog import FROZEN, INSTANT, Backup, Description
from .cluster import Cluster, LiveClaim
from .repository import Repository, Saved
from .restic import Failed, NoRepository, Unusable
from .snapshots import Snapshots, require_intact

SNAPSHOT: Final = "snapshot"
_YES: Final = ("", "true", "yes", "on", "enabled", instant.LIVE)
_NO: Final = ("false", "no", "off", "disabled", "none", "skip")
MOST_NAMED: Final = 3
TAKE_OVER: Final = "`kubectl gluster backup now --take-over`"


@dataclass(frozen=True, slots=True)
class Request:
    claim: str = ""
    """Back up only this one. Such a run removes nothing, and does not count as the last good one."""
    reread: bool = False
    take_over: bool = False


@dataclass(frozen=True, slots=True)
class Run:
    """Methods raise Failed, ApiError or OSError."""

    repository: Repository
    volume: Volume
    cluster: Cluster
    snapshots: Snapshots
    clock: Callable[[], datetime]
    request: Request = Request()
    confirmed: dict[str, datetime] = field(default_factory=dict)
    """When each claim's last complete backup began. The run keeps it up to date."""
    changing: set[str] = field(default_factory=set)
    """The claims of which that backup may not show one instant."""
    _before: dict[str, list[LiveClaim]] = field(default_factory=dict, init=False)
    """By title: the overlapping PVCs, as they were before any file was read or a snapshot was asked for."""

    def back_up(self, *, had_repository: bool) -> None:
        """Returns only if each claim has a new complete backup."""
        self.cluster.require_no_loss()
        began, storage = self.clock(), self.cluster.identity()
        claims = self._wanted()
        backups = self._opened(storage, had_repository=had_repository)
        parents, complete = (
            catalog.newest(backups),
            catalog.newest(backup for backup in backups if backup.is_complete),
        )
        for backup in sorted(complete.values(), key=lambda backup: backup.at):
            self._note_confirmed(backup.claim, backup.at, is_instant=backup.is_instant)
        self.snapshots.remove_leftovers()
        try:
            failures = self._back_up_each(claims, storage, parents)
            # The snapshots of the other claims may have taken the room.
            for claim in claims if sum(map(_needs_snapshot, claims)) > 1 else ():
                if NOT_PROMISED in failures.get(claim.title, ""):
                    del failures[claim.title]
                    failures |= self._back_up_each([claim], storage, parents)
        except BaseException:
            with contextlib.suppress(ApiError):
                self.snapshots.remove_leftovers()
            raise
        if failures:
            if len(failures) < len(claims):
                self._tidy_others()
            (first, why), *_ = failures.items()
            raise Failed(
                f"no complete backup of {first_few([*failures], MOST_NAMED)}, whose older ones stay."
                f" {first}: {why}"
            )
        if not self.request.claim:
            with tempfile.TemporaryDirectory() as work:
                self.repository.end_run(began, storage, [claim.title for claim in claims], Path(work))

    def _back_up_each(
        self, claims: Sequence[LiveClaim], storage: str, parents: Mapping[str, Backup]
    ) -> dict[str, str]:
        """Returns why some have failed, by title."""
        failures = dict[str, str]()
        live, frozen = [*filterfalse(_needs_snapshot, claims)], [*filter(_needs_snapshot, claims)]
        for claim, snapshot in order.in_turn(live, frozen, self._snapshot_of):
            try:
                self._back_up(claim, snapshot, storage, parents.get(claim.title))
            except Unusable:
                raise  # the other claims would each wait for it in vain
            except (Failed, OSError) as error:
                failures[claim.title] = str(error)
                if len(claims) > 1:
                    self.repository.say(f"{claim.title}: NOT backed up: {error}")
        return failures

    @contextmanager
    def _snapshot_of(self, claim: LiveClaim) -> Iterator[str]:
        if doubt := self.cluster.doubt(claim):
            raise Failed(doubt)
        self._begin(claim)
        with self.snapshots.of(claim) as folder:
            yield folder

    def _begin(self, claim: LiveClaim) -> None:
        self._before[claim.title] = self.cluster.overlapping(claim)
        marks.require_unmarked(claim, self._before[claim.title])

    def _tidy_others(self) -> None:
        try:
            self.tidy()
        except (Failed, OSError) as error:
            self.repository.say(f"Old backups are not removed: {error}")

    def tidy(self) -> None:
        """The retention counts each claim's complete backups, so one that has failed loses none."""
        self.cluster.require_no_loss()
        settings = self.repository.restic.settings
        if settings.append_only:
            if self.repository.has_allowed_deletion():
                self.repository.say(
                    "Warning: backup.appendOnly is set, but the store lets the keys in Secret"
                    f" {settings.secret} delete backups: see {APPEND_ONLY_GUIDE}"
                )
        elif gone := self.repository.expire(settings.keep, marks.needed_by(self.cluster.claims())):
            self.repository.say(f"Removed {count(gone, 'old backup', 'old backups')}")
        self.volume.remove_abandoned()

    def _wanted(self) -> list[LiveClaim]:
        bound = self.cluster.claims()
        claims = shares.keepers(bound, _rank)
        if self.request.claim:
            only = named(bound, self.request.claim)
            if only.owner_id:
                return [next(claim for claim in claims if claim.is_shared and claim.folder == only.folder)]
            return [claim for claim in claims if claim.title == only.title]
        for claim in claims:
            if _wish(claim) in _NO:
                self.repository.say(f"{claim.title}: left out, as its annotation asks")
        return [claim for claim in claims if _wish(claim) not in _NO]

    def _opened(self, storage: str, *, had_repository: bool) -> list[Backup]:
        """Returns the backups. A new, empty storage must not bury those that are yet to be restored."""
        where = self.repository.restic.settings.repository
        try:
            backups = self.repository.open()
        except NoRepository:
            if had_repository and not self.request.take_over:
                raise Failed(
                    f"the repository {where} has vanished with its backups: bring it back, or begin a new one"
                    f" with {TAKE_OVER}"
                ) from None
            self.repository.create()
            self.repository.say(f"Created the repository {where}. Keep its password outside of this cluster")
            return []
        if backups and backups[-1].storage != storage and not self.request.take_over:
            raise Failed(
                f"another storage cluster has backed up into {where}, last on {backups[-1].at:%Y-%m-%d}: give"
                " this one a repository of its own, or restore what you need and then go on with"
                f" {TAKE_OVER}"
            )
        return backups

    def _back_up(
        self, claim: LiveClaim, snapshot: Future[str] | None, storage: str, parent: Backup | None
    ) -> None:
        _refuse_unfit(claim)
        if snapshot is None:
            self._begin(claim)
        doubt, placement, now = self.cluster.doubt(claim), self.cluster.placement(), self.clock()
        was_frozen, days = bool(parent and parent.is_frozen), self.repository.restic.settings.reread_days
        parent = None if self.request.reread else save.usable_parent(parent, now, days)

        def read(folder: str) -> Saved:
            with self._folder(claim, folder) as path:
                source = save.Source(
                    self._described(claim),
                    path,
                    without=[] if claim.folder else [self.volume.hidden],
                    may_have_moved=lambda: placement is None or self.cluster.placement() != placement,
                )
                saved = save.save(self.repository, source, storage, now, parent)
                if claim.is_view or snapshot or folder != claim.folder:
                    require_intact(path, is_view=claim.is_view)
                    return replace(saved, tags=(INSTANT, FROZEN))
                return instant.checked(self.repository, source, saved, now)

        saved = None
        try:
            if snapshot:
                saved = read(snapshot.result())
            else:
                saved = instant.read_best(
                    claim, read, self.snapshots, self.repository.say, was_frozen=was_frozen
                )
            marks.require_unchanged(claim, self._before[claim.title], self.cluster.overlapping(claim))
        except Unusable:
            raise
        except (Failed, OSError) as error:
            trouble = (
                f"its folder cannot be read: {error.strerror}" if isinstance(error, OSError) else str(error)
            )
        else:
            trouble = save.describe_missing(saved)
        if not self.cluster.exists(claim):  # its files may have been removed under restic's hands
            if claim.is_shared and any(map(claim.overlaps, self.cluster.claims())):
                raise Failed(
                    "it was deleted meanwhile, but other PVCs still share its files: run `kubectl gluster"
                    " backup now` again"
                )
            self.repository.say(f"{claim.title}: deleted meanwhile")
        elif troubles := [one for one in (doubt or self.cluster.doubt(claim), trouble) if one]:
            raise Failed("; ".join(troubles))
        elif saved:
            self._confirm(claim, saved)
            self._note_confirmed(claim.description, now, is_instant=INSTANT in saved.tags)

    def _note_confirmed(self, claim: Description, at: datetime, *, is_instant: bool) -> None:
        for each in (claim, *claim.borrowers):
            self.confirmed[each.title] = at
            (self.changing.discard if is_instant else self.changing.add)(each.title)

    def _described(self, claim: LiveClaim) -> Description:
        """Only the volume still knows the quota and the mark of a deleted owner."""
        if not claim.owner_id:
            return claim.description
        folder = self.volume.hidden / claim.owner_id
        back = f"`kubectl gluster claims restore {claim.owner_id} --as NAMESPACE/NAME`"
        if mark := folder_notes.mark(folder):
            state = "damaged" if mark.startswith("recovery") else "half changed"
            raise Failed(f"its deleted owner was {state} ({mark}): bring that back with {back}")
        with contextlib.suppress(records.Damaged):  # its files matter more than its size
            if owner := records.read(folder):
                return replace(claim.description, size=str(owner.size))
        return claim.description

    def _confirm(self, claim: LiveClaim, saved: Saved) -> None:
        identity = self.repository.confirm(saved.id, claim.title, saved.tags)
        amounts = f"{count(saved.files, 'file', 'files')}, {size(saved.bytes)}, {size(saved.added)} new"
        self.repository.say(f"{claim.title}: backup {identity[:8]} has {amounts}")
        if INSTANT not in saved.tags:
            self.repository.say(f"{claim.title}: files changed meanwhile, so that backup {NO_INSTANT}")
        if others := [borrower.title for borrower in claim.description.borrowers]:
            self.repository.say(f"{claim.title}: that is also the backup of {first_few(others, MOST_NAMED)}")

    @contextmanager
    def _folder(self, claim: LiveClaim, folder: str) -> Iterator[Path]:
        with contextlib.ExitStack() as held:
            try:
                held.enter_context(self.volume.opened(folder))
                path = self.volume.root / folder
            except FileNotFoundError:
                if claim.description.static is None:
                    raise
                # No pod has mounted it yet. Its description is worth a backup.
                path = Path(held.enter_context(tempfile.TemporaryDirectory()), DATA)
                path.mkdir(0o755)
            yield path


def named(claims: Sequence[LiveClaim], what: str) -> LiveClaim:
    """Finds a claim by `NAMESPACE/NAME`, or by a name that only one has. Raises Unavailable."""
    title = catalog.title_of(what, [claim.title for claim in claims], "the storage has no PVC")
    return next(claim for claim in claims if claim.title == title)


def _wish(claim: LiveClaim) -> str:
    return claim.wish.strip().lower()


def _needs_snapshot(claim: LiveClaim) -> bool:
    return _wish(claim) == SNAPSHOT and not (claim.is_view or claim.is_read_only)


def _rank(borrower: LiveClaim) -> int:
    """The files of a deleted owner are backed up as well as any borrower asks."""
    return 0 if _needs_snapshot(borrower) else 1 if _wish(borrower) in (*_YES, SNAPSHOT) else 2


def _refuse_unfit(claim: LiveClaim) -> None:
    if _wish(claim) not in (*_YES, *_NO, SNAPSHOT):
        raise Failed(f"{BACKUP_ANNOTATION} is {claim.wish!r}, and must be true, false or {SNAPSHOT}")
    if claim.other_volume:
        raise Failed(
            f"it mounts the volume {claim.other_volume}, which is not the stack's: annotate it with"
            f" {BACKUP_ANNOTATION}=false"
        )
