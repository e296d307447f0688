"""Keeps the files of a half changed or damaged PVC from displacing its good backups. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Final

from gluster_sidecar.contract import RESTORING_ANNOTATION

from .catalog import Backup
from .cluster import LiveClaim
from .restic import Failed

LONGEST_MARK: Final = 100
_BACKUP_ID: Final = re.compile(r"\b[0-9a-f]{8,64}\b")


def affected(claims: Sequence[LiveClaim]) -> set[str]:
    """Returns the titles of the marked PVCs, and of those that share files with one."""
    marked = [claim for claim in claims if claim.restoring and claim.may_change_files]
    return {claim.title for claim in claims if not claim.owner and any(map(claim.overlaps, marked))}


def needed_by(claims: Sequence[LiveClaim]) -> Callable[[Backup], bool]:
    """Tells which backups must not expire: those of affected PVCs, and those that a mark names."""
    titles = affected(claims)
    named = tuple(identity for claim in claims for identity in _BACKUP_ID.findall(claim.restoring))
    return lambda backup: backup.claim.title in titles or backup.id.startswith(named)


def require_unmarked(claim: LiveClaim, overlapping: Sequence[LiveClaim]) -> None:
    """Raises Failed, for the PVC's own mark before any other."""
    for other in sorted(overlapping, key=lambda other: other.uid != claim.uid):
        if other.restoring:
            whose = "its" if other.uid == claim.uid else f"it shares files with {other.title}, whose"
            raise Failed(f"{whose} {_explain(other)}")


def require_unchanged(claim: LiveClaim, before: Sequence[LiveClaim], after: Sequence[LiveClaim]) -> None:
    """Compares two readings of the overlapping PVCs. Raises Failed if a command has worked between them."""
    require_unmarked(claim, after)
    former_jobs = {other.uid: other.changed_by for other in before}
    for other in after:
        if other.changed_by != former_jobs.get(other.uid, ""):
            through = "" if other.uid == claim.uid else f" through {other.title}"
            raise Failed(
                f"a command changed its files{through} during the backup: run `kubectl gluster backup now`"
                " again"
            )


def _explain(marked: LiveClaim) -> str:
    mark, (namespace, name) = marked.restoring[:LONGEST_MARK], marked.title.split("/")
    state = f"files are marked as half changed or damaged ({mark})"
    if _BACKUP_ID.fullmatch(mark):
        state, way_out = (
            f"restore from {mark} has not ended",
            "finish it with `kubectl gluster backup restore`",
        )
    elif mark.startswith("recovery"):
        way_out = f"run `kubectl gluster backup restore {marked.title}`"
    else:
        way_out = "let that command finish, repeat it, undo it with `kubectl gluster claims undo`"
    return (
        f"{state}: {way_out}, or accept the files as they are with"
        f" `kubectl annotate pvc -n {namespace} {name} {RESTORING_ANNOTATION}-`"
    )
