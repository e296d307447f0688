"""The steps of a recovery. Each can be repeated, and its phase is recorded in Kubernetes."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Final

from gluster_sidecar.cli.commands.backup.jobs import Jobs
from gluster_sidecar.cli.commands.operation import Watcher
from gluster_sidecar.codec import encode
from gluster_sidecar.common.formats.recovery import (
    BUSY,
    FROM_STDIN,
    Answer,
    Phase,
    Recovery,
    Reported,
    Request,
    Verb,
)
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.model import Cluster
from gluster_sidecar.operations import marks
from gluster_sidecar.operations.backup.catalog import Backup
from gluster_sidecar.operations.jobs.runner import JobFailed
from gluster_sidecar.operations.orders import Terms
from gluster_sidecar.storage_node.planner.lost_sets import returned_sets
from gluster_sidecar.storage_node.status.overview import status
from gluster_sidecar.storage_node.status.reader import Reader
from gluster_sidecar.storage_node.status.snapshot import picture
from gluster_sidecar.storage_node.status.view import Copy, Set, View
from gluster_sidecar.storage_node.tools.remote import path_on_disk, run_tool

from .claims import AffectedClaim, added_up, affected_claims, snapshot_titles, with_enclosing
from .lock import RecoveryLock, status_metadata
from .objects import last_report, mark_damaged, stop_restores
from .plan import summary_lines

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


@dataclass(frozen=True)
class RecoverySteps:
    """Methods raise Unavailable."""

    reader: Reader
    tell: Callable[[str], None]
    restores: bool
    foreign_backups: bool = False

    @cached_property
    def lock(self) -> RecoveryLock:
        return RecoveryLock(self.reader.source, self.tell)

    def observe(self) -> tuple[Cluster, View]:
        view = status(objects := self.reader.read())
        if not objects.maps:
            raise Unavailable(f"{view.summary} {view.advice[0]}")
        return picture(objects).cluster, view

    def record(self, recovery: Recovery) -> Recovery:
        with self.lock.held(self.lock.recorded()):
            self.lock.record(recovery)
        return recovery

    def survey(self, recovery: Recovery) -> list[AffectedClaim]:
        """Changes nothing."""
        affected, view = self._claims(), self.observe()[1]
        request, sets = Request(tuple(claim.declared for claim in affected)), _surviving(view, recovery)
        if recovery.phase is Phase.FILES:
            request, sets = replace(request, since=recovery.since), list(view.sets)
        answers = [self._on(view, replica_set, Verb.SURVEY, request) for replica_set in sets]
        return [
            replace(claim, left=added_up(answer.survivors[claim.title] for answer in answers))
            for claim in affected
        ]

    def require_roll_backs(self, recovery: Recovery) -> None:
        """Refuses if a PVC would not be rolled back as agreed."""
        if not (self.restores and recovery.rolled_back):
            return
        for claim in self._claims():
            if claim.title in recovery.rolled_back and claim.foreign:
                raise Unavailable(
                    f"{claim.title} is to be rolled back, but only another storage has backed it up: add"
                    " --foreign-backups to use that backup"
                )

    def run(self, recovery: Recovery) -> None:
        with self.lock.held(recovery):
            self.require_roll_backs(recovery)
            if recovery.phase is Phase.BRICKS:
                self.tell("Making empty bricks")
                reported = last_report(self.reader.source)  # before the controller can see them
                view, recovery = self._await_bricks(recovery)
                if not (recovery.bricks or recovery.owes_files):
                    self.record(replace(recovery, phase=Phase.DONE))
                    self.tell("A disk is back, so the recovery is called off. See `kubectl gluster status`.")
                    return
                self._rebuild(view, recovery, reported)
            stop_restores(self.reader.source, self.lock, self.tell)
            restored = [claim for claim in self._claims() if claim.is_restored(recovery.rolled_back)]
            recovery = self.record(
                replace(recovery, phase=Phase.FILES, is_closing=False, foreign_backups=self.foreign_backups)
            )
            change = Watcher(Jobs(self.reader.source, self._tell_restore), Terms(in_use=True))
            with change.summing_up():
                if restored:
                    self._restore(change, recovery, restored)
                self._finish(self.record(replace(recovery, is_closing=True)), restored)

    def _restore(self, change: Watcher, recovery: Recovery, claims: Sequence[AffectedClaim]) -> None:
        words = [f"{claim.backup.id}={claim.title}" for claim in claims if claim.backup]
        rolled_back = [claim.title for claim in claims if claim.title in recovery.rolled_back]
        flags = (f"--roll-back={title}" for title in rolled_back)
        words = [*flags, f"--recovery={recovery.since.isoformat()}", *words]
        for title in rolled_back:  # the Job clears the mark, and an undo brings it back
            mark_damaged(self.reader.source, self.lock, title, lambda mark: mark or recovery.mark)
        try:
            Jobs(self.reader.source, self.tell).restore(
                change, [each.declared.folder for each in claims], words
            )
        except Unavailable as error:
            self.lock.require()  # a successor may have stopped the Job
            if "another command is changing" in str(error):
                raise Unavailable(f"{error}. It may be waiting for the volume: delete that Job") from error
            raise type(error)(f"{error}. {WITHOUT_BACKUPS}") from error

    def _finish(self, recovery: Recovery, restored: Sequence[AffectedClaim]) -> None:
        source, titles = self.reader.source, {claim.title for claim in restored}
        repairable = partial(marks.after_loss, own=recovery.mark)
        stop_restores(source, self.lock, self.tell)
        view, marked = self.observe()[1], []
        lacking = [claim for claim in self._claims() if titles.isdisjoint((claim.title, claim.within))]
        for claim in lacking if view.backups else ():
            may_have_backup = claim.backup or claim.foreign or not self.restores
            if may_have_backup and mark_damaged(source, self.lock, claim.title, repairable):
                marked.append(claim)
        self.tell("Counting the usage of the PVCs")
        declared, mark = tuple(claim.declared for claim in restored), recovery.mark if view.backups else ""
        self._change(view, view.sets[0], Verb.FINISH, Request(declared, mark=mark))
        self.record(replace(recovery, phase=Phase.DONE))
        for line in summary_lines(recovery, lacking, marked, snapshot_titles(source), source.namespace):
            self.tell(line)

    def _tell_restore(self, line: str) -> None:
        self.tell(line.removesuffix(": --overwrite replaces them"))

    @cached_property
    def _backups(self) -> _Backups:
        if not self.restores or self.observe()[1].backups is None:
            return _Backups()
        try:
            listed = Jobs(self.reader.source, self.tell).listed("--prefer-own")
        except JobFailed as error:
            raise JobFailed(f"{error}. {WITHOUT_BACKUPS}") from error
        newest = {entry.backup.claim.title: entry.backup for entry in listed if entry.backup.is_complete}
        left_out = frozenset(entry.backup.claim.title for entry in listed if not entry.is_current)
        return _Backups(newest, status_metadata(self.reader.source)["uid"], left_out)

    def _claims(self) -> list[AffectedClaim]:
        claims = []
        for claim in affected_claims(self.reader.source, self._backups.newest):
            if claim.backup is None or claim.backup.storage == self._backups.storage:
                claims.append(claim)
            elif self.foreign_backups:  # a PVC that was restored from it is always younger
                claims.append(replace(claim, has_namesake=False))
            else:
                claims.append(AffectedClaim(claim.declared, foreign=claim.backup))
        return sorted(with_enclosing(claims, self._backups.left_out), key=lambda claim: claim.title)

    def _await_bricks(self, recovery: Recovery) -> tuple[View, Recovery]:
        """Also returns the recovery without the sets that have come back."""
        told = {""}
        while True:
            self.lock.require()
            cluster, view = self.observe()
            if volume := cluster.volume:
                if back := returned_sets(cluster, volume):
                    sets = tuple(
                        sorted(
                            {*(recovery.sets or (replica_set.number for replica_set in view.sets))}
                            - back.keys()
                        )
                    )
                    recovery = self.record(
                        replace(recovery, bricks=recovery.bricks.difference(*back.values()), sets=sets)
                    )
                surviving = _surviving(view, recovery)
                serve = all(
                    replica_set.available and (replica_set.is_in_sync or replica_set in surviving)
                    for replica_set in view.sets
                )
                if not recovery.bricks or (serve and recovery.bricks.isdisjoint(volume.brick_ids)):
                    return view, recovery
            for wait in view.leader.doing.split("; ") if view.leader else ["no sidecar leads"]:
                if wait not in told and "the recovery" not in wait:
                    told.add(wait)
                    self.tell(f"Waiting: {wait}")
            time.sleep(PAUSE_SECONDS)

    def _rebuild(self, view: View, recovery: Recovery, reported: Reported | None) -> None:
        for surviving in _surviving(view, recovery):
            self.tell(f"Copying the folders of replica set {surviving.number} to the empty bricks")
            self._change(view, surviving, Verb.FOLDERS, Request())
        self.tell("Giving the PVCs their folders and quotas")
        declared = tuple(claim.declared for claim in self._claims())
        self._change(view, view.sets[0], Verb.CLAIMS, Request(declared, reported=reported))

    def _change(self, view: View, replica_set: Set, verb: Verb, request: Request) -> None:
        least_term, has_told = 0, False
        while True:
            answer = self._on(view, replica_set, verb, replace(request, term=self.lock.renew(least_term)))
            if answer.error == BUSY:
                if not has_told:
                    self.tell(f"Waiting for replica set {replica_set.number}: {BUSY}")
                    has_told = True
                time.sleep(PAUSE_SECONDS)
            elif answer.later_term:  # if the lock is still ours, its annotation has been reset
                least_term = answer.later_term + 1
            else:
                return

    def _on(self, view: View, replica_set: Set, verb: Verb, request: Request) -> Answer:
        assert view.volume
        copy = _good_copy(replica_set)
        try:
            return self._ask(copy, verb, view.volume.name, request)
        except Unavailable as error:
            if str(error) == BUSY:
                return Answer(BUSY)
            raise Unavailable(
                f"storage node {copy.node}: {error}; the same command goes on from here"
            ) from error

    def _ask(self, copy: Copy, verb: Verb, volume: str, request: Request) -> Answer:
        source, words = self.reader.source, ("recovery", verb, volume, path_on_disk(copy))
        line = f"{json.dumps(encode(request))}\n"
        return run_tool(source, copy, Answer, (*words, FROM_STDIN), TOOL_SECONDS, stdin=line)


def _surviving(view: View, recovery: Recovery) -> list[Set]:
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
