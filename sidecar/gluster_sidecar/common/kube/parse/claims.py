"""The claims for a storage cluster's volume, as its PersistentVolumes name them. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from typing import Any

from gluster_sidecar.contract import BACKUP, RESTORING_ANNOTATION, WITHDRAWN_ANNOTATION, driver_name
from gluster_sidecar.contract.changes import MAINTENANCE
from gluster_sidecar.contract.claims import (
    FOLDER,
    OWNER_ATTRIBUTE,
    Report,
    folder_id,
    has_files_on,
    is_provisioned,
)
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS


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
    """The bytes that its PersistentVolume promises; None if not known."""
    id: str = ""
    """The volume handle of a provisioned claim; empty for a static one, which has no limit."""
    owner_id: str = ""
    """The ID of the claim whose files it borrows; empty for none."""
    is_withdrawn: bool = False
    """Whether that claim no longer shares them with it."""
    home: int | None = None
    """The number of the replica set that has all its files; None if they are spread, or if not known."""

    @property
    def title(self) -> str:
        return f"{self.namespace}/{self.name}"

    def has_files_on(self, sets: Collection[int]) -> bool:
        return has_files_on(self.home, sets)

    def path_to(self, path: str) -> str | None:
        """Returns a path of the volume relative to this claim's folder; None if its pods cannot see it.

        >>> claim = Claim("web", "a", "/teams/a/")
        >>> claim.path_to("/teams/a/x"), claim.path_to("teams/a"), claim.path_to("teams/ab")
        ('x', '', None)
        """
        names, above = ([name for name in text.split("/") if name] for text in (path, self.folder))
        is_shown = names[: len(above)] == above and (above or not is_provisioned("/".join(names)))
        return "/".join(names[len(above) :]) if is_shown else None


def claims(volumes: Iterable[dict[str, Any]], namespace: str) -> tuple[Claim, ...]:
    """Returns the claims of the PersistentVolumes that use this cluster's driver. Skips malformed ones,
    and those of the controller, the backups and the maintenance Jobs."""
    found = []
    for item in volumes:
        try:
            csi, owner = item["spec"].get("csi") or {}, item["spec"].get("claimRef")
            if csi.get("driver") == driver_name(namespace) and owner:
                attributes = csi.get("volumeAttributes") or {}
                folder, lender = attributes.get("directory", ""), attributes.get(OWNER_ATTRIBUTE, "")
                uid = str(owner.get("uid") or "")
                amount = quantity(str((item["spec"].get("capacity") or {}).get("storage")))
                capacity = None if amount is None else int(amount)
                handle = str(csi.get("volumeHandle") or "")
                identity = handle if is_provisioned(folder) and "/" not in handle else ""
                named = str(owner["namespace"]), str(owner["name"])
                is_withdrawn = WITHDRAWN_ANNOTATION in (item.get("metadata", {}).get("annotations") or ())
                if folder != FOLDER and named not in ((namespace, BACKUP), (namespace, MAINTENANCE)):
                    found.append(
                        Claim(*named, str(folder), uid, capacity, identity, str(lender), is_withdrawn)
                    )
        except MALFORMED_OBJECT_ERRORS:
            continue
    return tuple(sorted(found, key=lambda claim: claim.title))


def with_homes(known: Iterable[Claim], report: Report | None) -> tuple[Claim, ...]:
    homes = report.homes if report else {}
    return tuple(replace(claim, home=homes.get(folder_id(claim.folder))) for claim in known)


def marks(items: Iterable[dict[str, Any]]) -> dict[str, str]:
    """Returns the marks of the PVCs that are half changed or damaged, by their titles."""
    return {
        f"{metadata['namespace']}/{metadata['name']}": mark
        for metadata in (item["metadata"] for item in items)
        if (mark := (metadata.get("annotations") or {}).get(RESTORING_ANNOTATION))
    }


def claims_of(pod: dict[str, Any]) -> dict[str, str]:
    """Returns the name of the claim behind each volume of the pod that has one. Raises one of
    `MALFORMED_OBJECT_ERRORS`."""
    found = {}
    for volume in pod["spec"].get("volumes") or ():
        if "ephemeral" in volume:
            found[volume["name"]] = f"{pod['metadata']['name']}-{volume['name']}"
        elif source := volume.get("persistentVolumeClaim"):
            found[volume["name"]] = source["claimName"]
    return found
