"""Names the PVCs that the outage or loss of replica sets hits. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from typing import Final

from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.contract.amounts import count, first_few

from .view import View

MOST_NAMED: Final = 20


def down_sets(view: View) -> set[int]:
    return {replica_set.number for replica_set in view.sets if replica_set.available is False}


def with_stopped_claims(view: View, claims: Collection[Claim]) -> View:
    down = down_sets(view)
    hit = sorted(claim.title for claim in claims if claim.has_files_on(down))
    words = describe_hit(claims, down, len(view.sets), "Unusable", "Partly usable, because spread")
    return replace(view, summary=" ".join((view.summary, *words)), hit_claims=tuple(hit))


def describe_hit(
    claims: Iterable[Claim], sets: Collection[int], all_sets: int, whole: str, partial: str
) -> Iterator[str]:
    """Yields sentences. `whole` introduces the PVCs with all files on these sets, and `partial` the rest."""
    wholly, partly, spared = list[str](), list[str](), 0
    for claim in claims:
        if not claim.has_files_on(sets):
            spared += 1
        else:
            (wholly if claim.home or len(sets) == all_sets else partly).append(claim.title)
    for words, titles in ((whole, wholly), (partial, partly)):
        if titles:
            yield f"{words}: PVC {first_few(sorted(titles), MOST_NAMED)}."
    if spared:
        yield f"{count(spared, 'PVC lives', 'PVCs live')} on another replica set."
