"""`kubectl gluster claims revert` and `undo`, and `discard` for set-aside files. Raises Unavailable."""

from __future__ import annotations

import argparse
import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from gluster_sidecar.cli import common
from gluster_sidecar.cli.commands.change.runner import ChangeRunner, Consent
from gluster_sidecar.cli.commands.change.sharers import refuse_borrower
from gluster_sidecar.cli.commands.maintenance_jobs import START_SECONDS, MaintenanceJobs
from gluster_sidecar.cli.common import print_lines
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.contract import driver_name
from gluster_sidecar.contract.amounts import first_few, size
from gluster_sidecar.contract.claims import SNAPSHOTS_API, Entry, SetAside, directory
from gluster_sidecar.operations import marks
from gluster_sidecar.operations.backup.catalog import title_of
from gluster_sidecar.operations.jobs.marker import Marker
from gluster_sidecar.operations.jobs.runner import JobFailed, TidyJobRunner
from gluster_sidecar.operations.jobs.writers import bound_claims
from gluster_sidecar.operations.lookup import find
from gluster_sidecar.operations.orders import Order, Terms, Verb
from gluster_sidecar.storage_node.report import printable
from gluster_sidecar.storage_node.status.reader import Reader


@dataclass(frozen=True, slots=True)
class ClaimChanges:
    reader: Reader
    options: argparse.Namespace

    def revert(self) -> None:
        jobs, known = MaintenanceJobs(self.reader.source), bound_claims(self.reader.source)
        by_title = {claim.title: claim for claim in known}
        claim = by_title[title_of(self.options.what, by_title, "the storage has no PVC")]
        refuse_borrower(claim, known)
        if claim.folder != directory(claim.id):
            raise Unavailable(f"{claim.title} is a static PVC or a read-only view, so it cannot be reverted")
        name, handle = self._snapshot(claim)
        marker = Marker(common.connect_to(self.options, claim.namespace), claim, f"revert to {name}")
        self._change(jobs, Verb.REVERT, handle, marker, f"{claim.title} equals the snapshot {name}")

    def undo(self) -> None:
        jobs, purpose = MaintenanceJobs(self.reader.source), f"undo of {self._identity}"
        entry, about = self._entry(purpose)
        if about.is_damaged:  # it may not even know its PVC
            raise Unavailable(
                f"{entry.id} has lost files with a replica set: `kubectl gluster claims restore {entry.id}"
                " --as NAME` shows the others"
            )
        sharing = [
            claim for claim in bound_claims(self.reader.source) if claim.folder.strip("/") == about.folder
        ]
        claim = max(sharing, key=lambda claim: (not claim.owner_id, claim.title == entry.title), default=None)
        if claim is None:
            raise Unavailable(
                f"the PVC of {entry.id} is gone: take it out of the trash first, or read the files with"
                f" `kubectl gluster claims restore {entry.id} --as NAME`"
            )
        refuse_borrower(claim, sharing)
        remaining = partial(marks.after_undo, own=purpose, purpose=about.purpose, former=about.former_mark)
        if about.purpose == purpose:  # its Job has finished, and only the mark may be left
            remaining = partial(marks.before, own=purpose)
        marker = Marker(
            common.connect_to(self.options, claim.namespace), claim, purpose, remaining, takes_over=True
        )
        self._change(
            jobs, Verb.UNDO, self._identity, marker, f"{claim.title} has the files of {self._identity} again"
        )

    def discard(self) -> None:
        jobs, (entry, about) = MaintenanceJobs(self.reader.source), self._entry()
        amount = "" if entry.used is None else f" ({size(entry.used)})"
        what = f"the files{amount} that the {about.purpose} took out of {entry.title or 'a PVC'}"
        if not (self.options.yes or common.confirm(printable(f"Discard {what}? They may be the last copy."))):
            raise JobFailed(f"{entry.id} is not discarded")
        change = ChangeRunner(self.reader.source, [Claim("", "", about.folder)], print_lines)
        change.run(self._runner, lambda _: jobs.job(Order(Verb.DISCARD, entry.id)))
        print_lines(f"Discarded {entry.id}")

    def listed(self) -> Sequence[Entry]:
        """Asks the volume. The controller's report lags, and a storage without provisioning has none."""
        change = ChangeRunner(self.reader.source, (), print_lines)
        change.execute(self._runner, partial(MaintenanceJobs(self.reader.source).job, Order(Verb.LIST)))
        return change.outcome.listed

    @property
    def _identity(self) -> str:
        return str(self.options.what).strip().lower()

    @property
    def _runner(self) -> TidyJobRunner:
        return TidyJobRunner(self.reader.source, print_lines, START_SECONDS)

    def _entry(self, purpose: str = "") -> tuple[Entry, SetAside]:
        """Returns the one that the command names, or else one with that purpose."""
        entries: Sequence[Entry] = report.set_aside if (report := self.reader.report()) else ()
        if not any(entry.id == self._identity for entry in entries):
            entries = self.listed()
        for entry in sorted(entries, key=lambda entry: entry.id != self._identity):
            if entry.aside and (entry.id == self._identity or (purpose and entry.aside.purpose == purpose)):
                return entry, entry.aside
        raise Unavailable(f"{self.options.what!r} must be an ID from `kubectl gluster claims set-aside`")

    def _change(self, jobs: MaintenanceJobs, verb: Verb, identity: str, marker: Marker, result: str) -> None:
        claim = marker.claim
        change = ChangeRunner(self.reader.source, [claim], print_lines, Consent.of(self.options))

        def job(terms: Terms) -> Object:
            change.refuse_writers()
            return jobs.job(marker.order(verb, identity), terms)

        with change.summing_up():
            change.run(self._runner, job, marker)
            if not change.consent.dry_run:
                change.require_no_new_writers()
                marker.finish()
                left = marker.remaining(marker.found)
                print_lines(
                    f"{result}, but is not backed up, because it is marked ({left})" if left else result
                )

    def _snapshot(self, claim: Claim) -> tuple[str, str]:
        """Returns its name and its handle."""
        storage, given = self.reader.source, self.options.snapshot
        name = re.sub(rf"^((vs|volumesnapshots?[a-z0-9.]*|{claim.namespace})/)+", "", given.strip().lower())
        items = storage.get(f"{SNAPSHOTS_API}/namespaces/{claim.namespace}/volumesnapshots", {})["items"]
        of_claim = {
            item["metadata"]["name"]: item.get("status") or {}
            for item in items
            if item["spec"]["source"].get("persistentVolumeClaimName", claim.name) == claim.name
        }
        if name not in of_claim:
            has = first_few(sorted(of_claim), 10) or "none"
            raise Unavailable(
                f"SNAPSHOT {given!r} must be a VolumeSnapshot of {claim.title}, which has {has}"
            )
        bound = of_claim[name].get("boundVolumeSnapshotContentName", "")
        content = find(storage, f"{SNAPSHOTS_API}/volumesnapshotcontents", bound)
        if not (content and of_claim[name].get("readyToUse")):
            raise Unavailable(f"snapshot {name} is not ready: `kubectl gluster claims` shows its progress")
        if content["spec"]["driver"] != driver_name(storage.namespace):
            raise Unavailable(
                f"snapshot {name} belongs to another storage: make a PVC of it, and import that"
            )
        return name, content["status"]["snapshotHandle"]
