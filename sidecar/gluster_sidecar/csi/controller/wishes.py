"""What a PVC's object asks of the controller about its snapshots. Its owner can write anything there."""

from __future__ import annotations

from dataclasses import dataclass

from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract import RESTORING_ANNOTATION, SNAPSHOTS_ANNOTATION, file_versions


@dataclass(frozen=True, slots=True)
class Wishes:
    namespace: str
    name: str
    uid: str
    schedule: str = ""
    """Its `SNAPSHOTS_ANNOTATION`."""
    needed_snapshot: str = ""
    """`NAMESPACE/NAME` of the VolumeSnapshot that it shows, or from which it is still being filled."""
    questions: tuple[tuple[str, str], ...] = ()
    """The annotations that ask for the versions of a file, or have the answer."""
    storage_class: str = ""
    is_marked: bool = False
    is_deleted: bool = False

    @property
    def title(self) -> str:
        return f"{self.namespace}/{self.name}"

    @staticmethod
    def of(claim: Object) -> Wishes:
        metadata, annotations = claim["metadata"], claim["metadata"].get("annotations") or {}
        return Wishes(
            metadata["namespace"],
            metadata["name"],
            metadata["uid"],
            schedule=annotations.get(SNAPSHOTS_ANNOTATION, "").strip(),
            needed_snapshot=_needed_snapshot(metadata["namespace"], claim["spec"]),
            questions=tuple(pair for pair in annotations.items() if pair[0].startswith(file_versions.PREFIX)),
            storage_class=claim["spec"].get("storageClassName") or "",
            is_marked=bool(annotations.get(RESTORING_ANNOTATION)),
            is_deleted="deletionTimestamp" in metadata,
        )


def _needed_snapshot(namespace: str, spec: Object) -> str:
    source = spec.get("dataSourceRef") or spec.get("dataSource") or {}
    is_copied = spec.get("volumeName") and set(spec.get("accessModes", ())) != {"ReadOnlyMany"}
    if source.get("kind") != "VolumeSnapshot" or is_copied:
        return ""
    return f"{source.get('namespace') or namespace}/{source['name']}"
