"""Compares the volume's records with Kubernetes' objects, for people, for Prometheus and for a destroy."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Final

from gluster_sidecar.claims.housekeeping import expiry
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.space import trash
from gluster_sidecar.claims.store import homes
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract.amounts import first_few
from gluster_sidecar.contract.changes import ASIDE_PREFIX
from gluster_sidecar.contract.claims import Entry, Removed, Report, State, Unmeasured
from gluster_sidecar.contract.metrics import Samples

from .cluster import User
from .share_entries import with_shares

MOST_ENTRIES: Final = 2500
MOST_SET_ASIDE: Final = 500
MOST_MARKS: Final = 200
MARK_LENGTH: Final = 100
"""The owner of a PVC can write any text into its annotation."""
MOST_REFUSALS: Final = 200
REFUSAL_LENGTH: Final = 400
MOST_NAMED: Final = 10
DECLARE_SECONDS: Final = 30.0
"""Kubernetes gets this long to create the object for a new folder."""

Users = Mapping[str, User] | None


@dataclass(frozen=True, slots=True)
class Sources:
    provisioner: Provisioner
    used: Mapping[str, int]
    trash_days: int
    volumes: Users
    snapshots: Users
    removals: Mapping[str, Removed] = field(default_factory=dict)
    published: Sequence[Entry] = ()
    """The entries of the last report, which stand in for records that cannot be read."""


def entries(sources: Sources) -> Iterator[Entry]:
    store = sources.provisioner.store
    known, damaged = store.all(), store.damaged()
    found = with_shares(known, (_entry(sources, record) for record in known if not record.aside))
    numbers = {each.name: number for number, each in enumerate(homes.sets(store.root), start=1)}
    for entry in found:
        yield replace(entry, home=numbers.get(home.set)) if (home := store.home(entry.id)) else entry
    users = {**(sources.volumes or {}), **(sources.snapshots or {})}
    for identity, why in sorted(damaged.items()):
        yield Entry(identity, State.DAMAGED, users[identity].title if identity in users else "", note=why)
    reported = {record.id for record in known} | damaged.keys()
    if store.lacks_records:
        yield from (replace(entry, used=None) for entry in sources.published if entry.id not in reported)
        return
    for identity in sorted(users.keys() - reported):
        if users[identity].is_provisioned:
            yield Entry(identity, State.DAMAGED, users[identity].title, note="the volume has no such folder")


def _entry(sources: Sources, record: Record) -> Entry:
    users = sources.snapshots if record.is_snapshot else sources.volumes
    user, state, note = (users or {}).get(record.id), record.state, ""
    asked = sources.provisioner.asked.get(record.id)
    is_new = asked is not None and time.monotonic() - asked < DECLARE_SECONDS
    removed = _removed(sources, record) if state is State.REMOVING else None
    if removed:
        note = str(removed)
    elif job := sources.provisioner.copies.running(record.id):
        note = job.progress()
    elif end := expiry(record, sources.trash_days):
        until = f"until {end:%Y-%m-%d %H:%M} UTC"
        note = f"kept for the next backup, {until}" if record.is_snapshot else until
    elif record.is_released and user is None:
        used = sources.used.get(record.id)
        return Entry(record.id, state, record.title, record.size, used, is_released=True)
    elif state is State.READY and users is not None and user is None and not is_new:
        state = State.ORPHAN
    elif record.is_view and record.origin.startswith(ASIDE_PREFIX):
        is_there = sources.provisioner.store.is_set_aside(record.origin)
        note = f"shows {record.origin}" if is_there else f"showed {record.origin}, which is gone"
    elif record.is_view:
        note = "shows a snapshot"
    title = user.title if user else record.title
    used = sources.used.get(record.id)
    entry = Entry(record.id, state, title, record.size, used, record.is_snapshot, record.source, note)
    created = record.created if state is State.TRASHED else None
    return replace(entry, removed=removed, created=created, is_view=record.is_view)


def _removed(sources: Sources, record: Record) -> Removed:
    if removed := sources.removals.get(record.id):
        return removed
    store = sources.provisioner.store
    if users := [other.title or other.id for other in store.all() if other.needs == record.id]:
        return Removed(obstacle=f"kept while {first_few(users, 1)} uses the files")
    is_blocked = record.id in sources.provisioner.unremoved and store.damaged()
    return Removed(obstacle="kept while a folder is damaged" if is_blocked else "")


def _set_aside_entry(record: Record) -> Entry:
    is_counted = record.copied or (record.aside and record.aside.is_finished)
    used = record.copied if is_counted else None
    return Entry(record.id, record.state, record.title, used=used, aside=record.aside, created=record.created)


def report(sources: Sources) -> Report:
    """Has all entries; see `shortened`. Raises OSError."""
    provisioner, known = sources.provisioner, sources.provisioner.store.all()
    set_aside = sorted((record for record in known if record.aside), key=lambda record: record.created)
    owners = [record for record in known if not (record.is_view or record.aside)]
    purgeable = trash.purgeable(known)
    aside_entries = tuple(map(_set_aside_entry, reversed(set_aside)))

    def used(*states: State) -> int:
        return sum(sources.used.get(record.id, 0) for record in owners if record.state in states)

    def unmeasured(*states: State) -> int:
        return sum(record.id not in sources.used for record in owners if record.state in states)

    return Report(
        at=provisioner.clock(),
        promised=provisioner.promised(),
        used=used(State.READY),
        trashed=used(State.TRASHED, State.REMOVING),
        allowed=provisioner.allowed(),
        entries=tuple(entries(sources)),
        set_aside=aside_entries,
        set_aside_bytes=sum(record.copied for record in set_aside),
        purgeable=sum(sources.used.get(record.id, 0) for record in owners if record.id in purgeable),
        unmeasured=Unmeasured(
            used=unmeasured(State.READY) + len(provisioner.store.damaged()) + provisioner.store.lacks_records,
            trashed=unmeasured(State.TRASHED, State.REMOVING),
            set_aside=sum(entry.used is None for entry in aside_entries),
        ),
    )


def shortened(whole: Report) -> Report:
    """Keeps what an operator may have to act on, and then the fullest claims."""
    whole = replace(
        whole,
        set_aside=whole.set_aside[:MOST_SET_ASIDE],
        set_aside_omitted=len(whole.set_aside[MOST_SET_ASIDE:]),
        marks={title: mark[:MARK_LENGTH] for title, mark in islice(whole.marks.items(), MOST_MARKS)},
        refusals={name: why[:REFUSAL_LENGTH] for name, why in islice(whole.refusals.items(), MOST_REFUSALS)},
    )
    if len(whole.entries) <= MOST_ENTRIES:
        return whole
    ranked = sorted(
        whole.entries, key=lambda one: (one.state is State.READY, -(one.used or 0) / (one.size or 1))
    )
    return replace(whole, entries=tuple(ranked[:MOST_ENTRIES]), omitted=len(ranked) - MOST_ENTRIES)


def in_use(volumes: Mapping[str, User], snapshots: Users) -> str:
    """Names what a destroy would take away from users; empty for nothing."""
    names = [f"PVC {one.title}" for one in volumes.values() if one.is_provisioned]
    names = sorted([*names, *(f"snapshot {one.title}" for one in (snapshots or {}).values())])
    return first_few(names, MOST_NAMED)


def samples(whole: Report) -> Samples:
    wrong = sum(one.state in (State.ORPHAN, State.DAMAGED) for one in whole.entries)
    found: dict[tuple[str, ...], float] = {
        ("gluster_claims_promised_bytes",): whole.promised,
        ("gluster_claims_orphans",): wrong,
        ("gluster_claims_removing",): sum(one.state is State.REMOVING for one in whole.entries),
        ("gluster_claims_unmeasured", "used"): whole.unmeasured.used,
        ("gluster_claims_unmeasured", "trashed"): whole.unmeasured.trashed,
        ("gluster_claims_unmeasured", "set_aside"): whole.unmeasured.set_aside,
    }
    if not whole.unmeasured.trashed:
        found[("gluster_claims_trashed_bytes",)] = whole.trashed
    if not whole.unmeasured.set_aside:
        found[("gluster_claims_set_aside_bytes",)] = whole.set_aside_bytes
    if whole.allowed is not None:
        found[("gluster_claims_allowed_bytes",)] = whole.allowed
    ready = [one for one in whole.entries if one.state is State.READY]
    snapshots = Counter(one.source for one in ready if one.is_snapshot)
    for one in ready:
        if not (one.is_snapshot or one.is_released) and "/" in one.title:
            labels = tuple(one.title.split("/", 1))
            found[("gluster_claim_size_bytes", *labels)] = one.size
            found[("gluster_claim_snapshots", *labels)] = snapshots[one.id]
            if one.used is not None:
                found[("gluster_claim_used_bytes", *labels)] = one.used
    return found
