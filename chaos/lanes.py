"""Runs the lanes in parallel, and the faults of each lane in sequence."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from threading import Event

from chaos.schedule import Planned
from lab.errors import LabError

LOOK_SECONDS = 2.0
"""The pause between two checks of whether the next fault may begin."""
CLUSTER = "cluster"
"""The lane of the faults that hit the whole cluster."""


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

    def __str__(self) -> str:
        return f"{self.lane}: {self.kind}, {self.until - self.since:.0f} s{self.error and f': {self.error}'}"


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
            # The rest follows the recovery, so that the writers get work done between faults. Other lanes go
            # on meanwhile, hence the second check.
            if not self._recovers(over) or over.wait(plan.rest) or not self._recovers(over):
                return
            self.happened.append(inject(self.lane, plan.kind, self._fault(plan), plan.hold, over))
            say(str(self.happened[-1]))

    def _recovers(self, over: Event) -> bool:
        last = self.happened[-1] if self.happened else None
        while not self.well(last.until if last else 0.0):
            if over.wait(LOOK_SECONDS):
                return False
        if last:
            last.well = last.well or time.monotonic()
        return not over.is_set()

    @contextmanager
    def _fault(self, plan: Planned) -> Iterator[None]:
        """Chooses the victim only on entry, so that `inject` records a failure to find one."""
        with self.deed(plan):
            yield


def inject(
    lane: str, kind: str, fault: AbstractContextManager[None], seconds: float, over: Event
) -> Happened:
    """Holds a fault for `seconds`, or until the run is `over`."""
    this = Happened(lane, kind, time.monotonic())
    try:
        with fault:
            this.begun = time.monotonic()
            over.wait(seconds)
    except LabError as error:
        this.error = str(error)
    this.until = time.monotonic()
    this.begun = this.begun or this.until
    return this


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
