"""The state of the backups in words, for `status` and the page. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from math import inf
from typing import Final

from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.contract.amounts import count, first_few
from gluster_sidecar.contract.backup import NO_INSTANT
from gluster_sidecar.contract.backup_settings import APPEND_ONLY_GUIDE
from gluster_sidecar.storage_node.report.backups import Backups, Runs

from .outage import down_sets
from .phrases import duration
from .view import View

MOST_AFFECTED: Final = 20


def words(runs: Runs, backed_up: int = 0) -> str:
    """Describes the last runs. `backed_up` is the number of PVCs that have a backup.

    >>> words(Runs(200_000, True, "no space", 30))
    'OVERDUE: last succeeded 2 d ago; a run began 30 s ago and has not ended; the last run FAILED: no space'
    """
    if runs.good_seconds is not None:
        said = [f"last succeeded {duration(runs.good_seconds)} ago"]
    elif backed_up:
        said = [
            f"{count(backed_up, 'PVC is', 'PVCs are')} backed up, but no run of all PVCs has succeeded yet"
        ]
    else:
        said = ["none has succeeded yet"]
    if runs.running_seconds is not None:
        said.append(f"a run began {duration(runs.running_seconds)} ago and has not ended")
    if runs.stopped:
        said.append("the last run was stopped")
    if runs.failure:
        said.append(f"{'an earlier' if runs.failed_earlier else 'the last'} run FAILED: {runs.failure}")
    return ("OVERDUE: " if runs.overdue else "") + "; ".join(said)


def facts(found: Backups | None) -> Iterator[tuple[str, str]]:
    if found:
        yield "Backup", words(found.backup, len(found.claims))
        if found.changing:
            named = first_few(found.changing, MOST_AFFECTED)
            yield f"Last backup {NO_INSTANT}", f"PVC {named}, whose files changed and had no snapshot"
        yield "Restore rehearsal", words(found.rehearsal)
        if found.append_only:
            yield "Backup retention", f"append-only, so this cluster removes no backup ({APPEND_ONLY_GUIDE})"


def with_affected_claims(view: View, claims: Iterable[Claim]) -> View:
    """Names the claims after a loss, the least protected first."""
    if not view.lost:
        return view
    down = down_sets(view)  # none during a recovery, which closes the volume to all
    hit = sorted(claim.title for claim in claims if not down or claim.has_files_on(down))
    ages = {backup.claim: backup.seconds for backup in view.backups.claims} if view.backups else {}
    run = view.backups.backup.good_seconds if view.backups and not ages else None  # 0.2.0 has made it
    unlisted = "no backup" if run is None else f"backups last succeeded {duration(run)} ago"
    named = [
        f"{title} ({f'backed up {duration(ages[title])} ago' if title in ages else unlisted})"
        for title in sorted(hit, key=lambda title: -ages.get(title, inf))
    ]
    words = f" It affects {first_few(named, MOST_AFFECTED)}." if named else ""
    return replace(view, summary=view.summary + words, hit_claims=tuple(hit))
