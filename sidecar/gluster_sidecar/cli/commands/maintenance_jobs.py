"""The Jobs that work on the whole volume, from the stack's PodTemplate."""

from __future__ import annotations

import json
import secrets
from typing import Final

from gluster_sidecar.codec import encode
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract.changes import COMMAND, MAINTENANCE
from gluster_sidecar.operations.jobs.runner import KEPT_SECONDS
from gluster_sidecar.operations.lookup import find
from gluster_sidecar.operations.orders import Order, Terms

START_SECONDS: Final = 150.0
"""The kubelet tries a mount for two minutes."""


def argument(value: object) -> str:
    """Kubernetes would expand $(NAME)."""
    return json.dumps(encode(value)).replace("$", "\\u0024")


class MaintenanceJobs:
    def __init__(self, storage: Source) -> None:
        """Raises Unavailable."""
        path = f"/api/v1/namespaces/{storage.namespace}/podtemplates"
        if (template := find(storage, path, MAINTENANCE)) is None:
            raise Unavailable(
                f"namespace {storage.namespace} has no storage cluster: name its namespace with -n"
            )
        self._owner, self._template = template["metadata"], template["template"]

    def job(self, order: Order, terms: Terms | None = None) -> Object:
        """The template owns it, so that a destroy takes it along."""
        pod, name = self._template["spec"], f"gluster-{order.verb}-{secrets.token_hex(3)}"
        container = {**pod["containers"][0], "args": [*COMMAND, argument(order), argument(terms or Terms())]}
        owner = {"apiVersion": "v1", "kind": "PodTemplate", "name": MAINTENANCE, "uid": self._owner["uid"]}
        return {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {
                "name": name,
                "labels": self._template["metadata"]["labels"],
                "ownerReferences": [owner],
            },
            "spec": {
                "backoffLimit": 0,
                "ttlSecondsAfterFinished": KEPT_SECONDS,
                "template": {**self._template, "spec": {**pod, "containers": [container]}},
            },
        }
