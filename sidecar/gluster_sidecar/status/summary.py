"""What the state of copies, leader and plan means for data, and what to do about it. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.contract.amounts import count, first_few
from gluster_sidecar.storage_node.report.replicas import SERVES, CopyState

from .dead_nodes import take_out_of_service
from .phrases import duration
from .view import Copy, Leader, Level, Set, Volume

STALE_SECONDS: Final = 60
"""A lease expires after fifteen seconds, and another node takes over soon after. After this long without a
leader, the last report may be stale."""


_TASKS: Final = {
    "rebalance": "A rebalance is spreading the data over all replica sets.",
    "removal": "Data is moving off the replica sets that are being removed.",
}


@dataclass(frozen=True, slots=True)
class Facts:
    """The inputs of a verdict."""

    volume: Volume | None
    sets: tuple[Set, ...]
    leader: Leader | None
    troubles: tuple[str, ...]
    """What needs an operator, as the leader reports it."""
    waits: str
    """The parts of the plan that are not met yet."""
    split_brain: int | None
    full: tuple[int, ...]
    """Sets whose disks are full."""
    unknown: tuple[str, ...]
    spread_is_due: bool
    """New bricks wait for their first rebalance."""
    loss: str = ""
    """As `report.loss.describe_loss`."""
    way_out: str = ""
    had_volume: bool = False
    has_blank_disks: bool = False
    stopped_pods: tuple[str, ...] = ()
    """Why no storage pod can lead, a line for each. Empty if one of them runs."""


@dataclass(frozen=True, slots=True)
class Verdict:
    level: Level
    summary: str
    advice: tuple[str, ...] = ()


def judge(facts: Facts) -> Verdict:
    """The worst condition decides the level. The summary always describes the state of the data."""
    if facts.loss:
        others = (trouble for trouble in facts.troubles if facts.way_out not in trouble)
        return Verdict(Level.OUTAGE, facts.loss, (facts.way_out, *others))
    if facts.volume is None:
        return _without_volume(facts)
    data = " ".join(_data(facts))
    stale = _stale(facts.leader)
    if any(one.available is False for one in facts.sets):
        return Verdict(Level.OUTAGE, data, (*facts.troubles, *_bring_back(facts.sets)))
    if facts.troubles:
        return Verdict(Level.OPERATOR, data, (*facts.troubles, *_keep(facts.sets)))
    if facts.unknown:
        return Verdict(Level.UNKNOWN, data, tuple(_why_unknown(facts)))
    if stale:
        return Verdict(Level.UNKNOWN, f"{stale} The last known state: {data}", _why_no_leader(facts))
    if any(not one.in_sync for one in facts.sets):
        return Verdict(Level.UNKNOWN, data, tuple(_why_unknown(facts)))
    if not all(one.is_in_sync for one in facts.sets):
        return Verdict(Level.DEGRADED, data, tuple(_heal(facts.sets)))
    if any(one.damaged for one in facts.sets):
        advice = "Wait for the automatic repair, and do not stop or drain the other copies before it."
        return Verdict(Level.DEGRADED, data, (advice,))
    if work := _work(facts, facts.volume):
        return Verdict(Level.WORKING, f"{data} {work}", ("nothing. This finishes automatically.",))
    return Verdict(Level.HEALTHY, f"{data} {_tolerance(facts.sets)}")


def _tolerance(sets: tuple[Set, ...]) -> str:
    said = "Any one storage node can fail without an outage."
    if crowded := [one for one in sets if one.crowded_node]:
        names = first_few(sorted({one.crowded_node for one in crowded}), 3)
        which = numbers(crowded, sets)
        said += f" But the loss of node {names} stops {which}, because a copy and the witness run there."
    return said


def _work(facts: Facts, volume: Volume) -> str:
    """Returns what is under way or about to begin; empty if nothing is."""
    if volume.tasks:
        return " ".join(_TASKS[task] for task in volume.tasks)
    if facts.waits:
        return "A change is being applied."
    return "A rebalance is about to start." if facts.spread_is_due else ""


def _without_volume(facts: Facts) -> Verdict:
    if facts.had_volume and facts.has_blank_disks:
        summary = "The leader does not know the volume, and some disks are blank."
        advice = ("Bring back the storage nodes that still have their disks.", facts.way_out, *facts.troubles)
        return Verdict(Level.UNKNOWN, summary, advice)
    if facts.troubles:
        return Verdict(Level.OPERATOR, "No volume has been reported.", facts.troubles)
    if facts.unknown:
        return Verdict(Level.UNKNOWN, "Whether there is a volume is not known.", tuple(_why_unknown(facts)))
    if stale := _stale(facts.leader):
        summary = f"Whether there is a volume is not known. {stale}"
        return Verdict(Level.UNKNOWN, summary, _why_no_leader(facts))
    if facts.had_volume:
        return Verdict(Level.UNKNOWN, "The leader's glusterd does not report the volume.")
    return Verdict(Level.WORKING, "The volume has not been created yet, so it cannot be mounted.", ())


def _stale(leader: Leader | None) -> str:
    """Returns why the status is stale; empty if a leader keeps it up to date."""
    if leader is None or leader.renewed_seconds is None:
        return "There is no leader."
    if leader.renewed_seconds > STALE_SECONDS:
        return f"There has been no leader for {duration(leader.renewed_seconds)}."
    return ""


def _why_no_leader(facts: Facts) -> tuple[str, ...]:
    return facts.stopped_pods[:3] or ("See why the sidecars elect no leader: kubectl logs POD -c sidecar",)


def _data(facts: Facts) -> Iterator[str]:
    """What can be read and written, and what would be lost next."""
    sets = facts.sets
    gone = [one for one in sets if one.available is False]
    unsure = [one for one in sets if one.available is None]
    weak = [one for one in sets if one.available and not one.is_in_sync]
    if gone:
        yield f"Files in {numbers(gone, sets)} cannot be used until more copies of them are up."
    if unsure:
        yield f"Whether files in {numbers(unsure, sets)} can be used is not known."
    if facts.full:
        full = [one for one in sets if one.number in facts.full]
        yield f"Writes to {numbers(full, sets)} fail, because the disks are full. Reads still work."
    if facts.split_brain:
        yield (
            f"{count(facts.split_brain, 'file or folder', 'files or folders')} cannot be opened because of a"
            " split-brain."
        )
    if damaged := [copy for one in sets for copy in one.damaged]:
        files = count(sum(copy.damaged for copy in damaged), "file is", "files are")
        yield f"{files} damaged on {first_few([*map(place, damaged)], 3)}."
    if not (gone or unsure):
        rest = "All other" if facts.full or facts.split_brain or damaged else "All"
        yield f"{rest} files are available" + ("." if weak else f", with {sets[0].layout} in sync.")
    elif len(gone) + len(unsure) < len(sets):
        yield (
            "PVCs whose home is another replica set work as usual."
            f" {'In' if gone else 'If those files cannot be used, then in'} spread PVCs, listings fail, and"
            " so do many creates and renames."
        )
    if weak:
        yield _weak(weak, sets)


def _weak(weak: Sequence[Set], sets: tuple[Set, ...]) -> str:
    which = numbers(weak, sets)
    if len(weak) > 1:
        worst = min(weak, key=lambda one: (sum(not copy.arbiter for copy in one.in_sync), len(one.in_sync)))
        return f"Some copies are out of sync in {which}. Each has at least {worst.tally}."
    (one,) = weak
    said = f"{which[0].upper()}{which[1:]} has {one.tally}"
    match one.critical:
        case ():
            return f"{said}."
        case (only,):
            return f"{said}, on {place(only)}: if that fails too, its files cannot be used."
        case _:
            return f"{said}: if one more node fails, its files cannot be used until it is back."


def _heal(sets: tuple[Set, ...]) -> Iterator[str]:
    yield " ".join(("Wait for the copies to heal automatically.", *_keep(sets)))
    yield from _move(sets)


def _move(sets: tuple[Set, ...]) -> Iterator[str]:
    copies = (copy for replica_set in sets for copy in replica_set.copies)
    if away := next((copy.node_name for copy in copies if copy.node_name and not copy.node_answers), ""):
        yield (
            f"Node {away} does not answer. A storage node on a cloud's disk moves by itself within about 15"
            f" minutes. If you are sure that the machine is off, this is faster: {take_out_of_service(away)}"
        )


def _keep(sets: tuple[Set, ...]) -> Iterator[str]:
    """What not to do while copies are missing."""
    if last := [place(copy) for one in sets for copy in one.critical]:
        named = first_few(last, 3)
        yield f"Do not stop or drain {named} before the other copies are in sync."


def _bring_back(sets: tuple[Set, ...]) -> Iterator[str]:
    gone = [copy for replica_set in sets if replica_set.available is False for copy in replica_set.copies]
    for copy in [copy for copy in gone if copy.state is not CopyState.IN_SYNC][:5]:
        yield f"Bring back {place(copy)}: {copy.why or copy.state}"
    yield from _move(sets)
    if any(
        not any(copy.state in SERVES and not copy.arbiter for copy in replica_set.copies)
        for replica_set in sets
    ):
        yield "If all disks of a replica set are gone for good: kubectl gluster recover"


def _why_unknown(facts: Facts) -> Iterator[str]:
    yield from facts.unknown[:5]
    for one in facts.sets:
        if not one.in_sync:
            yield from (f"See {place(copy)}: {copy.why or copy.state}" for copy in one.copies)


def place(copy: Copy) -> str:
    node = f"storage node {copy.node}" if copy.node else copy.brick
    return f"{node} ({copy.node_name})" if copy.node_name else node


def numbers(some: Sequence[Set], of: tuple[Set, ...]) -> str:
    """Names sets by number, or counts them if a list would be too long."""
    if len(some) == len(of) > 1:
        return f"all {len(of)} replica sets"
    if len(some) > 5:
        return f"{len(some)} of {len(of)} replica sets"
    return f"replica set{'s' if len(some) > 1 else ''} {', '.join(str(one.number) for one in some)}"
