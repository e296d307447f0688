"""One run: starts the writers, injects faults, waits for the cluster to heal, and checks the result."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from gluster_sidecar.contract.witnesses import is_witness

from chaos import flips, history, journal, lanes, locker, schedule, whole_cluster, workload
from chaos.check import check
from chaos.faults import ENDS, ENDS_PODS, OF_MACHINE, OF_SET, end_all
from chaos.lanes import Happened, Runner
from chaos.linearizability import Judgement, judge
from chaos.loss_windows import End, Ended, risks
from chaos.report import Report, WriterReport
from chaos.scan import Tree
from chaos.schedule import ALL, Lane, Planned
from chaos.states import Sample, states
from chaos.storage import Storage, WatchedSet, free_machines
from chaos.updates import updating
from lab.cluster import Lab
from lab.errors import LabError

WRITERS = 2

Say = Callable[[str], None]


class Scene(NamedTuple):
    """A cluster in use, ready for faults."""

    storage: Storage
    clients: workload.Workload
    samples: Sequence[Sample]
    """The status over time. It grows while the run lasts."""


def run(
    lab: Lab,
    project: Path,
    seconds: float,
    seed: str,
    say: Say,
    *,
    with_updates: bool = False,
    only: Collection[str] = ALL,
    resting_files: int = 0,
) -> Report:
    """Runs random faults for `seconds`, and then cuts all power. `project` is the stack's folder.

    `only` has the kinds of the random faults.
    Raises LabError unless the cluster is healthy and some machine has no brick.
    """

    def faults(scene: Scene) -> Sequence[Happened]:
        storage = scene.storage
        killed = whole_cluster.killed_updates(storage, updates) if with_updates else ()
        happened = [*whole_cluster.run(storage, killed, (), say)]
        happened += random_faults(scene, seconds, seed, say, only=only)
        return [*happened, *whole_cluster.run(storage, whole_cluster.blackout(storage), happened, say)]

    with updating(lab, project) as updates:
        return replace(under_writers(lab, faults, seed, say, resting_files), pending=updates.pending())


def random_faults(
    scene: Scene,
    seconds: float,
    seed: str,
    say: Say,
    most: Mapping[Lane, int] | None = None,
    only: Collection[str] = ALL,
) -> Sequence[Happened]:
    """Injects faults in all lanes for `seconds`, or until each lane has had its number in `most`."""
    try:
        return lanes.run(list(_runners(scene, seed, most or {}, only)), seconds, say)
    finally:
        end_all(scene.storage.lab)


def under_writers(
    lab: Lab, disturb: Callable[[Scene], Sequence[Happened]], seed: str, say: Say, resting_files: int = 0
) -> Report:
    """As `run`, with anything in place of the random faults. `disturb` returns the faults that it caused."""
    storage = Storage(lab)
    storage.wait_until_healthy()
    durability, sets = storage.durability(), storage.sets()
    # The sample app has a client, too: its machine comes last.
    machines = sorted(free_machines(lab, sets), key=storage.has_client)[:WRITERS]
    if not machines:
        raise LabError("every machine has a brick: the writers need one without (LAB_NODES, nodeCount)")
    folder = f"chaos-{seed}-{time.monotonic_ns()}"
    if resting_files:
        say(f"writing {resting_files:,} resting files")
    with workload.at_work(lab, machines, folder, resting_files) as clients, ExitStack() as sampling:
        storage.move_witnesses_off(machines)
        say(f"writers on machines {machines}; {len(sets)} replica sets")
        began = time.monotonic()
        samples = sampling.enter_context(storage.sampled())
        happened = disturb(Scene(storage, clients, samples))
        say(f"{len(happened)} faults have ended; waiting until all copies are in sync")
        ended = time.monotonic()
        try:
            storage.wait_until_healthy()
            healthy: float | None = time.monotonic() - ended
        except LabError as error:
            say(str(error))
            healthy = None
        found = workload.Found([None for _ in clients.writers])
        differences: tuple[str, ...] = ()
        hung = clients.hung(ended)
        sampling.close()
        until = time.monotonic()
        if hung:
            say(f"{' and '.join(hung)} had no answer since the last fault, so nothing is read")
        else:
            clients.stop()
            found = clients.found()
            say("comparing all copies")
            differences = storage.differences()
            for line in differences:
                say(line)
    took = tuple(ends(happened))
    at_risk = [(risk.names_since, risk.until) for risk in risks(durability, took, "")]
    logs = {client.name: client.log() for client in (*clients.all, clients.cleanup)}
    return Report(
        seed=seed,
        durability=durability,
        began=began,
        until=until,
        healthy_after=healthy,
        faults=happened,
        writers=[
            WriterReport.of(
                writer.name,
                events,
                check(events, tuple(risks(durability, took, writer.name)), tree, until),
                began,
            )
            for writer, tree in zip(clients.writers, found.writers, strict=True)
            for events in [journal.read(logs[writer.name])]
        ],
        shared=judged(clients, found.shared, (*at_risk, *without_a_set(happened)), say),
        differences=differences,
        states=states(samples, until),
        doubled=found.doubled,
        lock_tenures=locker.tenures(client.log() for client in clients.lockers),
        logs=logs,
        resting_files=0 if hung else resting_files,
        damaged=found.damaged,
    )


def judged(clients: workload.Workload, found: Tree | None, without: history.Periods, say: Say) -> Judgement:
    """Checks whether the contenders' operations are linearizable. `found` is None if nothing was read."""
    if found is None:
        return Judgement(rounds=0)
    logs = (contender.log() for contender in clients.contenders)
    return judge(history.rounds(logs, found, without, clients.cleanup.log()), say)


def ends(happened: Sequence[Happened]) -> Iterator[Ended]:
    """Yields the faults that lost data that was only in memory."""
    for one in happened:
        if what := ENDS.get(one.kind):
            yield Ended(one.since, one.begun, what, one.lane)


def without_a_set(happened: Sequence[Happened]) -> Iterator[tuple[float, float]]:
    """Yields the periods in which all copies of a set were down, or a client may not have reconnected."""
    for one in happened:
        if ENDS.get(one.kind) is End.SET:
            yield one.since, math.inf if one.well is None else one.well


def _runners(scene: Scene, seed: str, most: Mapping[Lane, int], only: Collection[str]) -> Iterator[Runner]:
    storage, clients, samples = scene
    sets = [WatchedSet(storage, samples, index, copies) for index, copies in enumerate(storage.sets())]

    def runner(
        name: str,
        lane: Lane,
        deed: Callable[[Planned], AbstractContextManager[None]],
        well: Callable[[float], bool],
    ) -> Runner:
        return Runner(
            name, islice(schedule.planned(lane, f"{seed} {name}", only), most.get(lane)), deed, well
        )

    def of_sets(group: Sequence[WatchedSet]) -> Runner:
        @contextmanager
        def deed(plan: Planned) -> Iterator[None]:
            # Not looked up again: another lane may have silenced the API server by now.
            which, hit = divmod(plan.victim, len(group[0].copies))
            with OF_SET[plan.kind](storage, group[which % len(group)].copies, hit):
                if plan.kind in (flips.ON_BRICK, flips.ON_IMAGE):
                    clients.read_resting_files()
                yield

        def well(since: float) -> bool:
            return False not in [watched.in_sync_after(since) for watched in group]

        return runner(f"set {'+'.join(str(one.index + 1) for one in group)}", Lane.SET, deed, well)

    @contextmanager
    def on(machine: int, plan: Planned) -> Iterator[None]:
        with OF_MACHINE[plan.kind](storage.lab, machine):
            yield
        if plan.kind == ENDS_PODS:
            clients.replace_pods(machine)

    def on_a_server(plan: Planned) -> AbstractContextManager[None]:
        machines = [copy.machine for one in sets for copy in one.copies]  # a drain moves a copy
        return on(machines[plan.victim % len(machines)], plan)

    # A witness shares its machine with another set, so a fault in each set could take two bricks of one.
    has_witnesses = is_witness(sets[0].copies[-1].node)
    yield from map(of_sets, [sets] if has_witnesses else [[one] for one in sets])
    for writer in clients.writers:
        writes = lambda last, writer=writer: writer.answered() > last  # noqa: E731
        yield runner(writer.name, Lane.CLIENT, partial(on, writer.machine), writes)
    yield runner("control", Lane.CONTROL, on_a_server, lambda _: True)
