"""What the loss of a set means for each claim."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.backup.catalog import Backup
from gluster_sidecar.contract import BACKUP_ANNOTATION, driver_name
from gluster_sidecar.contract.amounts import count
from gluster_sidecar.contract.claims import READ_ONLY_ATTRIBUTE, SNAPSHOTS_API, Parameters, parameters
from gluster_sidecar.contract.recovery import DeclaredClaim, Survivors
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.kube.access import Source, Unavailable
from gluster_sidecar.kube.parse.claims import claims
from gluster_sidecar.status.phrases import duration

from .backup_claims import CLASSES
from .lookup import VOLUMES, table

SNAPSHOT_AGE: Final = timedelta(hours=12)
"""A backup from a snapshot may show an instant this long before its own time."""


@dataclass(frozen=True, slots=True)
class AffectedClaim:
    declared: DeclaredClaim
    backup: Backup | None = None
    has_namesake: bool = False
    """Whether that backup is older than its volume. It may be another claim's, so it is used only on
    request."""
    left: Survivors = field(default_factory=Survivors)

    @property
    def title(self) -> str:
        return self.declared.title

    @property
    def is_mixed(self) -> bool:
        """Whether it would have files of its backup's time beside newer ones."""
        if self.backup is None or self.has_namesake:
            return False
        wish = {**self.backup.claim.labels, **self.backup.claim.annotations}.get(BACKUP_ANNOTATION, "")
        shows = self.backup.at - SNAPSHOT_AGE * (wish.strip().lower() == "snapshot")
        return self.left.changed > shows.timestamp()


def affected_claims(source: Source, backups: Mapping[str, Backup]) -> Iterator[AffectedClaim]:
    """Leaves out the claims that show a snapshot. Raises Unavailable."""
    by_class = dict[str, Parameters]()
    for item in source.get(CLASSES, {})["items"]:
        with suppress(Refusal):  # another driver's
            by_class[item["metadata"]["name"]] = parameters(item.get("parameters") or {})
    for volume in source.get(VOLUMES, {})["items"]:
        spec = volume["spec"]
        # A volume that was retained may have no claim.
        named = {"spec": {"claimRef": {"namespace": "", "name": volume["metadata"]["name"]}, **spec}}
        for claim in claims([named], source.namespace):
            if READ_ONLY_ATTRIBUTE in (spec["csi"].get("volumeAttributes") or {}):
                continue
            is_bound = volume["status"].get("phase") == "Bound"
            declared = DeclaredClaim(
                title=claim.title if is_bound else volume["metadata"]["name"],
                folder=claim.folder.strip("/"),
                id=claim.id,
                size=claim.capacity or 0,
                modes=tuple(spec["accessModes"]),
                options=tuple(spec.get("mountOptions") or ()),
                parameters=by_class.get(spec.get("storageClassName", ""), Parameters()),
            )
            backup, created = backups.get(declared.title), volume["metadata"]["creationTimestamp"]
            is_older = backup is not None and bool(claim.id) and backup.at < datetime.fromisoformat(created)
            yield AffectedClaim(declared, backup, is_older)


def snapshot_titles(source: Source) -> list[str]:
    """Names the storage's VolumeSnapshots that Kubernetes shows as ready."""
    try:
        contents = source.get(f"{SNAPSHOTS_API}/volumesnapshotcontents", {})["items"]
    except Unavailable:  # the cluster has no snapshots at all
        return []
    return sorted(
        "{namespace}/{name}".format_map(item["spec"]["volumeSnapshotRef"])
        for item in contents
        if item["spec"]["driver"] == driver_name(source.namespace)
        and (item.get("status") or {}).get("readyToUse")
    )


def added_up(parts: Iterable[Survivors]) -> Survivors:
    parts = list(parts)
    return Survivors(sum(part.files for part in parts), max((part.changed for part in parts), default=0.0))


def room_needed(affected: Sequence[AffectedClaim], lost_share: float, rolled_back: Collection[str]) -> int:
    """Estimates the bytes. A restore loads a whole claim before it drops the files that are left."""
    sizes = {claim.title: claim.backup.bytes for claim in affected if claim.backup}
    twice = max((sizes[title] for title in sizes.keys() - rolled_back), default=0) + sum(
        map(sizes.__getitem__, rolled_back)
    )
    return int(lost_share * sum(sizes.values()) + (1 - lost_share) * twice)


def loss_table(affected: Sequence[AffectedClaim], now: datetime) -> Iterator[str]:
    rows = [("CLAIM", "LEFT", "BACKUP", "LOST FOR GOOD")]
    for claim in affected:
        if claim.backup and not claim.has_namesake:
            age = f"{duration((now - claim.backup.at).total_seconds())} ago"
            lost = f"changes since {claim.backup.time} UTC"
            if claim.left.files:
                lost += ", on the lost disks"
        else:
            age, lost = "none", "all other files" if claim.left.files else "all files"
            if claim.has_namesake:
                lost += "; --roll-back takes a backup that is older than this claim"
        rows.append((claim.title, count(claim.left.files, "file", "files"), age, lost))
    return table(rows)
