"""Runs a Job from the template of the backups' CronJob, which has the volume and the credentials."""

from __future__ import annotations

import json
import secrets
import sys
from collections.abc import Callable, Sequence

from gluster_sidecar.cli.commands.change.runner import ChangeRunner
from gluster_sidecar.cli.commands.maintenance_jobs import argument
from gluster_sidecar.codec import decode
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import BACKUP
from gluster_sidecar.contract.backup import COMMAND, MOUNT_POINT, Verb
from gluster_sidecar.operations.backup.catalog import Listed
from gluster_sidecar.operations.jobs.runner import KEPT_SECONDS, JobRunner
from gluster_sidecar.operations.lookup import find
from gluster_sidecar.operations.orders import Terms
from gluster_sidecar.storage_node.report import printable


class Jobs(JobRunner):
    OUT_OF_MEMORY = "it ran out of memory, so raise backup.memory"

    def run(self, verb: Verb, words: Sequence[str], take: Callable[[str], None]) -> None:
        self.execute(job(self._template(), f"{BACKUP}-{verb}-{secrets.token_hex(3)}", verb, words), take)

    def restore(self, change: ChangeRunner, words: Sequence[str], *, only_adds: bool = False) -> None:
        """A restore that only adds needs no consent, so it has no terms."""
        template = self._template()

        def body(terms: Terms | None = None) -> Object:
            flags = [f"--terms={argument(terms)}"] if terms else []
            return job(
                template, f"{BACKUP}-{Verb.RESTORE}-{secrets.token_hex(3)}", Verb.RESTORE, [*flags, *words]
            )

        if only_adds and not change.consent.dry_run:
            change.execute(self, body)
        else:
            change.run(self, body)

    def listed(self, *words: str) -> Sequence[Listed]:
        backups: list[Listed] = []

        def take(line: str) -> None:
            if line.startswith("{"):
                backups.append(decode(Listed, json.loads(line)))
            else:
                print(printable(line), file=sys.stderr)

        self.run(Verb.LIST, words, take)
        return backups

    def _template(self) -> Object:
        if (found := find(self.source, self._path("cronjobs"), BACKUP)) is None:
            raise Unavailable(
                f"no storage cluster in namespace {self.source.namespace} has backups: give its stack the"
                " setting `backup` (docs/backup.md), or use -n if the storage is in another namespace"
            )
        return found


def job(cron_job: Object, name: str, verb: Verb, words: Sequence[str]) -> Object:
    """The CronJob owns it, so that a destroy takes it along."""
    template, owner = cron_job["spec"]["jobTemplate"], cron_job["metadata"]
    pod = template["spec"]["template"]["spec"]
    # Kubernetes would expand $(NAME).
    container = {**pod["containers"][0], "args": [*COMMAND, verb, *(w.replace("$", "$$") for w in words)]}
    if verb is Verb.LIST:  # works while the volume is down
        container["volumeMounts"] = [
            one for one in container["volumeMounts"] if one["mountPath"] != MOUNT_POINT
        ]
        pod = {**pod, "volumes": [one for one in pod["volumes"] if "persistentVolumeClaim" not in one]}
    reference = {"apiVersion": "batch/v1", "kind": "CronJob", "name": owner["name"], "uid": owner["uid"]}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name, "labels": template["metadata"]["labels"], "ownerReferences": [reference]},
        "spec": {
            "backoffLimit": 0,
            "ttlSecondsAfterFinished": 600 if verb is Verb.LIST else KEPT_SECONDS,
            "template": {**template["spec"]["template"], "spec": {**pod, "containers": [container]}},
        },
    }
