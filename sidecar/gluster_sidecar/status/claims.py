"""Provisioned claims in words, from the controller's report. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.codec import decode
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.contract import CLAIMS_NAME, CONTROLLER
from gluster_sidecar.contract.amounts import count, first_few, size
from gluster_sidecar.contract.claims import REPORT_KEY, Entry, Report, State

from . import waiting_claims
from .phrases import duration
from .shares import describe, shares
from .users import User
from .view import MultiAttached, PartialSum, Provisioned, Removing, Room

STALE: Final = timedelta(minutes=3)
MOST_NAMED: Final = 5
_LOOK: Final = f"`kubectl describe pods -l name={CONTROLLER}` in the storage's namespace says why"
SILENT: Final = f"the controller has not reported yet, so new PVCs stay Pending; {_LOOK}"


def parse_report(item: Object) -> Report:
    """Raises Unavailable."""
    if not (text := (item.get("data") or {}).get(REPORT_KEY)):
        raise Unavailable(SILENT)
    try:
        return decode(Report, json.loads(text))
    except ValueError as error:
        raise Unavailable(f"ConfigMap {CLAIMS_NAME} is malformed: {error}") from error


def provisioned(report: Report, now: datetime) -> Provisioned:
    def number(*states: State, is_snapshot: bool | None = None) -> int:
        return sum(one.state in states and is_snapshot in (None, one.is_snapshot) for one in report.entries)

    age, released = now - report.at, sum(entry.is_released for entry in report.entries)
    partial = {part.name: part for part in _partial_sums(report)}
    return Provisioned(
        claims=number(State.READY, is_snapshot=False) - released + report.omitted,
        snapshots=number(State.READY, is_snapshot=True),
        promised=report.promised,
        used=None if "used" in partial else report.used,
        allowed=report.allowed,
        trashed=None if "trashed" in partial else report.trashed,
        orphans=number(State.ORPHAN, State.DAMAGED),
        multi_attached=tuple(MultiAttached(*item) for item in sorted(report.multi_attached.items())),
        fenced=report.fenced,
        set_aside=None if "setAside" in partial else report.set_aside_bytes,
        set_aside_entries=len(report.set_aside) + report.set_aside_omitted,
        marked=tuple(sorted(report.marks)),
        full=tuple(sorted(one.title or one.id for one in report.entries if one.is_full)),
        shared=shares(report.entries),
        unknown=f"the controller last reported {duration(age.total_seconds())} ago; {_LOOK}"
        if age > STALE
        else "",
        partial_sums=tuple(partial.values()),
        removing=tuple(
            Removing(one.id, one.title, one.is_snapshot, one.used, one.removed)
            for one in report.entries
            if one.state is State.REMOVING
        ),
    )


def _partial_sums(report: Report) -> Iterator[PartialSum]:
    lacking = report.unmeasured
    sums = (
        PartialSum("used", report.used, lacking.used),
        PartialSum("trashed", report.trashed, lacking.trashed),
        PartialSum("setAside", report.set_aside_bytes, lacking.set_aside),
    )
    return (part for part in sums if part.unmeasured)


def _amount(found: Provisioned, name: str, whole: int | None, where: str) -> str:
    """Describes a sum.

    >>> found = Provisioned(partial_sums=(PartialSum("used", 4096, 1), PartialSum("trashed", 0, 2)))
    >>> _amount(found, "used", None, "used"), _amount(found, "trashed", None, "in the trash")
    ('at least 4 KiB used (1 not measured)', 'an unknown amount in the trash (2 not measured)')
    """
    if whole is not None:
        return f"{size(whole)} {where}"
    part = next((part for part in found.partial_sums if part.name == name), None)
    known = f"at least {size(part.at_least)}" if part and part.at_least else "an unknown amount"
    return f"{known} {where}" + (f" ({part.unmeasured} not measured)" if part else "")


def _removing_lines(removing: Sequence[Removing]) -> Iterator[str]:
    for one in removing[:MOST_NAMED]:
        what = f"{'snapshot' if one.is_snapshot else 'PVC'} {one.title or one.id}"
        what += "" if one.used is None else f" ({size(one.used)})"
        yield f"Being removed: {what}" + (f", {one.removed}" if one.removed else "")
    if more := len(removing[MOST_NAMED:]):
        yield f"Being removed: {more} more; see `kubectl gluster claims trash`"


def summary(found: Provisioned) -> Iterator[str]:
    """Yields the lines of `status`."""
    if found.promised is not None:
        what = count(found.claims, "PVC", "PVCs")
        what += f" and {count(found.snapshots, 'snapshot', 'snapshots')}" if found.snapshots else ""
        said = [f"{size(found.promised)} requested", _amount(found, "used", found.used, "used")]
        if found.trashed or any(part.name == "trashed" for part in found.partial_sums):
            said.append(_amount(found, "trashed", found.trashed, "in the trash"))
        if found.allowed is not None:
            said.append(f"{size(max(0, found.allowed - found.promised))} left for new PVCs")
        yield f"Provisioned: {what}, {', '.join(said)}"
    yield from waiting_claims.describe(found.waiting)
    if found.full:
        yield f"Full, so writes fail: PVC {first_few(found.full, MOST_NAMED)}. Enlarge it, or delete files"
    if found.shared:
        yield f"Shared: {describe(found.shared)}"
    if found.set_aside_entries:
        changes = count(found.set_aside_entries, "change", "changes")
        yield (
            f"Set aside: {_amount(found, 'setAside', found.set_aside, f'from {changes}')}, kept until you"
            " discard it; see `kubectl gluster claims set-aside`"
        )
    yield from _removing_lines(found.removing)
    if found.marked:
        yield (
            f"Half changed or damaged, and not backed up: PVC {first_few(found.marked, MOST_NAMED)}. See"
            " docs/changes.md"
        )
    if found.unknown:
        yield f"Provisioned PVCs are not known: {found.unknown}"
    if shared := [
        f"{item.claim} (on {first_few(item.node_names, MOST_NAMED)})" for item in found.multi_attached
    ]:
        yield (
            "Several Kubernetes nodes use one ReadWriteOnce PVC, which can damage a database:"
            f" {first_few(shared, MOST_NAMED)}. See docs/access-modes.md"
        )
    if found.fenced:
        yield (
            f"Pods on {first_few(found.fenced, MOST_NAMED)} cannot use the storage: a node whose"
            " ReadWriteOnce PVC has moved to another node is fenced until it unmounts the PVC or reboots"
        )
    if found.orphans:
        yield (
            f"{count(found.orphans, 'orphan', 'orphans')} (data without a PersistentVolume): see `kubectl"
            " gluster claims orphans`"
        )


@dataclass(frozen=True, slots=True)
class Listed:
    """A claim in `kubectl gluster claims` and on the page."""

    claim: str
    id: str
    """Empty for a static claim, which has no limit and no usage of its own."""
    size: int | None
    used: int | None
    pods: tuple[str, ...]
    snapshots: tuple[str, ...]
    note: str
    mark: str = ""
    """Its `RESTORING_ANNOTATION`."""
    owner: str = ""
    """The ID of the PVC whose files it borrows."""
    withdrawn_from: tuple[str, ...] | None = None
    """The pods that still run with a share that is withdrawn; None unless it is."""
    home: int | None = None
    """The number of the replica set that has all its files; None if they are spread, or if not known."""
    is_spread: bool = False
    """False also if that is not known."""

    @property
    def placement(self) -> str:
        return f"set {self.home}" if self.home else "spread" if self.is_spread else "?"

    @property
    def warning(self) -> str:
        if self.withdrawn_from is not None:
            pods = ", ".join(self.withdrawn_from)
            return "the share is withdrawn" + (f", but still mounted by {pods}" if pods else "")
        return f"half changed or damaged ({self.mark})" if self.mark else ""

    @property
    def usage(self) -> str:
        if self.used is None or self.size is None:
            return "?" if self.id else "-"
        return f"{size(self.used)} ({min(100, Room(self.used, max(0, self.size - self.used)).percent)} %)"


def listed(
    report: Report | None,
    known: Sequence[Claim],
    using: Iterable[User],
    marks: Mapping[str, str] | None = None,
) -> list[Listed]:
    """Returns the provisioned claims, also those in the making, and then the static ones."""
    entries = report.entries if report else ()
    pods, snapshots = dict[str, list[str]](), dict[str, list[str]]()
    withdrawn = {claim.title: tuple[str, ...]() for claim in known if claim.is_withdrawn}
    for user in using:
        pods.setdefault(user.claim.title, []).append(name := user.pod.partition("/")[2])
        if user.claim.is_withdrawn and user.has_started:
            withdrawn[user.claim.title] += (name,)
    for one in entries:
        if one.is_snapshot and one.state in (State.READY, State.CREATING):
            name = one.title.partition("/")[2] or one.id
            snapshots.setdefault(one.source, []).append(f"{name} ({one.note})" if one.note else name)
    rows = [
        Listed(
            one.id if one.is_released else one.title or one.id,  # a new PVC may have its name
            one.id,
            one.size,
            one.used,
            () if one.is_released else (*pods.get(one.title, ()),),
            (*snapshots.get(one.id, ()),),
            one.note,
            owner=one.owner,
            home=one.home,
            is_spread=not one.home,
        )
        for one in entries
        if not one.is_snapshot and one.state in (State.READY, State.CREATING)
    ]
    reported = {row.claim for row in rows}
    rows += [
        Listed(
            claim.title,
            claim.id,
            claim.capacity if claim.id else None,
            None,
            (*pods.get(claim.title, ()),),
            (),
            _kind(claim),
            is_spread=not claim.id,
        )
        for claim in known
        if claim.title not in reported
    ]
    rows = [
        replace(row, mark=(marks or {}).get(row.claim, ""), withdrawn_from=withdrawn.get(row.claim))
        for row in rows
    ]
    return sorted(rows, key=lambda row: (not row.id, row.claim))


def _kind(claim: Claim) -> str:
    return "" if claim.id else f"static: {f'folder {claim.folder}' if claim.folder else 'the whole volume'}"


def without_source(report: Report) -> list[Entry]:
    """Returns the snapshots whose claim is gone."""
    there = {one.id for one in report.entries if one.state is State.READY}
    return [one for one in report.entries if one.is_snapshot and one.id in there and one.source not in there]
