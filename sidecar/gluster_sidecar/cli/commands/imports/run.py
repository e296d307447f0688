"""The Jobs that fill an existing PVC in one run of an import. Methods raise Unavailable."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from functools import partial

from gluster_sidecar.cli.commands.change.runner import ChangeRunner
from gluster_sidecar.cli.commands.job_templates import Template, job_name
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract import IMPORTED_ANNOTATION, IMPORTED_FILES_ANNOTATION
from gluster_sidecar.contract.changes import COMMAND
from gluster_sidecar.contract.claims import SetAside
from gluster_sidecar.operations import marks, orders
from gluster_sidecar.operations.imports import Target, Verb
from gluster_sidecar.operations.jobs.marker import Marker
from gluster_sidecar.operations.jobs.runner import START_SECONDS, JobFailed, TidyJobRunner
from gluster_sidecar.operations.orders import IMPORT_FOLDER, Terms, argument
from gluster_sidecar.storage_node.status.reader import Reader

from .jobs import ImportJobs

MOST_JOBS = 4
"""A source that is in use can keep a tight quota too small for both versions."""


class ImportRun:
    def __init__(
        self,
        change: ChangeRunner,
        there: Source,
        jobs: ImportJobs,
        maintenance: Template,
        is_final: bool,
    ) -> None:
        self._change, self._jobs, self._maintenance, self._is_final = change, jobs, maintenance, is_final
        (self._claim,), purpose = change.targets, f"import of {jobs.source}"
        self._marker = Marker(there, self._claim, purpose)
        if not is_final:
            self._marker.remaining = partial(marks.before, own=purpose)

    def run(self) -> None:
        change, baseline = self._change, self._copy()
        if change.consent.dry_run:
            return
        change.require_no_new_writers()
        if self._is_final:
            # From now on, another run would undo the application's work.
            self._marker.finish({IMPORTED_ANNOTATION: "", IMPORTED_FILES_ANNOTATION: ""})
            change.tell(f"{self._claim.title} equals the source")
        else:
            self._marker.finish({IMPORTED_FILES_ANNOTATION: baseline})
            change.tell("Repeat this as often as you like. Then stop the source's writers, and add --final.")

    def _copy(self) -> str:
        """Returns the next baseline."""
        change, runner = self._change, TidyJobRunner(self._marker.there, self._change.tell, START_SECONDS)
        for _ in range(MOST_JOBS):
            try:
                change.run(runner, self._job, self._marker)
            except JobFailed:
                if change.outcome.needs_collection:
                    with suppress(Unavailable):  # the repetition does it
                        self._collect(is_last=False)
                raise
            if (outcome := change.outcome).needs_collection:
                self._collect(is_last=not outcome.continues)
            if not outcome.continues:
                return outcome.baseline
        raise JobFailed(
            f"{self._claim.title} has no room for files that keep changing: enlarge it, and repeat this"
        )

    def _job(self, terms: Terms) -> Object:
        if self._is_final:
            self._change.refuse_writers()
        annotations, report = self._marker.annotations, None
        with suppress(Unavailable):
            report = Reader(self._change.storage).report()
        unfinished = SetAside(self._marker.purpose, self._claim.folder.strip("/"), self._marker.former)
        for entry in report.set_aside if report and self._marker.found else ():
            if entry.aside == unfinished and not terms.dry_run:
                self._change.asides[entry.id] = None
        target = Target(
            self._claim.title,
            self._jobs.source,
            is_imported=annotations.get(IMPORTED_ANNOTATION) == self._jobs.source,
            baseline=annotations.get(IMPORTED_FILES_ANNOTATION, ""),
            was_interrupted=self._marker.found == self._marker.purpose,
            quota=self._claim.capacity or 0 if self._claim.id else 0,
            trash=report.purgeable if report else 0,
            is_collected=True,
            keeps_journal=bool(self._change.asides),
        )
        return self._jobs.job(Verb.FINAL if self._is_final else Verb.COPY, argument(target), argument(terms))

    def _collect(self, *, is_last: bool) -> None:
        change, order = self._change, replace(self._marker.order(orders.Verb.COLLECT), is_last=is_last)
        try:
            change.execute(
                TidyJobRunner(change.storage, change.tell, START_SECONDS),
                partial(self._maintenance.job, job_name("collect"), (*COMMAND, argument(order), "{}")),
            )
        except Unavailable as error:
            raise JobFailed(
                f"the former files are still in the PVC's folder /{IMPORT_FOLDER}: {error}"
            ) from error
