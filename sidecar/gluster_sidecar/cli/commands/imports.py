"""`kubectl gluster import`: copies a claim, an NFS export or a GlusterFS volume into a claim."""

from __future__ import annotations

import argparse
import json
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, UsageError, confirm, print_lines
from gluster_sidecar.codec import decode
from gluster_sidecar.contract import CLIENT, IMPORTED_ANNOTATION, mount_options
from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.contract.imports import FORMS, Kind, Measured, Share, Verb, parse_share
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.kube import Object
from gluster_sidecar.kube.access import Source, Unavailable
from gluster_sidecar.kube.parse.claims import Claim, claims
from gluster_sidecar.report import printable

from .backup import JOB_CODES
from .backup_claims import Targets
from .import_jobs import LABEL, ImportJobs, label_of
from .import_placement import machine_for, tolerations
from .job_runner import JobFailed, JobRunner, exit_code
from .lookup import VOLUMES, claims_path, find, new_title, wrong_namespace_error

START_SECONDS: Final = 150.0
"""The kubelet tries a mount for two minutes."""


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "import",
        parents=[common.connection_flags()],
        help="copy existing files into a claim",
        epilog=JOB_CODES,
    )
    parser.add_argument("source", metavar="SOURCE", help=FORMS)
    parser.add_argument(
        "claim", metavar="NAMESPACE/CLAIM", help="the claim to fill; it is created if need be"
    )
    parser.add_argument(
        "--final", action="store_true", help="also compare checksums, and delete what the source lacks"
    )
    parser.add_argument(
        "--size",
        default="",
        help="of a new claim, such as 50Gi (default: a quarter more than needed, in whole GiB)",
    )
    common.add_tolerate_flag(parser, "let the Jobs run on machines with a taint of this key")
    common.add_yes_flag(parser)


def execute(options: argparse.Namespace) -> int:
    share, reader = parse_share(options.source), common.connect(options)
    if options.size and not (quantity(options.size) or 0) > 0:
        raise UsageError(f"--size={options.size!r} must be a quantity, such as 50Gi")
    namespace, name = _title(options.claim, share).split("/")
    client = find(reader.source, f"/apis/apps/v1/namespaces/{reader.source.namespace}/daemonsets", CLIENT)
    if client is None:
        raise wrong_namespace_error(reader)
    if find(reader.source, "/api/v1/namespaces", namespace) is None:
        raise Unavailable(f"there is no namespace {namespace}: create it, or correct {options.claim!r}")
    there = common.connect(argparse.Namespace(**{**vars(options), "namespace": namespace})).source
    source, mounted = options.source.strip(), [find(there, claims_path(namespace), name)]
    if share.kind is Kind.CLAIM:
        source_name = share.name.rpartition("/")[2]
        if (source_claim := find(there, claims_path(namespace), source_name)) is None:
            raise Unavailable(f"namespace {namespace} has no claim {source_name!r}; SOURCE is {FORMS}")
        source, mounted = f"pvc/{source_name}", [source_claim, *mounted]
    machine = machine_for(reader.source, namespace, [claim for claim in mounted if claim])
    tolerated = tolerations(reader.source, options.tolerate)
    jobs = ImportJobs(source, name, client["spec"]["template"]["spec"], machine, tolerated)
    return exit_code(Import(reader.source, there, jobs, options).run)


def _title(text: str, share: Share) -> str:
    """A source claim with a namespace lends it to the target."""
    home, _, source = share.name.rpartition("/") if share.kind is Kind.CLAIM else ("", "", "")
    try:
        title = new_title(text.strip().removeprefix("pvc/"), f"{home}/")
    except Unavailable:
        raise UsageError(f"CLAIM {text!r} must be NAMESPACE/NAME, in lower case") from None
    namespace, name = title.split("/")
    if home not in ("", namespace) or source == name:
        raise UsageError(f"CLAIM {text!r} must be another claim in the namespace of {share.name!r}")
    return title


@dataclass(frozen=True, slots=True)
class Import:
    """Methods raise Unavailable."""

    storage: Source
    there: Source
    """In the claim's namespace."""
    jobs: ImportJobs
    options: argparse.Namespace

    @property
    def title(self) -> str:
        return f"{self.there.namespace}/{self.jobs.claim}"

    def run(self) -> None:
        self._refuse_second_job()
        if existing := find(self.there, claims_path(self.there.namespace), self.jobs.claim):
            self._volume()
            self._confirm(existing)
        needs = decode(Measured, json.loads(self._execute(Verb.MEASURE)))
        print_lines(
            f"The source has {count(needs.names, 'file or folder', 'files and folders')}, and needs"
            f" {size(needs.usage)}"
        )
        if not existing:
            self._create(needs)
        self._prepare(needs)
        self._execute(Verb.FINAL if self.options.final else Verb.COPY)
        if self.options.final:
            # From now on, another run would undo the application's work.
            change = {"metadata": {"annotations": {IMPORTED_ANNOTATION: None}}}
            self.there.merge(self.jobs.claim, change, "persistentvolumeclaims")
            print_lines(f"{self.title} equals the source")
        else:
            print_lines("Repeat this as often as you like. Then stop the source's writers, and add --final.")

    def _execute(self, verb: Verb) -> str:
        """Returns the Job's line of JSON."""
        job, answers = self.jobs.job(verb), list[str]()
        runner = JobRunner(self.there, print_lines, START_SECONDS)
        try:
            runner.execute(
                job, lambda line: answers.append(line) if line.startswith("{") else print_lines(line)
            )
        except (JobFailed, KeyboardInterrupt):
            self._remove(job)
            raise
        self._remove(job)
        return "".join(answers)

    def _remove(self, job: Object) -> None:
        """A pod that has ended still keeps its claims from being deleted."""
        with suppress(Unavailable):
            self.there.merge(job["metadata"]["name"], {"spec": {"ttlSecondsAfterFinished": 0}}, "jobs")

    def _refuse_second_job(self) -> None:
        namespace, query = self.there.namespace, {"labelSelector": f"{LABEL}={label_of(self.jobs.claim)}"}
        for job in self.there.get(f"/apis/batch/v1/namespaces/{namespace}/jobs", query)["items"]:
            if job["status"].get("active") and job["spec"].get("ttlSecondsAfterFinished"):
                log = f"kubectl logs -n {namespace} --follow job/{job['metadata']['name']}"
                raise Unavailable(f"an import into {self.title} is running: {log}")

    def _confirm(self, claim: Object) -> None:
        former = (claim["metadata"].get("annotations") or {}).get(IMPORTED_ANNOTATION)
        if former == self.jobs.source or self.options.yes:
            return
        effect = (
            "replaces its files, and deletes those that the source lacks"
            if self.options.final
            else "replaces its files of the same names"
        )
        print_lines(f"Claim {self.title} exists. The import {effect}.")
        if not confirm(printable(f"Import {self.jobs.source}?")):
            raise JobFailed("the import has not begun")

    def _create(self, needs: Measured) -> None:
        targets, amount = Targets(self.storage, print_lines), self.options.size or _room_for(needs)
        if not (classes := targets.classes()):
            raise Unavailable(f"the storage has no StorageClass for {self.title}: switch `provisioning` on")
        if (quantity(amount) or 0) < needs.usage:
            raise UsageError(f"--size={amount!r} is less than the source needs: take {_room_for(needs)}")
        metadata = {"name": self.jobs.claim, "annotations": {IMPORTED_ANNOTATION: self.jobs.source}}
        spec = {
            "accessModes": ["ReadWriteMany"],
            "storageClassName": classes[0],
            "resources": {"requests": {"storage": amount}},
        }
        body = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
        self.there.create(claims_path(self.there.namespace), body)
        print_lines(f"Created claim {self.title} ({amount}, class {classes[0]})")
        targets.await_bound(self.title)

    def _volume(self) -> tuple[Object, Claim]:
        for volume in self.storage.get(VOLUMES, {})["items"]:
            for claim in claims([volume], self.storage.namespace):
                if claim.title == self.title and volume["status"].get("phase") == "Bound":
                    return volume, claim
        raise Unavailable(
            f"claim {self.title} is not bound to this storage: wait for that, or name a new claim"
        )

    def _prepare(self, needs: Measured) -> None:
        volume, claim = self._volume()
        if claim.id and (room := claim.capacity or 0) < needs.usage:
            raise Unavailable(f"claim {self.title} has only {size(room)}: enlarge it to {_room_for(needs)}")
        flags = volume["spec"].get("mountOptions") or ()
        if needs.has_acls and "acl" not in mount_options.split(flags):
            change = {"spec": {"mountOptions": [*flags, "acl"]}}
            self.storage.merge(volume["metadata"]["name"], change, "persistentvolumes")
            print_lines(f"The source has ACLs, so new pods mount {self.title} with the option acl")


def _room_for(needs: Measured) -> str:
    return f"{(needs.usage * 5 // 4 >> 30) + 1}Gi"
