"""The Jobs of an import. They run in the PVC's namespace, because a pod mounts PVCs only there."""

from __future__ import annotations

import hashlib
import secrets
from dataclasses import dataclass
from http import HTTPStatus
from typing import Final

from gluster_sidecar.cli.commands.job_templates import KEPT_SECONDS
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract import DOMAIN
from gluster_sidecar.contract.jobs import POD_ANNOTATIONS, POD_LABELS
from gluster_sidecar.operations.imports import COMMAND, SOURCE_FOLDER, TARGET_FOLDER, Kind, Verb, parse_share

LABEL: Final = f"{DOMAIN}/import"


def label_of(claim: str) -> str:
    """A PVC's name may be too long for a label."""
    return hashlib.sha256(claim.encode()).hexdigest()[:16]


def require_pull_secrets(there: Source, client: Object, storage_namespace: str) -> None:
    """From Kubernetes 1.35 on, a pod needs them even if its node has the image. Raises Unavailable."""
    for name in (secret["name"] for secret in client.get("imagePullSecrets") or ()):
        try:
            there.get(f"/api/v1/namespaces/{there.namespace}/secrets/{name}", {})
        except Unavailable as error:
            if error.status == HTTPStatus.NOT_FOUND:
                login = "'{{index .data \".dockerconfigjson\" | base64decode}}'"
                raise Unavailable(
                    f"namespace {there.namespace} lacks the Secret {name}, with which the Jobs pull the"
                    f" image: kubectl get secret {name} -n {storage_namespace} --template={login} |"
                    f" kubectl create secret docker-registry {name} -n {there.namespace}"
                    " --from-file=.dockerconfigjson=/dev/stdin"
                ) from error
            if error.status != HTTPStatus.FORBIDDEN:  # the kubelet may still read it
                raise


@dataclass(frozen=True, slots=True)
class ImportJobs:
    source: str
    claim: str
    client: Object
    """The spec of the storage's client pods, which has the image and the Kubernetes nodes that can mount."""
    node_name: str = ""
    """The only one that can mount the PVCs now."""
    tolerations: tuple[Object, ...] = ()

    def job(self, verb: Verb, *arguments: str) -> Object:
        labels = {LABEL: label_of(self.claim)}
        metadata = {"labels": {**labels, **POD_LABELS}, "annotations": POD_ANNOTATIONS}
        template = {"metadata": metadata, "spec": self._pod(verb, arguments)}
        return {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": f"gluster-import-{verb}-{secrets.token_hex(3)}", "labels": labels},
            "spec": {"backoffLimit": 0, "ttlSecondsAfterFinished": KEPT_SECONDS, "template": template},
        }

    def _pod(self, verb: Verb, arguments: tuple[str, ...]) -> Object:
        share, volumes = parse_share(self.source), dict[str, Object]()
        if share.kind is Kind.CLAIM:
            volumes[SOURCE_FOLDER] = {"persistentVolumeClaim": {"claimName": share.name}}
        elif share.kind is Kind.NFS:
            volumes[SOURCE_FOLDER] = {"nfs": {"server": share.host, "path": share.name, "readOnly": True}}
        if verb is not Verb.MEASURE:
            volumes[TARGET_FOLDER] = {"persistentVolumeClaim": {"claimName": self.claim}}
        container = {
            "name": "import",
            **{key: self.client["containers"][0][key] for key in ("image", "imagePullPolicy")},
            # Kubernetes would expand $(NAME).
            "args": [word.replace("$", "$$") for word in (*COMMAND, verb, self.source, *arguments)],
            "securityContext": {"runAsUser": 0, "privileged": share.kind is Kind.GLUSTERFS},  # for FUSE
            "volumeMounts": [
                {"name": path[1:], "mountPath": path, "readOnly": path == SOURCE_FOLDER} for path in volumes
            ],
            "resources": {"requests": {"cpu": "100m", "memory": "256Mi"}},
        }
        return {
            **{key: self.client.get(key) for key in ("imagePullSecrets", "nodeSelector", "affinity")},
            "nodeName": self.node_name,
            "tolerations": [{"operator": "Exists"}] if self.node_name else [*self.tolerations],
            "restartPolicy": "Never",
            "automountServiceAccountToken": False,
            "containers": [container],
            "volumes": [{"name": path[1:], **volume} for path, volume in volumes.items()],
        }
