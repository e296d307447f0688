"""Chooses the one PVC under whose name the files of several are backed up. Pure."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from gluster_sidecar.contract import READERS_ANNOTATION, WRITERS_ANNOTATION

from .catalog import Description
from .cluster import LiveClaim


def keepers(claims: Sequence[LiveClaim], rank: Callable[[LiveClaim], int]) -> list[LiveClaim]:
    """Returns the PVCs without the borrowers, which become part of their owners' descriptions. If an owner
    is deleted, the borrower with the lowest `rank` takes its place."""
    borrowers, chosen = dict[str, list[LiveClaim]](), list[LiveClaim]()
    for claim in claims:
        if claim.owner_id:
            borrowers.setdefault(claim.folder, []).append(claim)
    for claim in claims:
        if not claim.owner_id:
            others = borrowers.pop(claim.folder, []) if claim.is_shared else []
            chosen.append(_describing(claim, others) if others else claim)
    for group in borrowers.values():
        heir, *others = sorted(group, key=lambda claim: (rank(claim), claim.is_read_only, claim.title))
        chosen.append(_describing(replace(heir, description=_as_owner(heir.description, others)), others))
    return sorted(chosen, key=lambda claim: claim.title)


def _describing(keeper: LiveClaim, others: Sequence[LiveClaim]) -> LiveClaim:
    described = tuple(
        replace(other.description, size=other.request or other.description.size) for other in others
    )
    return replace(keeper, description=replace(keeper.description, borrowers=described))


def _as_owner(heir: Description, others: Sequence[LiveClaim]) -> Description:
    """A restore creates it with files of its own, and with the consent that the others need."""
    annotations = dict(heir.annotations)
    for key, is_read_only in ((READERS_ANNOTATION, True), (WRITERS_ANNOTATION, False)):
        annotations.pop(key, None)
        if names := {other.title.partition("/")[0] for other in others if other.is_read_only == is_read_only}:
            annotations[key] = ",".join(sorted(names))
    return replace(heir, annotations=annotations, modes=("ReadWriteMany",) if others else heir.modes)
