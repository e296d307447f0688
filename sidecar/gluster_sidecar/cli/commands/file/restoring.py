"""Runs the Job that copies a path from a snapshot, in the PVC's namespace. Functions raise Unavailable."""

from __future__ import annotations

import argparse
from dataclasses import dataclass, replace
from http import HTTPStatus
from typing import Final

from gluster_sidecar.cli.commands.imports.jobs import require_pull_secrets
from gluster_sidecar.cli.commands.imports.placement import node_name_for
from gluster_sidecar.cli.commands.job_templates import Template, job_name
from gluster_sidecar.cli.common import print_lines
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract import RESTORING_ANNOTATION, admission
from gluster_sidecar.contract.amounts import first_few
from gluster_sidecar.contract.file_versions import Answer, names_in
from gluster_sidecar.contract.jobs import POD_ANNOTATIONS, POD_LABELS
from gluster_sidecar.contract.pods import has_ended
from gluster_sidecar.operations.file_restore.order import CLAIM_FOLDER, COMMAND, SNAPSHOT_FOLDER, FileOrder
from gluster_sidecar.operations.jobs.runner import START_SECONDS, TidyJobRunner
from gluster_sidecar.operations.jobs.writers import MOST_NAMED, written_claims
from gluster_sidecar.operations.orders import Terms, argument

from .asking import offered_pod

CONTAINER: Final = "restore"
KEPT_SECONDS: Final = 600
"""If the command is cut off, the ended Job keeps the PVC and the snapshot from being deleted for so long."""
ROOTS_CAPABILITIES: Final = ("CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "MKNOD")
"""The level `baseline` allows them."""


@dataclass(frozen=True, slots=True)
class RestorePod:
    claim: str
    answer: Answer
    offered: Object
    node_name: str
    taints: tuple[str, ...]
    user: int = 0
    group: int = 0

    def template(self) -> Template:
        volumes: dict[str, Object] = {
            SNAPSHOT_FOLDER: {"ephemeral": {"volumeClaimTemplate": {"spec": self._view()}}},
            CLAIM_FOLDER: {"persistentVolumeClaim": {"claimName": self.claim}},
            "/tmp": {"emptyDir": {}},
        }
        container = {
            "name": CONTAINER,
            **self.offered["containers"][0],
            "securityContext": self._security(),
            "volumeMounts": [
                {"name": path[1:], "mountPath": path, "readOnly": path == SNAPSHOT_FOLDER} for path in volumes
            ],
            # A ResourceQuota may demand all four.
            "resources": {
                "requests": {"cpu": "100m", "memory": "256Mi"},
                "limits": {"cpu": "1", "memory": "1Gi"},
            },
        }
        tolerations = [{"key": key, "operator": "Exists"} for key in self.taints]
        spec = {
            **{key: self.offered[key] for key in ("imagePullSecrets", "nodeSelector", "affinity")},
            "nodeName": self.node_name,
            "tolerations": [{"operator": "Exists"}] if self.node_name else tolerations,
            "restartPolicy": "Never",
            "automountServiceAccountToken": False,
            "enableServiceLinks": False,
            "containers": [container],
            "volumes": [{"name": path[1:], **volume} for path, volume in volumes.items()],
        }
        return Template({"labels": POD_LABELS, "annotations": POD_ANNOTATIONS}, spec)

    def _view(self) -> Object:
        """Such a PVC shows the snapshot itself, and goes with the pod."""
        version = self.answer.versions[0]
        return {
            "accessModes": ["ReadOnlyMany"],
            "storageClassName": self.answer.storage_class,
            "resources": {"requests": {"storage": str(version.snapshot_size)}},
            "dataSource": {
                "apiGroup": "snapshot.storage.k8s.io",
                "kind": "VolumeSnapshot",
                "name": version.snapshot,
            },
        }

    def _security(self) -> Object:
        """Any user but root meets the level `restricted`. An fsGroup would change all files of the PVC."""
        return {
            "runAsUser": self.user,
            "runAsGroup": self.group,
            "runAsNonRoot": self.user != 0,
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"], "add": [] if self.user else [*ROOTS_CAPABILITIES]},
            "seccompProfile": {"type": "RuntimeDefault"},
        }


def restore(source: Source, claim: Object, answer: Answer, options: argparse.Namespace) -> None:
    name, version = claim["metadata"]["name"], answer.versions[0]
    if mark := claim["metadata"].get("annotations", {}).get(RESTORING_ANNOTATION):
        raise Unavailable(f"the storage's operator is changing PVC {name}, or has not finished ({mark})")
    if claim["spec"]["accessModes"] == ["ReadOnlyMany"]:
        raise Unavailable(f"PVC {name} is ReadOnlyMany: name a writable one, and the snapshot with --from")
    if options.into and not names_in(options.into):
        raise Unavailable(f"--into={options.into!r} must name a folder below the top of the PVC")
    title, paths = f"{source.namespace}/{name}", (names_in(options.path), names_in(options.into))
    order = FileOrder(title, version.snapshot, *paths, options.overwrite)
    writers = _writers(source, name)
    terms = Terms(options.dry_run, writers={title: writers} if writers else {}, in_use=options.in_use)
    offered = offered_pod(source, name)
    require_pull_secrets(source, offered, answer.storage_namespace)
    node_name = node_name_for(source, source.namespace, [claim])
    pod = _admitted(source, RestorePod(name, answer, offered, node_name, (*options.tolerate,)), options.user)
    print_lines(f"Restoring from snapshot {version.snapshot}, as user {pod.user}")
    job = pod.template().job(job_name("file"), (*COMMAND, argument(order), argument(terms)), KEPT_SECONDS)
    TidyJobRunner(source, print_lines, START_SECONDS).execute(job, print_lines)


def _writers(source: Source, claim: str) -> str:
    pods = source.get(f"/api/v1/namespaces/{source.namespace}/pods", {})["items"]
    names = [pod["metadata"]["name"] for pod in pods if not has_ended(pod) and claim in written_claims(pod)]
    return f"pod{'s' * (len(names) > 1)} {first_few(names, MOST_NAMED)}" if names else ""


def _admitted(source: Source, pod: RestorePod, user: tuple[int, int | None] | None) -> RestorePod:
    """Root keeps all owners. Where the namespace forbids root, the owner of the path does the work."""
    version = pod.answer.versions[0]
    if user is None and not _objection(source, pod):
        return pod
    owner, group = user or (version.owner, version.group)
    pod = replace(pod, user=owner, group=version.group if group is None else group)
    if not (objection := _objection(source, pod)):
        return pod
    if owner == 0 and admission.is_pod_security(objection):
        whose = "" if user else "the path belongs to root, and "
        raise Unavailable(
            f"{whose}the Pod Security level of namespace {source.namespace} forbids root: name the"
            " application's user with --user UID:GID, who will own what is restored"
        )
    raise Unavailable(f"namespace {source.namespace} does not admit the Job's pod: {objection}")


def _objection(source: Source, pod: RestorePod) -> str:
    """Kubernetes would accept the Job, and refuse only its pod."""
    template = pod.template()
    try:
        source.create(
            *admission.dry_run(source.namespace, {"metadata": template.metadata, "spec": template.spec})
        )
    except Unavailable as error:
        if error.status not in (
            HTTPStatus.BAD_REQUEST,
            HTTPStatus.FORBIDDEN,
            HTTPStatus.UNPROCESSABLE_ENTITY,
        ):
            raise
        return str(error)
    return ""
