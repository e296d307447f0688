"""Writes each PVC's usage, snapshots and last backup onto it, where its own namespace can read them."""

from __future__ import annotations

import logging
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.common.kube.client import Api, find
from gluster_sidecar.common.kube.parse.backup import backup_state
from gluster_sidecar.contract import BACKUP, USAGE_ANNOTATION
from gluster_sidecar.contract.claims import Entry, Report, State, has_files_on
from gluster_sidecar.contract.usage import MOST_SNAPSHOTS, RENEWAL, Usage
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS, ApiError

from .cluster import BoundClaim

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 5.0
MOST_WRITES: Final = 20
"""In a round. Each one wakes all who watch PVCs."""
USED_INTERVAL: Final = timedelta(minutes=1)
"""A PVC in which only the usage changes is written no more often than this."""


@dataclass(slots=True)
class UsageNotes:
    api: Api
    namespace: str
    _last: str = ""
    """The title at which the last round stopped, so that PVCs that refuse a write hold up no others."""

    def round(self, report: Report, claims: Mapping[str, BoundClaim]) -> None:
        """`claims` is keyed by volume handle. Raises ApiError."""
        changed = sorted(
            (pair for pair in usages(report, claims, self._backups()) if _is_due(pair[0].usage, pair[1])),
            key=lambda pair: (pair[0].title <= self._last, pair[0].title),
        )
        for claim, usage in changed[:MOST_WRITES]:
            self._last, (namespace, name) = claim.title, claim.title.split("/")
            # With the UID, a new PVC of the same name never gets the figures of the old one.
            change = {"metadata": {"uid": claim.uid, "annotations": {USAGE_ANNOTATION: usage.text()}}}
            try:
                self.api.merge(f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}", change)
            except ApiError as error:
                if not error.status:
                    raise
                log.info("the usage is not written onto PVC %s: %s", claim.title, error)

    def _backups(self) -> Mapping[str, datetime]:
        item = find(self.api, f"/api/v1/namespaces/{self.namespace}/configmaps/{BACKUP}")
        try:
            return backup_state(item).report.claims if item else {}
        except MALFORMED_OBJECT_ERRORS:  # `status` says so
            return {}


def usages(
    report: Report, claims: Mapping[str, BoundClaim], backups: Mapping[str, datetime]
) -> Iterator[tuple[BoundClaim, Usage]]:
    """Leaves out a static PVC that has nothing to tell."""
    entries, snapshots = {entry.id: entry for entry in report.entries}, dict[str, list[Entry]]()
    for snapshot in report.entries:
        if snapshot.is_snapshot and snapshot.state is State.READY:
            snapshots.setdefault(snapshot.source, []).append(snapshot)
    for handle, claim in claims.items():
        entry, backup = entries.get(handle), backups.get(claim.title)
        if backup and backup < claim.created:  # of an earlier PVC with that name
            backup = None
        own = claim.title.partition("/")[0] + "/"  # a restored PVC may have left snapshots in another
        costs = {
            one.title.removeprefix(own): one.used
            for one in snapshots.get(handle, ())
            if one.title.startswith(own)
        }
        names = tuple(sorted(costs)[:MOST_SNAPSHOTS])
        usage = Usage(
            report.at,
            snapshots=names,
            snapshot_count=len(costs),
            last_backup=backup,
            is_withdrawn=claim.is_withdrawn,
            snapshot_costs=tuple(costs[name] for name in names),
            snapshot_bytes=None if None in costs.values() or not costs else sum(filter(None, costs.values())),
        )
        if entry:
            used = None if claim.is_withdrawn else entry.used
            has_outage = has_files_on(entry.home, report.down_sets)
            yield claim, replace(usage, size=entry.size, used=used, has_outage=has_outage)
        elif backup or claim.usage:
            yield claim, usage


def _is_due(text: str, usage: Usage) -> bool:
    written = Usage.parse(text)
    if written is None or replace(written, at=usage.at, used=usage.used) != usage:
        return True
    is_first_count = written.used is None and usage.used is not None
    return is_first_count or abs(usage.at - written.at) >= (
        RENEWAL if written.used == usage.used else USED_INTERVAL
    )
