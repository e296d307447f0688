"""Runs the lanes in parallel, and the faults of each lane in sequence."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from threading import Event

from chaos.schedule import Planned
from lab.errors import LabError

LOOK_SECONDS = 2.0
"""The interval between checks of whether the next fault may begin."""


@dataclass
class Happened:
    """A fault. Times are seconds of the monotonic clock."""

    lane: str
    kind: str
    since: float
    """Just before it began."""
    begun: float = 0.0
    """When the fault had certainly begun."""
    until: float = 0.0
    well: float | None = None
    """When everything affected had recovered; None if the run ended earlier."""
    error: str = ""
    """Why the fault could not be injected or ended."""


@dataclass
class Runner:
    lane: str
    plans: Iterator[Planned]
    deed: Callable[[Planned], AbstractContextManager[None]]
    well: Callable[[float], bool]
    """Takes the time at which the last fault ended, and returns whether the next may begin."""
    happened: list[Happened] = field(default_factory=list)

    def run(self, over: Event, say: Callable[[str], None] = lambda line: None) -> None:
        for plan in self.plans:
            if over.wait(plan.rest) or not self._recovers(over):
                return
            self._carry_out(plan, over)
            last = self.happened[-1]
            say(
                f"{last.lane}: {last.kind}, {last.until - last.since:.0f} s{last.error and f': {last.error}'}"
            )

    def _recovers(self, over: Event) -> bool:
        last = self.happened[-1] if self.happened else None
        while not self.well(last.until if last else 0.0):
            if over.wait(LOOK_SECONDS):
                return False
        if last:
            last.well = time.monotonic()
        return not over.is_set()

    def _carry_out(self, plan: Planned, over: Event) -> None:
        this = Happened(self.lane, plan.kind, time.monotonic())
        self.happened.append(this)
        try:
            with self.deed(plan):
                this.begun = time.monotonic()
                over.wait(plan.hold)
        except LabError as error:
            this.error = str(error)
        this.until = time.monotonic()
        this.begun = this.begun or this.until


def run(
    runners: Sequence[Runner], seconds: float, say: Callable[[str], None] = lambda line: None
) -> list[Happened]:
    """Returns when the last fault has ended. If a runner fails, all stop and its error is raised. `say` is
    called after each fault."""
    over = Event()
    with ThreadPoolExecutor(len(runners)) as pool:
        lanes = [pool.submit(runner.run, over, say) for runner in runners]
        try:
            wait(lanes, seconds, FIRST_EXCEPTION)
        finally:
            over.set()
    for lane in lanes:
        lane.result()
    return sorted((one for runner in runners for one in runner.happened), key=lambda one: one.since)
