"""Builds the Jobs that measure and copy an import's source.

They run in the PVC's namespace, because a pod mounts PVCs only there.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from dataclasses import dataclass
from http import HTTPStatus
from typing import Final

from gluster_sidecar.cli.commands.job_templates import Template, job_name
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract import DOMAIN
from gluster_sidecar.contract.jobs import POD_ANNOTATIONS, POD_LABELS
from gluster_sidecar.operations.imports import (
    COMMAND,
    CONTAINER,
    ORDERS,
    SOURCE_FOLDER,
    TARGET_FOLDER,
    Kind,
    Verb,
    parse_share,
)

LABEL: Final = f"{DOMAIN}/import"


def label_of(claim: str) -> str:
    """Returns the value of `LABEL` for a PVC. It is a hash, because the name may be too long for a label."""
    return hashlib.sha256(claim.encode()).hexdigest()[:16]


def require_pull_secrets(there: Source, client: Object, storage_namespace: str) -> None:
    """Raises Unavailable if the namespace of `there` lacks a pull secret that the pod spec `client` names.

    From Kubernetes 1.35 on, a pod needs them even if its node has the image.
    """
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
    """As the user wrote it, such as `pvc/old`."""
    claim: str
    """The name of the PVC to fill."""
    client: Object
    """The spec of the storage's client pods, which has the image and the Kubernetes nodes that can mount."""
    node_name: str = ""
    """The only Kubernetes node that can mount the PVCs now; empty if any can."""
    tolerations: tuple[Object, ...] = ()

    def measurement(self) -> Object:
        """Returns the Job that finds the size of the source."""
        return self._template(Verb.MEASURE).job(
            job_name("import-measure"), (*COMMAND, Verb.MEASURE, self.source)
        )

    def copy(self, name: str, verb: Verb, locking: Callable[[Template], Template]) -> Object:
        """Returns a Job that copies. `locking` marks it as a holder of the lock on the PVC."""
        return locking(self._template(verb)).job(name, (*COMMAND, verb, self.source))

    def _template(self, verb: Verb) -> Template:
        labels = {LABEL: label_of(self.claim), **POD_LABELS}
        return Template({"labels": labels, "annotations": POD_ANNOTATIONS}, self._pod(verb))

    def _pod(self, verb: Verb) -> Object:
        share, volumes = parse_share(self.source), dict[str, Object]()
        if share.kind is Kind.CLAIM:
            volumes[SOURCE_FOLDER] = {"persistentVolumeClaim": {"claimName": share.name}}
        elif share.kind is Kind.NFS:
            volumes[SOURCE_FOLDER] = {"nfs": {"server": share.host, "path": share.name, "readOnly": True}}
        if verb is not Verb.MEASURE:
            volumes[TARGET_FOLDER] = {"persistentVolumeClaim": {"claimName": self.claim}}
        container = {
            "name": CONTAINER,
            **{key: self.client["containers"][0][key] for key in ("image", "imagePullPolicy")},
            # The operation's Job writes its orders into these annotations before it starts this one.
            "env": [
                {"name": name, "valueFrom": {"fieldRef": {"fieldPath": f"metadata.annotations['{key}']"}}}
                for name, key in ORDERS.items()
            ],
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
