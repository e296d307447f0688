"""Names in a preview the ReadWriteOnce PVCs that several nodes use, because their next pods may wait."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

import pulumi
from gluster_sidecar.contract import MULTI_ATTACH_ANNOTATION
from gluster_sidecar.contract.attachments import CLAIM_ANNOTATION, LEASE_LABEL
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

from gluster_stack.connection import Object
from gluster_stack.connection.kubectl import Kubectl, Unreadable


def say_multi_attached(about: pulumi.Resource, namespace: str, context: str | None) -> None:
    """Says nothing if Kubernetes cannot be read, which the preview of the cost reports."""

    def read() -> str:
        path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
        try:
            return describe(Kubectl.find(context).items(path, {"labelSelector": LEASE_LABEL}))
        except (Unreadable, *MALFORMED_OBJECT_ERRORS):
            return ""

    def say(text: str) -> None:
        if text:
            pulumi.log.warn(text, about)

    if pulumi.runtime.is_dry_run():
        warning: pulumi.Output[str] = pulumi.Output.from_input(asyncio.to_thread(read))
        warning.apply(say)


def describe(leases: Iterable[Object]) -> str:
    """Empty if each PVC has one node."""
    shared = sorted(
        f"{lease['metadata']['annotations'][CLAIM_ANNOTATION]} (on {holders.replace(',', ', ')})"
        for lease in leases
        if "," in (holders := lease["spec"].get("holderIdentity") or "")
    )
    if not shared:
        return ""
    return (
        f"Several nodes use these ReadWriteOnce PVCs: {', '.join(shared)}. Running pods keep their mounts. A"
        " new pod waits until one node is left, unless its class has multiAttach or you run `kubectl annotate"
        f" pvc NAME {MULTI_ATTACH_ANNOTATION}=true`."
    )
