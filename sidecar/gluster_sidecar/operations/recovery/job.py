"""`COMMAND LAST WANTED RESTORES BACKUP...`, all as JSON: the Job of a recovery. Each step can be repeated.

It cannot mount the volume, which is closed. So storage nodes rebuild the folders, and a helper restores the
files. Methods raise SidecarError.
"""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from gluster_sidecar.codec import decode
from gluster_sidecar.common.formats.recovery import (
    BUSY,
    Phase,
    Recovery,
    Reported,
    Request,
    Verb,
    parse_recovery,
)
from gluster_sidecar.contract.backup import CONTAINER
from gluster_sidecar.operations import marks
from gluster_sidecar.operations.backup.catalog import Listed
from gluster_sidecar.operations.changes.job import say
from gluster_sidecar.operations.jobs import lock
from gluster_sidecar.operations.jobs.helpers import HelperRunner
from gluster_sidecar.operations.jobs.operation import Operation, run_operation
from gluster_sidecar.operations.orders import HELPER, ID_LENGTH, ITEMS, Outcome, Terms
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.view import Set, View
from gluster_sidecar.storage_node.planner.lost_sets import returned_sets

from .affected import AffectedClaim, snapshot_titles
from .objects import last_report, mark_damaged, record
from .plan import summary_lines
from .survey import PAUSE_SECONDS, WITHOUT_BACKUPS, Survey, surviving


class RecoveryJob:
    def __init__(self, last: Recovery | None, wanted: Recovery, survey: Survey, operation: Operation) -> None:
        self._operation, self._storage, self._survey = operation, operation.storage, survey
        self._recovery = record(self._storage, last, replace(wanted, term=last.term + 1 if last else 1))

    def run(self) -> None:
        if self._recovery.phase is Phase.BRICKS:
            say("Making empty bricks")
            reported = last_report(self._storage)  # before the controller can see them
            view = self._await_bricks()
            if not (self._recovery.bricks or self._recovery.owes_files):
                self._record(phase=Phase.DONE)
                say("A disk is back, so the recovery is called off. See `kubectl gluster status`.")
                return
            self._survey.find_spared(self._recovery)
            self._rebuild(view, reported)
        else:
            self._survey.find_spared(self._recovery)
        self._stop_others()
        restored = [claim for claim in self._survey.claims() if claim.is_restored(self._recovery.rolled_back)]
        self._record(phase=Phase.FILES)
        if restored:
            self._restore(restored)
        self._finish(restored)

    def _record(self, **changes: Any) -> None:
        self._recovery = record(self._storage, self._recovery, replace(self._recovery, **changes))

    def _await_bricks(self) -> View:
        """Takes the sets that have come back out of the recovery."""
        told = {""}
        while True:
            cluster, view = self._survey.observe()
            if volume := cluster.volume:
                if back := returned_sets(cluster, volume):
                    sets = {*(self._recovery.sets or (each.number for each in view.sets))} - back.keys()
                    self._record(
                        bricks=self._recovery.bricks.difference(*back.values()), sets=tuple(sorted(sets))
                    )
                left, bricks = surviving(view, self._recovery), self._recovery.bricks
                serve = all(each.available and (each.is_in_sync or each in left) for each in view.sets)
                if not bricks or (serve and bricks.isdisjoint(volume.brick_ids)):
                    return view
            for wait in view.leader.doing.split("; ") if view.leader else ["no sidecar leads"]:
                if wait not in told and "the recovery" not in wait:
                    told.add(wait)
                    say(f"Waiting: {wait}")
            time.sleep(PAUSE_SECONDS)

    def _rebuild(self, view: View, reported: Reported | None) -> None:
        for replica_set in surviving(view, self._recovery):
            say(f"Copying the folders of replica set {replica_set.number} to the empty bricks")
            self._change(view, replica_set, Verb.FOLDERS, Request())
        say("Giving the PVCs their folders and quotas")
        declared = tuple(claim.declared for claim in self._survey.claims())
        self._change(view, view.sets[0], Verb.CLAIMS, Request(declared, reported=reported))

    def _stop_others(self) -> None:
        """Returns when no other operation can write any more. The lock keeps new ones from beginning."""
        own, told = self._operation.own.job, set[str]()
        while others := [
            it for it in lock.holders(self._storage) if it.operation != own and not it.leads_recovery
        ]:
            for other in others:
                if other.job not in told and not other.is_suspended:
                    title = f"{other.namespace}/{other.job}"
                    say(f"Stopping Job {title}. If its node is lost, delete its pod with --force.")
                    told.add(other.job)
                self._operation.remove(other)
            time.sleep(PAUSE_SECONDS)

    def _restore(self, claims: Sequence[AffectedClaim]) -> None:
        for claim in claims:
            if (
                claim.title in self._recovery.rolled_back
            ):  # the helper clears the mark, and an undo brings it back
                mark_damaged(self._storage, claim.title, lambda mark: mark or self._recovery.mark)
        items = " ".join(f"{claim.backup.id[:ID_LENGTH]}={claim.title}" for claim in claims if claim.backup)
        done = HelperRunner(self._storage, say).run(
            self._operation.own.job + HELPER, CONTAINER, {ITEMS: items}
        )
        self._operation.adopt(
            Outcome(asides=done.asides, failure=done.failure and f"{done.failure}. {WITHOUT_BACKUPS}")
        )

    def _finish(self, restored: Sequence[AffectedClaim]) -> None:
        storage, recovery, titles = self._storage, self._recovery, {claim.title for claim in restored}
        view, marked, repairable = self._survey.observe()[1], [], partial(marks.after_loss, own=recovery.mark)
        lacking = [claim for claim in self._survey.claims() if titles.isdisjoint((claim.title, claim.within))]
        for claim in lacking if view.backups else ():
            may_have_backup = claim.backup or claim.foreign or not self._survey.restores
            if may_have_backup and mark_damaged(storage, claim.title, repairable):
                marked.append(claim)
        say("Counting the usage of the PVCs")
        declared, mark = tuple(claim.declared for claim in restored), recovery.mark if view.backups else ""
        self._change(view, view.sets[0], Verb.FINISH, Request(declared, mark=mark))
        self._record(phase=Phase.DONE)
        for line in summary_lines(
            recovery, lacking, marked, snapshot_titles(storage, self._survey.spared), storage.namespace
        ):
            say(line)

    def _change(self, view: View, replica_set: Set, verb: Verb, request: Request) -> None:
        has_told = False
        while True:
            answer = self._survey.ask(
                view,
                replica_set,
                verb,
                replace(request, term=self._recovery.term, spared=self._survey.spared),
            )
            if answer.error == BUSY:
                if not has_told:
                    say(f"Waiting for replica set {replica_set.number}: {BUSY}")
                    has_told = True
                time.sleep(PAUSE_SECONDS)
            elif answer.later_term:  # if the record is still ours, it has been reset
                self._record(term=answer.later_term + 1)
            else:
                return


def main(last: str, wanted: str, restores: str, *backups: str) -> int:
    recovery = decode(Recovery, json.loads(wanted))
    listed = [decode(Listed, json.loads(backup)) for backup in backups]

    def work(operation: Operation) -> None:
        reader = Reader(replace(operation.storage, may_execute=True))
        survey = Survey(reader, lambda: listed, json.loads(restores), recovery.foreign_backups)
        RecoveryJob(parse_recovery(last), recovery, survey, operation).run()

    return run_operation(Terms(), work)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
