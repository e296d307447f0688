"""What the loss of a set means for each claim."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from pathlib import PurePosixPath
from typing import Final

from gluster_sidecar.common.formats.recovery import DeclaredClaim, Survivors
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.kube.parse.claims import claims
from gluster_sidecar.contract import BACKUP_ANNOTATION, driver_name
from gluster_sidecar.contract.amounts import count
from gluster_sidecar.contract.changes import overlap
from gluster_sidecar.contract.claims import (
    READ_ONLY_ATTRIBUTE,
    SNAPSHOTS_API,
    Parameters,
    is_provisioned,
    parameters,
)
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.operations.backup.catalog import Backup
from gluster_sidecar.operations.lookup import CLASSES, VOLUMES, table
from gluster_sidecar.status.phrases import duration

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
    foreign: Backup | None = None
    """Another storage's backup, which is not used."""
    within: str = ""
    """The static PVC whose backup brings its files back. A backup of its own is then used only on request."""

    def is_restored(self, rolled_back: Collection[str]) -> bool:
        return self.backup is not None and (
            not (self.has_namesake or self.within) or self.title in rolled_back
        )

    @property
    def title(self) -> str:
        return self.declared.title

    @property
    def is_mixed(self) -> bool:
        """Whether it would have files of its backup's time beside newer ones."""
        if self.backup is None or self.has_namesake or self.within:
            return False
        return self.left.changed > _shown_instant(self.backup)


@dataclass(frozen=True, slots=True)
class _Volume:
    declared: DeclaredClaim
    created: datetime
    is_bound: bool
    owner_id: str


def _shown_instant(backup: Backup) -> float:
    wish = {**backup.claim.labels, **backup.claim.annotations}.get(BACKUP_ANNOTATION, "")
    return (backup.at - SNAPSHOT_AGE * (wish.strip().lower() == "snapshot")).timestamp()


def affected_claims(source: Source, backups: Mapping[str, Backup]) -> Iterator[AffectedClaim]:
    """Yields one for each owner with all its borrowers, and none for those that show a snapshot. Raises
    Unavailable."""
    found = [*_each_volume(source)]
    borrowers = dict[str, list[_Volume]]()
    for volume in found:
        if volume.owner_id:
            borrowers.setdefault(volume.owner_id, []).append(volume)
    for volume in found:
        if not volume.owner_id:
            others = borrowers.pop(volume.declared.id, [])
            yield _affected(volume.declared, volume, others, backups)
    for identity, others in borrowers.items():
        size = max(other.declared.size for other in others)
        owner = replace(others[0].declared, id=identity, size=size, modes=("ReadWriteMany",))
        owner = replace(owner, parameters=Parameters())  # a borrower's class must not skip the trash
        yield _affected(owner, None, others, backups)


def _affected(
    declared: DeclaredClaim, own: _Volume | None, borrowers: Sequence[_Volume], backups: Mapping[str, Backup]
) -> AffectedClaim:
    """If the owner's PVC is deleted, a borrower stands in for it, with the newest backup that names one."""
    declared = replace(declared, borrowers=tuple(borrower.declared for borrower in borrowers))
    heirs = [borrower for borrower in borrowers if borrower.is_bound] or borrowers
    by_title = {heir.declared.title: heir for heir in heirs}
    naming = (
        (by_title[claim.title], backup)
        for backup in (backups.values() if heirs else ())
        for claim in (backup.claim, *backup.claim.borrowers)
        if claim.title in by_title
    )
    heir, shared = max(
        naming, key=lambda pair: (pair[1].at >= pair[0].created, pair[1].at), default=(None, None)
    )
    if own and (own.is_bound or not heirs):
        keeper, backup, since = own, backups.get(declared.title), own.created
        # An owner that was brought back has had its backups under a borrower's name.
        if (
            heir
            and shared
            and shared.at >= heir.created
            and not (backup and backup.at >= max(since, shared.at))
        ):
            backup, since = shared, heir.created
    else:
        # Only through a writer can the files be restored later.
        writers = (other for other in heirs if "ReadWriteMany" in other.declared.modes)
        keeper, backup = heir or next(writers, heirs[0]), shared
        since = keeper.created
    declared = replace(
        declared, title=keeper.declared.title, backed_up=_shown_instant(backup) if backup else 0.0
    )
    return AffectedClaim(declared, backup, bool(backup and declared.id and backup.at < since))


def _each_volume(source: Source) -> Iterator[_Volume]:
    by_class = dict[str, Parameters]()
    for item in source.get(CLASSES, {})["items"]:
        with suppress(Refusal):  # another driver's
            by_class[item["metadata"]["name"]] = parameters(item.get("parameters") or {})
    for volume in source.get(VOLUMES, {})["items"]:
        spec = volume["spec"]
        # A volume that was retained may have no claim.
        named = {"spec": {"claimRef": {"namespace": "", "name": volume["metadata"]["name"]}, **spec}}
        for claim in claims([named], source.namespace):
            if READ_ONLY_ATTRIBUTE in (spec["csi"].get("volumeAttributes") or {}) and not claim.owner_id:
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
            created = datetime.fromisoformat(volume["metadata"]["creationTimestamp"])
            yield _Volume(declared, created, is_bound, claim.owner_id)


def with_enclosing(affected: Sequence[AffectedClaim], left_out: Collection[str]) -> Iterator[AffectedClaim]:
    """Sets `within`. The backups of the PVCs that runs have `left_out` may be months old."""
    static = [claim for claim in affected if not claim.declared.id]
    current = [claim for claim in static if claim.backup and claim.title not in left_out]
    titles = {PurePosixPath(claim.declared.folder): claim.title for claim in current}
    for claim in affected:
        folder = PurePosixPath(claim.declared.folder)
        if claim in current or claim.foreign or is_provisioned(claim.declared.folder):
            yield claim
        else:
            yield replace(claim, within=next(filter(None, map(titles.get, (folder, *folder.parents))), ""))


def snapshot_titles(source: Source, spared: Collection[str]) -> list[str]:
    """Names the storage's VolumeSnapshots that Kubernetes shows as ready, except those with these IDs."""
    try:
        contents = source.get(f"{SNAPSHOTS_API}/volumesnapshotcontents", {})["items"]
    except Unavailable:  # the cluster has no snapshots at all
        return []
    return sorted(
        "{namespace}/{name}".format_map(item["spec"]["volumeSnapshotRef"])
        for item in contents
        if item["spec"]["driver"] == driver_name(source.namespace)
        and (item.get("status") or {}).get("readyToUse")
        and item["status"].get("snapshotHandle") not in spared
    )


def added_up(parts: Iterable[Survivors]) -> Survivors:
    parts = list(parts)
    return Survivors(
        files=sum(part.files for part in parts),
        changed=max((part.changed for part in parts), default=0.0),
        bytes=sum(part.bytes for part in parts),
        newer_files=sum(part.newer_files for part in parts),
        newer_bytes=sum(part.newer_bytes for part in parts),
    )


def room_needed(affected: Sequence[AffectedClaim], lost_share: float, rolled_back: Collection[str]) -> int:
    """Estimates the bytes that are missing or are replaced. What is set aside frees none."""
    needed, static = 0, list[AffectedClaim]()
    for claim in sorted(affected, key=lambda claim: claim.declared.folder):
        if claim.backup is None:
            continue
        whole, left = claim.backup.bytes, claim.left
        differing = max(0, whole - left.bytes + left.newer_bytes)
        # A newer file may be one that the backup has, or an additional one.
        missing = min(differing, max(whole - left.bytes, int(lost_share * whole)))
        enclosing = [other.title for other in static if overlap(other.declared.folder, claim.declared.folder)]
        if not enclosing:
            needed += missing
        if claim.title in rolled_back and not any(title in rolled_back for title in enclosing):
            needed += differing - missing
        if not claim.declared.id:
            static.append(claim)
    return needed


def loss_table(affected: Sequence[AffectedClaim], now: datetime) -> Iterator[str]:
    rows = [("PVC", "LEFT", "BACKUP", "LOST FOR GOOD")]
    for claim in affected:
        if claim.within:
            age, lost = f"that of {claim.within}", "changes since that backup"
            if claim.backup:
                lost += f"; --roll-back takes its own of {claim.backup.time} UTC"
        elif claim.backup and not claim.has_namesake:
            age = f"{duration((now - claim.backup.at).total_seconds())} ago"
            lost = f"changes since {claim.backup.time} UTC"
            if claim.left.files:
                lost += ", on the lost disks"
        else:
            age, lost = "none", "all other files" if claim.left.files else "all files"
            if claim.foreign:
                age = "another storage's"
            if claim.has_namesake:
                lost += "; --roll-back takes a backup that is older than this PVC"
        rows.append((claim.title, count(claim.left.files, "file", "files"), age, lost))
        sharing = (borrower.title for borrower in claim.declared.borrowers if borrower.title != claim.title)
        rows += [
            (title, "-", f"that of {claim.title}", "the same, because it shares those files")
            for title in sharing
        ]
    return table(rows)
