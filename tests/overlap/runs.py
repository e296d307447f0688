"""Many histories, each in a folder of its own.

OVERLAP_SEED=N is the seed of the first. OVERLAP_MINUTES=N goes on with the next seeds for that long.
"""

import itertools
import os
import time
from collections import Counter
from contextlib import contextmanager

from tests.overlap.checker import checker
from tests.overlap.draws import PROCESSES, Draw
from tests.overlap.histories import Fault, History
from tests.overlap.processes import PATIENCE, Process


def seeds(first, count):
    first = int(os.environ.get("OVERLAP_SEED", first))
    end = time.monotonic() + 60 * float(os.environ.get("OVERLAP_MINUTES", 0))
    return itertools.takewhile(
        lambda seed: seed < first + count or time.monotonic() < end, itertools.count(first)
    )


class Run:
    def __init__(self, name, machines, folder, allowed, check, patience):
        self.name, self.machines, self.folder = name, machines, folder
        self.allowed, self.check, self.patience = list(allowed), check, patience
        self.histories, self.calls, self.successes, self.waits, self.changes = (Counter() for _ in range(5))
        self.allowances = Counter(dict.fromkeys(allowed, 0))
        self.processes = []

    def stop_processes(self):
        while self.processes:
            self.processes.pop().stop()

    def verdict(self, calls):
        """The search is much shorter with nothing allowed, and most histories fit then."""
        strict = self.check(calls, [])
        return strict if strict.fits else self.check(calls, self.allowed)

    def play(self, seed):
        """Returns the history's Fault, or None."""
        self.processes = self.processes or [Process(n, n % 2, self.machines[n % 2]) for n in range(PROCESSES)]
        top = f"{self.folder}/{seed}"
        history = History(self.processes, top, self.verdict, self.patience)
        try:
            is_decided = history.play(Draw(seed))
        except Fault as fault:
            self.count(history, "bad")
            if any(process.is_busy for process in self.processes):
                self.stop_processes()
            return fault
        self.count(history, "good" if is_decided else "undecided")
        if is_decided:
            self.allowances.update(self.needed(history.calls))
        return None

    def bad_seeds(self, seeds):
        """Plays all, and prints each bad history at once. Returns their seeds by symptom."""
        bad = {}
        for seed in seeds:
            if fault := self.play(seed):
                print(f"\n== {time.strftime('%T')} {self.name}, seed {seed}: {fault}", flush=True)
                bad.setdefault(fault.symptom, []).append(seed)
        for symptom, its_seeds in bad.items():
            print(f"{self.name}: {symptom}: seeds {its_seeds}")
        assert self.histories["undecided"] <= self.histories.total() / 20, "the checker gives up too often"
        return bad

    def needed(self, calls):
        """Returns allowances that explain the history, and of which none can be left out."""
        needed = [] if self.check(calls, []).fits else self.allowed
        for key in needed.copy():
            if self.check(calls, fewer := [other for other in needed if other != key]).fits:
                needed = fewer
        return needed

    def count(self, history, verdict):
        self.histories[verdict] += 1
        self.calls.update(call.kind for call in history.calls)
        self.successes.update(call.kind for call in history.calls if call.result == "ok")
        self.changes.update(call.change for call in history.calls if call.change)
        self.waits.update(call.result for call in history.calls if call.waits)
        self.waits["standstills"] += history.standstills

    def report(self):
        rows = {
            f"{self.histories.total()} histories": self.histories,
            f"{self.calls.total()} calls": self.calls,
            f"{self.successes.total()} succeeded": self.successes,
            "requests that change a held lock": self.changes,
            "requests that may wait": self.waits,
            "histories that need an allowance": self.allowances,
        }
        return "\n".join(
            f"{self.name}: {title}: "
            + (", ".join(f"{key} {n}" for key, n in sorted(counts.items())) or "none")
            for title, counts in rows.items()
        )


@contextmanager
def running(name, machines, folder, allowed, patience=PATIENCE):
    """Yields a Run, and prints its counts. `machines` has the two commands that enter them."""
    with checker() as check:
        run = Run(name, machines, folder, allowed, check, patience)
        try:
            yield run
        finally:
            print(f"\n{run.report()}", flush=True)
            run.stop_processes()
