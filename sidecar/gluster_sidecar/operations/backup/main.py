"""`python3 -m gluster_sidecar.backup VERB`: what the CronJobs and `kubectl gluster backup` run.

It prints lines for people, and exits with 1 after a failure. `list` and `restore` publish a result.
"""

from __future__ import annotations

import argparse
import json
import os
import random
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final
from urllib.parse import unquote

from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.codec import decode
from gluster_sidecar.common.formats.recovery import Phase
from gluster_sidecar.common.kube.access import InPod
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.event_recorder import EventRecorder
from gluster_sidecar.common.kube.events import Events
from gluster_sidecar.contract import BACKUP
from gluster_sidecar.contract.backup import MOUNT_POINT, SECRET_FOLDER, Outcome, Report, Verb
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.operations import orders
from gluster_sidecar.operations.changes import job
from gluster_sidecar.operations.changes.job import Gate, say
from gluster_sidecar.operations.jobs import result
from gluster_sidecar.operations.jobs.operation import Operation, run_operation
from gluster_sidecar.operations.marks import backup_to_resume
from gluster_sidecar.operations.orders import ID_LENGTH, ITEMS, Terms
from gluster_sidecar.storage_node.report import printable

from . import catalog, marks, run
from .cluster import Cluster, LiveClaim
from .rehearsal import Rehearsal
from .repository import Repository
from .restic import Failed, NoRepository, Restic, Unusable, credentials
from .restore import Item, Restore, require_path
from .snapshots import Snapshots
from .turn import BackupLock

POST_SECONDS: Final = 5.0
VOLUME: Final = Volume(Path(MOUNT_POINT))


@dataclass(slots=True)
class Attempt:
    """A job's turn."""

    report: Report
    good: datetime | None = None
    """When it began, once it is known to be complete."""
    is_partial: bool = False
    """Whether it leaves PVCs out, so that its success does not end an earlier failure."""
    claims: Mapping[str, datetime] | None = None
    changing: Collection[str] = ()


def _now() -> datetime:
    return datetime.now(UTC)  # noqa: TID251


class Job:
    """Methods raise SidecarError or OSError."""

    def __init__(self, api: Api) -> None:
        settings, pod = Settings.from_env(os.environ), os.uname().nodename
        self._api, self._namespace = api, settings.namespace
        self._cluster = Cluster(self._api, settings.namespace, settings.volume_name)
        self._pod = pod
        self._turn = BackupLock(self._api, settings.namespace, pod, _now)

    def backup(self, options: argparse.Namespace) -> None:
        request = run.Request(options.claim, options.reread, options.take_over)
        if request.claim:  # a name that was mistyped is no failed backup
            run.named(self._cluster.claims(), request.claim)
        with self._attempt(Verb.BACKUP) as attempt:
            began, snapshots = _now(), Snapshots(self._api, self._namespace, say)
            one = run.Run(
                self._repository(attempt.report.ended), VOLUME, self._cluster, snapshots, _now, request
            )
            attempt.claims, attempt.changing = one.confirmed, one.changing
            one.back_up(had_repository=attempt.report.backup.good is not None)
            if request.claim:
                attempt.is_partial = True
                return
            attempt.good = began
            try:
                one.tidy()
            except Failed as error:
                raise Failed(f"all PVCs are backed up, but old backups are not removed: {error}") from error
        say("All PVCs are backed up")

    def rehearsal(self, _: argparse.Namespace) -> None:
        with self._attempt(Verb.REHEARSAL) as attempt:
            began, repository = _now(), self._repository(attempt.report.ended)
            try:
                repository.open()
                if Rehearsal(repository, VOLUME, random.Random()).run(self._cluster.claims()):
                    attempt.good = began
            except NoRepository:
                if attempt.report.backup.good:
                    raise
        say("The rehearsal has passed" if attempt.good else "There is no backup to rehearse yet")

    def list(self, options: argparse.Namespace) -> None:
        result.require_reader()
        result.publish(InPod(self._namespace, self._api), self._listing(options))

    def _listing(self, options: argparse.Namespace) -> catalog.Listing:
        backups = (repository := self._repository()).open()
        if options.prefer_own:
            storage = self._cluster.identity()
            own = catalog.newest(each for each in backups if each.storage == storage and each.is_complete)
            backups = [each for each in backups if each.storage == storage or each.claim.title not in own]
        found = catalog.overview(backups, options.until, marks.affected(self._cluster.claims()))
        if options.claim:
            by_title = {one.backup.claim.title: one for one in found}
            catalog.refuse_borrower(options.claim, [one.backup for one in found])
            title = catalog.title_of(options.claim, by_title, "the repository has no backup of")
            listed = [one for one in backups if one.claim.title == title]
            if options.choose is not None:
                backup = catalog.chosen(listed, options.choose, options.until)
                require_path(repository, backup, options.path, listed)
                listed = [backup]
            found = [replace(by_title[title], backup=one) for one in listed]
        return _page(found, options.after, of_one=bool(options.claim))

    def restore(self, options: argparse.Namespace, operation: Operation) -> None:
        words = options.items or operation.own.annotations[ITEMS].split()
        wanted = {title: identity[:ID_LENGTH] for identity, _, title in (it.partition("=") for it in words)}
        targets = [] if options.recovery else operation.targets(wanted)
        repository = self._repository()
        backups, claims = {one.id[:ID_LENGTH]: one for one in repository.open()}, self._cluster.claims()
        items = []
        for title, identity in wanted.items():
            if identity not in backups:
                raise Failed(f"backup {identity[:8]} has been removed meanwhile: repeat the command")
            claim = run.named(claims, title)
            begun = backup_to_resume(claim.restoring, options.path) if options.resume else ""
            items.append(Item(catalog.resumed(backups[identity], begun, backups.values()), claim))

        def mark(claim: LiveClaim, text: str) -> None:
            self._require_recovery(options.recovery)
            self._cluster.mark(claim, text, self._pod)

        self._require_recovery(options.recovery)
        gate, how = Gate(operation.terms(targets), operation.outcome), (options.overwrite, options.roll_back)
        Restore(repository, VOLUME, options.path, *how, gate, mark, bool(options.recovery)).run(items)
        operation.require_no_new_writers(targets)
        if max(backups.values(), key=lambda one: one.at).storage != self._cluster.identity():
            say(
                f"These backups are another storage cluster's. To add this one's to them, run {run.TAKE_OVER}"
            )

    def _require_recovery(self, since: datetime | None) -> None:
        """A late Job would roll back PVCs that are in use again."""
        if since and not (
            (now := self._cluster.recovery()) and now.since == since and now.phase is Phase.FILES
        ):
            raise Unusable("the recovery has ended meanwhile, so nothing more is restored")

    def _repository(self, ended: Sequence[str] = ()) -> Repository:
        settings = self._turn.read()[1].settings
        variables = {**os.environ, **credentials(Path(SECRET_FOLDER), settings.secret)}
        return Repository(Restic(settings, variables), say, ended)

    @contextmanager
    def _attempt(self, verb: Verb) -> Iterator[Attempt]:
        """Takes the turn, and reports the outcome however the block ends."""
        attempt = Attempt(self._turn.take(verb, say))
        before = getattr(attempt.report, verb).failure
        undecided = outcome = Outcome(failure=before, failed_earlier=bool(before))
        try:
            yield attempt
            outcome = undecided if attempt.is_partial else Outcome()
        except job.Stopped:
            outcome = replace(undecided, was_stopped=True)
            raise
        except BaseException as error:
            outcome = Outcome(failure=printable(str(error) or repr(error)))
            raise
        finally:
            about = self._turn.end(
                verb, replace(outcome, good=attempt.good), attempt.claims, attempt.changing
            )
            if outcome.failure and outcome.failure != before:
                outbox, message = (
                    EventRecorder(self._api, BACKUP),
                    f"the {verb} has failed: {outcome.failure}",
                )
                Events(outbox, self._namespace).post(about, f"{verb}_failed", message, warning=True)
                outbox.flush(POST_SECONDS)


def _page(found: Sequence[catalog.Listed], after: str, *, of_one: bool) -> catalog.Listing:
    """Returns as many backups as fit into a result. A key marks the place, because the list may change."""

    def key(entry: catalog.Listed) -> str:
        backup = entry.backup
        return f"{backup.at.astimezone(UTC):%FT%T.%f}-{backup.id}" if of_one else backup.claim.title

    page = catalog.Listing(tuple(entry for entry in sorted(found, key=key) if key(entry) > after))
    while len(page.backups) > 1 and len(result.pack(page)) > result.MOST_BYTES:
        half = page.backups[: len(page.backups) // 2]
        page = catalog.Listing(half, key(half[-1]))
    return page


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="gluster_sidecar.backup")
    parser.add_argument("verb", type=Verb, choices=list(Verb))
    parser.add_argument("items", nargs="*", metavar="BACKUP=NAMESPACE/NAME")
    parser.add_argument("--claim", default="")
    parser.add_argument(
        "--prefer-own", action="store_true", help="list another storage's backup only if this one has none"
    )
    parser.add_argument(
        "--choose", metavar="ID", help="list only the backup to restore; empty for the newest"
    )
    parser.add_argument("--after", default="", help="go on with a list that did not fit into one result")
    parser.add_argument("--path", default="", type=partial(unquote, errors="surrogateescape"))
    parser.add_argument("--until", type=datetime.fromisoformat)
    parser.add_argument(
        "--recovery", type=datetime.fromisoformat, help="when the recovery began that runs it"
    )
    parser.add_argument("--roll-back", action="append", default=[], metavar="NAMESPACE/NAME")
    parser.add_argument("--terms", default="{}", metavar="JSON")
    for flag in ("--reread", "--take-over", "--overwrite", "--resume"):
        parser.add_argument(flag, action="store_true")
    return parser


def main() -> int:
    options = _parser().parse_intermixed_args()
    if options.verb is Verb.RESTORE:
        terms = decode(Terms, json.loads(options.terms))
        return run_operation(terms, lambda operation: Job(operation.storage.api).restore(options, operation))
    return job.run(lambda: getattr(Job(Api.in_cluster(os.environ)), options.verb)(options), orders.Outcome())
