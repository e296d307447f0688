"""The claims for a storage cluster's volume, as its PersistentVolumes name them. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from gluster_sidecar.contract import driver_name
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.errors import NONSENSE


@dataclass(frozen=True, slots=True)
class Claim:
    """A claim for the volume or for a folder of it."""

    namespace: str
    name: str
    folder: str
    """Empty for the whole volume."""
    uid: str = ""
    """Empty before Kubernetes has bound it."""
    capacity: int | None = None
    """The bytes that its PersistentVolume promises; None if not known. Nothing enforces them."""

    @property
    def title(self) -> str:
        return f"{self.namespace}/{self.name}"


def claims(volumes: Iterable[dict[str, Any]], namespace: str) -> tuple[Claim, ...]:
    """Returns the claims of the PersistentVolumes that use this cluster's driver. Skips malformed ones."""
    found = []
    for item in volumes:
        try:
            csi, owner = item["spec"].get("csi") or {}, item["spec"].get("claimRef")
            if csi.get("driver") == driver_name(namespace) and owner:
                folder = (csi.get("volumeAttributes") or {}).get("directory", "")
                uid = str(owner.get("uid") or "")
                amount = quantity(str((item["spec"].get("capacity") or {}).get("storage")))
                capacity = None if amount is None else int(amount)
                found.append(Claim(str(owner["namespace"]), str(owner["name"]), str(folder), uid, capacity))
        except NONSENSE:
            continue
    return tuple(sorted(found, key=lambda claim: claim.title))
