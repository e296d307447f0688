"""Refuses a new use of a borrower whose owner no longer shares its files (docs/how-to/share.md)."""

from __future__ import annotations

from typing import Final

from gluster_sidecar.common.kube.client import Api, find
from gluster_sidecar.contract import WITHDRAWN_ANNOTATION
from gluster_sidecar.contract.claims import OWNER_ATTRIBUTE, READ_ONLY_ATTRIBUTE
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.errors import ApiError

from . import shares

_VOLUMES: Final = "/api/v1/persistentvolumes"


def require_consent(api: Api, volume_name: str) -> None:
    """Asks the owner's PVC. Once that is deleted, its last word is on the borrower's PersistentVolume.
    Raises Refusal."""
    try:
        why = _withdrawal(api, volume_name)
    except ApiError as error:
        raise Refusal(Code.UNAVAILABLE, f"cannot tell whether the files are still shared: {error}") from error
    if why:
        raise shares.refusal(why)


def _withdrawal(api: Api, volume_name: str) -> str:
    volume = api.get(f"{_VOLUMES}/{volume_name}")
    attributes = volume["spec"]["csi"]["volumeAttributes"]
    owners_volume = find(api, f"{_VOLUMES}/{attributes[OWNER_ATTRIBUTE]}")
    if owners_volume and (bound := owners_volume["spec"].get("claimRef")):
        owner = find(api, "/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}".format_map(bound))
        if owner and owner["metadata"]["uid"] == bound.get("uid"):
            return shares.withdrawal(
                "{namespace}/{name}".format_map(bound),
                owner["metadata"].get("annotations") or {},
                volume["spec"]["claimRef"]["namespace"],
                to_write=READ_ONLY_ATTRIBUTE not in attributes,
            )
    return str((volume["metadata"].get("annotations") or {}).get(WITHDRAWN_ANNOTATION, ""))
