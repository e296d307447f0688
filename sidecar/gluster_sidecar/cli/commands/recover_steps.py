"""The steps of a recovery. Each can be repeated, and its phase is recorded in Kubernetes."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from gluster_sidecar.backup.catalog import Backup
from gluster_sidecar.cli.remote import path_on_disk, run_tool
from gluster_sidecar.codec import encode
from gluster_sidecar.contract import RECOVERY_ANNOTATION, STATUS_NAME, backup
from gluster_sidecar.contract.recovery import BUSY, Answer, DeclaredClaim, Phase, Recovery, Verb
from gluster_sidecar.kube.access import Unavailable
from gluster_sidecar.model import Cluster
from gluster_sidecar.planner.lost_sets import returned_sets
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.snapshot import picture
from gluster_sidecar.status.view import Copy, Set, View

from .backup_jobs import Jobs
from .job_runner import JobFailed
from .recover_claims import AffectedClaim, added_up, affected_claims, snapshot_titles

PAUSE_SECONDS: Final = 3.0
TOOL_SECONDS: Final = 24 * 3600.0
WITHOUT_BACKUPS: Final = "To go on without the backups, add --no-restore"


@dataclass(frozen=True)
class RecoverySteps:
    """Methods raise Unavailable."""

    reader: Reader
    tell: Callable[[str], None]
    restores: bool

    def observe(self) -> tuple[Cluster, View]:
        view = status(objects := self.reader.read())
        if not objects.maps:
            raise Unavailable(f"{view.summary} {view.advice[0]}")
        return picture(objects).cluster, view

    def record(self, recovery: Recovery) -> Recovery:
        self.reader.source.merge(
            STATUS_NAME, {"metadata": {"annotations": {RECOVERY_ANNOTATION: recovery.text()}}}
        )
        return recovery

    def survey(self, recovery: Recovery) -> list[AffectedClaim]:
        """Changes nothing."""
        affected, view = self._claims(), self.observe()[1]
        declared = [claim.declared for claim in affected]
        answers = [
            self._on(view, replica_set, Verb.SURVEY, declared) for replica_set in _surviving(view, recovery)
        ]
        return [
            replace(claim, left=added_up(answer.survivors[claim.title] for answer in answers))
            for claim in affected
        ]

    def run(self, recovery: Recovery) -> None:
        if recovery.phase is Phase.BRICKS:
            self.tell("Making empty bricks")
            view, recovery = self._await_bricks(recovery)
            if not recovery.bricks:
                self.record(replace(recovery, phase=Phase.DONE))
                self.tell("A disk is back, so the recovery is called off. See `kubectl gluster status`.")
                return
            self._rebuild(view, recovery)
            recovery = self.record(replace(recovery, phase=Phase.FILES))
        claims = [
            claim for claim in self._claims() if not claim.has_namesake or claim.title in recovery.rolled_back
        ]
        if items := [f"{claim.backup.id}={claim.title}" for claim in claims if claim.backup]:
            try:
                Jobs(self.reader.source, self.tell).run(backup.Verb.RESTORE, items, self._tell_restore)
            except JobFailed as error:
                raise JobFailed(f"{error}. {WITHOUT_BACKUPS}") from error
        self.record(replace(recovery, phase=Phase.DONE))
        self._sum_up(recovery, {item.partition("=")[2] for item in items})

    def _sum_up(self, recovery: Recovery, restored: set[str]) -> None:
        self.tell("Recovered. Pods get the volume again in a moment, and backups go on.")
        if lacking := [claim.title for claim in self._claims() if claim.title not in restored]:
            self.tell(f"Not restored, so they lack the files of the lost disks: {', '.join(lacking)}.")
        if mixed := [title for title in recovery.mixed if title in restored]:
            self.tell(
                f"These claims mix files of two times: {', '.join(mixed)}. For a backup by itself, run"
                f" `kubectl gluster backup restore CLAIM --as NAME --from"
                f" {recovery.since:%Y-%m-%dT%H:%M:%S}`."
            )
        if snapshots := snapshot_titles(self.reader.source):
            self.tell(f"Delete these VolumeSnapshots, which cannot be restored: {', '.join(snapshots)}.")

    def _tell_restore(self, line: str) -> None:
        self.tell(line.removesuffix(": --overwrite replaces them"))

    @cached_property
    def _backups(self) -> dict[str, Backup]:
        if not self.restores or self.observe()[1].backups is None:
            return {}
        try:
            listed = Jobs(self.reader.source, self.tell).listed()
        except JobFailed as error:
            raise JobFailed(f"{error}. {WITHOUT_BACKUPS}") from error
        return {entry.backup.claim.title: entry.backup for entry in listed if entry.backup.is_complete}

    def _claims(self) -> list[AffectedClaim]:
        return sorted(affected_claims(self.reader.source, self._backups), key=lambda claim: claim.title)

    def _await_bricks(self, recovery: Recovery) -> tuple[View, Recovery]:
        """Also returns the recovery without the sets that have come back."""
        told = {""}
        while True:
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

    def _rebuild(self, view: View, recovery: Recovery) -> None:
        for surviving in _surviving(view, recovery):
            self.tell(f"Copying the folders of set {surviving.number} to the empty bricks")
            self._on(view, surviving, Verb.FOLDERS, ())
        self.tell("Giving the claims their folders and limits")
        declared = [
            replace(claim.declared, starts_empty=bool(claim.backup) and claim.title in recovery.rolled_back)
            for claim in self._claims()
        ]
        self._on(view, view.sets[0], Verb.CLAIMS, declared)

    def _on(self, view: View, replica_set: Set, verb: Verb, claims: Sequence[DeclaredClaim]) -> Answer:
        assert view.volume
        copy, declared = _good_copy(replica_set), (json.dumps(encode(claim)) for claim in claims)
        words = ("recovery", verb, view.volume.name, path_on_disk(copy), *declared)
        while True:
            try:
                return run_tool(self.reader.source, copy, Answer, words, TOOL_SECONDS)
            except Unavailable as error:
                if str(error) != BUSY:
                    raise Unavailable(
                        f"node {copy.node}: {error}; the same command goes on from here"
                    ) from error
            time.sleep(PAUSE_SECONDS)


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
