"""The operator's side of every change of a PVC's files (docs/changes.md). Methods raise Unavailable."""

from __future__ import annotations

import argparse
import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

from gluster_sidecar.cli import common
from gluster_sidecar.codec import decode
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.contract import RESTORING_ANNOTATION
from gluster_sidecar.contract.changes import overlap
from gluster_sidecar.operations.jobs.marker import Marker
from gluster_sidecar.operations.jobs.runner import JobFailed, JobNotStarted, JobRunner
from gluster_sidecar.operations.jobs.writers import bound_claims, writers
from gluster_sidecar.operations.orders import Outcome, Terms, in_use

from .lock import ChangeLock


@dataclass(slots=True)
class Consent:
    dry_run: bool = False
    in_use: bool = False
    yes: bool = False

    @classmethod
    def of(cls, options: argparse.Namespace) -> Consent:
        return cls(*(getattr(options, name, False) for name in ("dry_run", "in_use", "yes")))


@dataclass(slots=True)
class ChangeRunner:
    storage: Source
    targets: Sequence[Claim]
    tell: Callable[[str], None]
    consent: Consent = field(default_factory=Consent)
    outcome: Outcome = field(default_factory=Outcome)
    """Of the last Job. One that was killed counts as begun."""
    asides: dict[str, None] = field(default_factory=dict)
    displacing: set[str] = field(default_factory=set)

    def refuse_writers(self) -> None:
        """For a change that is no use beside them, whatever its plan is."""
        if not (self.consent.in_use or self.consent.dry_run):
            for title, pods in writers(self.storage, self.targets).items():
                raise Unavailable(f"nothing was changed: {in_use(title, pods)}")

    def run(self, runner: JobRunner, job: Callable[[Terms], Object], marker: Marker | None = None) -> None:
        """The Job plans, and goes on unless the operator must be asked. After a yes, another plans anew."""
        while question := self._attempt(runner, job, marker):
            self.tell(f"Careful: {question}. What is overwritten or deleted will be set aside.")
            if self.consent.dry_run:
                return
            if not common.confirm("Go on?"):
                raise JobFailed("the change has not begun")
            self.consent.yes = True

    def execute(self, runner: JobRunner, job: Callable[[], Object], marker: Marker | None = None) -> None:
        """Runs one Job under the lock, but a dry run without it."""
        lock = None if self.consent.dry_run or not self.targets else self._lock()
        self.outcome = Outcome()
        if lock:
            lock.await_free()
        if marker:
            marker.read()
        name = (body := job())["metadata"]["name"]

        def prepare() -> None:
            if marker:
                marker.begin(name)
            self.outcome = Outcome(has_begun=True)

        try:
            runner.execute(
                body, self._take, (lambda: lock.start(runner.source, body, prepare)) if lock else None
            )
        except JobNotStarted:
            self.outcome = Outcome()
            raise
        except KeyboardInterrupt:
            if marker and self.outcome.has_begun:
                self.tell(
                    f"{marker.claim.title} may be half changed. It is not backed up until you finish the"
                    " command,"
                    f" or remove its annotation {RESTORING_ANNOTATION}."
                )
            raise
        finally:
            if lock and marker and not self.outcome.has_begun:
                marker.cancel()

    def require_no_new_writers(self) -> None:
        """Kubernetes cannot keep pods from starting meanwhile."""
        targets = [claim for claim in self.targets if claim.title in self.displacing]
        for title, pods in (
            writers(self.storage, targets).items() if targets and not self.consent.in_use else ()
        ):
            raise JobFailed(
                f"{pods} started while {title} was changed, and may have seen files of two times: stop the"
                " application, and repeat the command"
            )

    @contextmanager
    def summing_up(self) -> Iterator[None]:
        """However the block ends, the last line says how to get back what was set aside."""
        try:
            yield
        except KeyboardInterrupt:
            if self.asides:
                self.tell(self._way_back())
            raise
        except Unavailable as error:
            if self.asides:
                raise type(error)(f"{error}. {self._way_back()}") from error
            raise
        if self.consent.dry_run:
            self.tell("This was a dry run, so nothing was changed")
        elif self.asides:
            self.tell(self._way_back())

    def _way_back(self) -> str:
        commands = (
            f"kubectl gluster claims undo {identity} -n {self.storage.namespace}" for identity in self.asides
        )
        return (
            f"The former files are set aside until you discard them. To get them back: {'; '.join(commands)}"
        )

    def _attempt(self, runner: JobRunner, job: Callable[[Terms], Object], marker: Marker | None) -> str:
        """Returns the reason to ask, if there is one."""

        def with_terms() -> Object:
            consent = self.consent
            return job(
                Terms(consent.dry_run, not consent.yes, writers(self.storage, self.targets), consent.in_use)
            )

        try:
            self.execute(runner, with_terms, marker)
        except JobFailed as error:
            if self.outcome.asks:
                return str(error)
            if self.outcome.is_refused:
                raise Unavailable(
                    str(error) if self.displacing else f"nothing was changed: {error}"
                ) from error
            raise
        return ""

    def _take(self, line: str) -> None:
        with suppress(ValueError):
            self.outcome = decode(Outcome, json.loads(line))
            self.asides |= dict.fromkeys(self.outcome.asides)
            self.displacing.update(self.outcome.displacing)
            return
        self.tell(line)

    def _lock(self) -> ChangeLock:
        folders = [claim.folder for claim in self.targets]
        sharing = (
            claim
            for claim in bound_claims(self.storage)
            if any(overlap(claim.folder, ours) for ours in folders)
        )
        return ChangeLock(self.storage, folders, {claim.namespace for claim in sharing}, self.tell)
