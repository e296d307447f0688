"""Finds the pods that can write to a PVC's files. Raises Unavailable."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cache
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source
from gluster_sidecar.common.kube.parse.claims import Claim, claims, claims_of
from gluster_sidecar.contract import SAMPLE_APP
from gluster_sidecar.contract.amounts import first_few
from gluster_sidecar.contract.changes import LOCK_LABEL, overlap
from gluster_sidecar.contract.claims import OWNER_ATTRIBUTE, READ_ONLY_ATTRIBUTE
from gluster_sidecar.contract.pods import has_ended
from gluster_sidecar.operations.lookup import VOLUMES

MOST_NAMED: Final = 3


def bound_claims(storage: Source, *, only_writable: bool = False) -> tuple[Claim, ...]:
    volumes = (item for item in storage.get(VOLUMES, {})["items"] if item["status"].get("phase") == "Bound")
    return claims(
        (item for item in volumes if not (only_writable and _is_read_only(item))), storage.namespace
    )


def writers(storage: Source, targets: Sequence[Claim]) -> dict[str, str]:
    """Returns `Terms.writers`. Pending pods count, and so do those of other PVCs with the same files."""
    writable, named = bound_claims(storage, only_writable=True), dict[str, str]()

    @cache
    def pods(namespace: str) -> list[Object]:
        items = storage.get(f"/api/v1/namespaces/{namespace}/pods", {"labelSelector": f"!{LOCK_LABEL}"})[
            "items"
        ]
        return [pod for pod in items if not has_ended(pod)]

    for target in targets:
        names = {
            f"{claim.namespace}/{pod['metadata']['name']}"
            for claim in writable
            if overlap(claim.folder, target.folder)
            for pod in pods(claim.namespace)
            if claim.name in written_claims(pod) and not (target.folder and _is_sample_app(pod))
        }
        if names:
            named[target.title] = f"pod{'s' * (len(names) > 1)} {first_few(sorted(names), MOST_NAMED)}"
    return named


def _is_read_only(volume: Object) -> bool:
    spec, csi = volume["spec"], volume["spec"].get("csi") or {}
    borrows_to_read = {OWNER_ATTRIBUTE, READ_ONLY_ATTRIBUTE} <= {*(csi.get("volumeAttributes") or ())}
    # The kubelet mounts with the first mode, and does not tell a driver of the field `csi.readOnly`.
    has_mode = spec.get("accessModes", [])[:1] == ["ReadOnlyMany"]
    return borrows_to_read or has_mode or "ro" in (spec.get("mountOptions") or ())


def _is_sample_app(pod: Object) -> bool:
    """It has the whole volume, but writes only its own files."""
    return (pod["metadata"].get("labels") or {}).get("name") == SAMPLE_APP


def written_claims(pod: Object) -> Iterator[str]:
    spec, behind = pod["spec"], claims_of(pod)
    kinds = ("containers", "initContainers", "ephemeralContainers")
    mounts = [
        mount for kind in kinds for each in spec.get(kind) or () for mount in each.get("volumeMounts") or ()
    ]
    for volume in spec.get("volumes") or ():
        flags = {bool(mount.get("readOnly")) for mount in mounts if mount["name"] == volume["name"]}
        is_read_only = flags == {True} or (volume.get("persistentVolumeClaim") or {}).get("readOnly")
        if volume["name"] in behind and not is_read_only:
            yield behind[volume["name"]]
