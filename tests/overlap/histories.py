"""Plays one history, and sees to it that each wait ends."""

import time
from dataclasses import replace

from tests.overlap.calls import Call, timeline
from tests.overlap.processes import readable

QUIET_SECONDS = 0.02
"""After this silence, the model is asked about those who wait. No verdict depends on it."""
WRONG_RESULT = "no order of the calls explains the results"
ENDLESS_WAIT = "a wait goes on although its lock is free"
HANG = "a call does not return"


class Fault(Exception):
    def __init__(self, kind, calls, culprit):
        super().__init__(f"{kind}: {culprit}\n{timeline(calls, culprit)}")
        self.kind, self.calls, self.culprit = kind, calls, culprit
        self.symptom = f"{kind} ({culprit.kind} -> {culprit.result})"


class History:
    def __init__(self, processes, top, check, patience):
        self.processes, self.top, self.check, self.patience = processes, top, check, patience
        self.calls = []
        self.standstills = 0
        """How often all processes were finished or rightly blocked."""

    def play(self, draw):
        """Returns whether the checker came to a verdict. Raises Fault."""
        self.random = draw.random
        self.run([draw.setup])
        self.run([[] for _ in draw.scripts])  # all enter the top folder
        self.run(draw.scripts)
        self.run([[Call("close")] for _ in draw.scripts])
        self.run([[Call("tree")], [Call("tree")]])
        return self.judge(self.calls)

    def judge(self, calls):
        verdict = self.check(calls)
        if verdict.misfit:
            raise Fault(WRONG_RESULT, calls, verdict.misfit)
        return verdict.fits

    def run(self, scripts):
        self.unclosed = self.processes[: len(scripts)]
        for process, script in zip(self.unclosed, scripts, strict=True):
            process.begin(self.top, script)
        silence = 0
        while busy := [process for process in self.processes if process.is_busy]:
            seconds = max(QUIET_SECONDS, silence / 2)
            if ready := readable(busy, seconds):
                self.calls += [call for process in ready for call in process.read()]
                silence = 0
                continue
            silence += seconds
            if all(process.pending and process.pending.waits for process in busy):
                self.end_standstill(busy, silence > self.patience)
            if silence > self.patience:
                calls = self.with_unfinished("pending")
                raise Fault(HANG, calls, calls[-1])

    def with_unfinished(self, result):
        now = time.monotonic_ns()
        unfinished = [process.pending for process in self.processes if process.pending]
        return self.calls + [replace(call, result=result, end=now) for call in unfinished]

    def end_standstill(self, waiters, is_overdue):
        """Helps only if the model blocks all waiters too. Otherwise one of them must get its lock unaided."""
        calls = self.with_unfinished("blocked")
        if misfit := self.check(calls).misfit:
            self.judge(self.with_unfinished("pending"))
            if is_overdue:
                raise Fault(ENDLESS_WAIT, calls, misfit)
            return
        self.standstills += 1
        if finished := [process for process in self.unclosed if not process.is_busy]:
            self.unclosed.remove(finished[0])
            finished[0].begin(self.top, [Call("close")])
        else:
            self.random.choice(waiters).signal()  # a deadlock that the draw has made
