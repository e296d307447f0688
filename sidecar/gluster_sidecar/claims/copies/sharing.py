"""Chooses the snapshot to which a new one links its unchanged files, and notes what that spares. Pure.

Each snapshot links only to one that is ready, and has the next generation. So a file that an earlier one had
first is also in all between, and a record can say once and for all what it shares with each. Deleting a
snapshot therefore changes no other record, also on a full disk.

A backup's snapshot shares nothing, because the next backup changes it in place.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract.claims import State


def _may_share(record: Record) -> bool:
    return record.is_snapshot and not record.is_for_backup


def expected(new: Record, known: Iterable[Record]) -> Record:
    """Returns the record of a copy that has yet to begin, as if its source had only grown."""
    ready = {
        one.id: one
        for one in known
        if _may_share(new) and _may_share(one) and one.origin == new.origin and one.state is State.READY
    }
    if not ready:
        return new
    former = max(ready.values(), key=lambda one: (one.generation, one.created))
    shares = ((former.id, former.copied), *(share for share in former.shares if share[0] in ready))
    shares = tuple((identity, min(amount, new.copied)) for identity, amount in shares)
    return replace(new, generation=former.generation + 1, shares=shares)


def grown(record: Record, stored: int) -> Record:
    """Returns the record of a running copy that has stored so many bytes of its own."""
    copied = max(record.copied, stored)
    shares = tuple((identity, min(amount, copied - stored)) for identity, amount in record.shares)
    return replace(record, copied=copied, shares=shares)


def completed(record: Record, used: int, savings: Mapping[int, int], known: Iterable[Record]) -> Record:
    """`savings` has the bytes that links spare, by the generation that first had their files."""
    generations = {one.id: one.generation for one in known}
    shares = tuple(
        (identity, sum(amount for first, amount in savings.items() if first <= generations[identity]))
        for identity, _ in record.shares
        if identity in generations
    )
    return replace(record, copied=used, shares=shares)
