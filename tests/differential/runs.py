"""Many sequences, each in a claim of its own.

DIFFERENTIAL_SEED=N takes other sequences. DIFFERENTIAL_MINUTES=N goes on with the next seeds for that long.
"""

import itertools
import os
import time
from collections import Counter, defaultdict
from contextlib import ExitStack, suppress
from pathlib import Path

from gluster_sidecar.claims.meter import Meter
from gluster_sidecar.contract.claims import directory
from hypothesis import Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

from tests.differential.comparison import Comparison, Side
from tests.differential.sequences import Sequence
from tests.integration.claims import MIB
from tests.integration.commands import wait_for
from tests.sharing.remote import Remote

CALLS = Path(__file__).with_name("calls.py").read_text()
STEPS = 50
REPORT_SECONDS = 60
"""Clients report their charges each second. A wrong usage stays, because nothing counts the claims here."""


class Run:
    def __init__(self, claims, mounts, local_folder, processes):
        self.claims, self.mounts, self.local_folder, self.processes = claims, mounts, local_folder, processes
        self.counts = Counter()
        self.differences = defaultdict(list)
        self.usages = []

    def begin(self, has_acls, umask):
        self.record = self.claims.new(64 * MIB)
        claim, local = Side(self.processes[:2]), Side(self.processes[2:])
        for process, mount in zip(claim.processes, self.mounts[has_acls], strict=True):
            process.enter(f"{mount}/{directory(self.record.shown)}/top", umask)
        for process in local.processes:
            process.enter(f"{self.local_folder}/{self.record.id}/top", umask)
        self.counts["sequences"] += 1
        both = Comparison(claim, local, has_acls, self.counts)
        both.trace.append(f"seed {self.seed}, {'with' if has_acls else 'without'} acl, umask {umask:03o}")
        return both

    def end(self, both, has_exact_usage):
        if has_exact_usage:
            self.usages.append(
                (Meter(self.claims.provisioner.store.folder(self.record.id)), both.usage(), both.trace)
            )

    def note(self, kind, details, trace):
        self.differences[kind].append([*trace, details])

    def play(self, number, sequences):
        self.seed = number
        chosen = settings(
            max_examples=sequences, stateful_step_count=STEPS, phases=[Phase.generate], database=None
        )
        run_state_machine_as_test(seed(number)(lambda: Sequence(self)), settings=chosen)

    def compare_usages(self):
        self.counts["usages compared"] = len(self.usages)

        def all_agree():
            self.usages = [row for row in self.usages if row[0].used() != row[1]]
            return not self.usages

        with suppress(AssertionError):
            wait_for("the meters have all charges", all_agree, REPORT_SECONDS)
        for meter, expected, trace in self.usages:
            self.note("the usage differs", f"{meter.used()} bytes, and on ext4 {expected}", trace)

    def report(self):
        """The counts, and the shortest sequence for each kind of difference."""
        calls = sum(count for name, count in self.counts.items() if name.startswith(("succeeded", "failed")))
        lines = [
            f"{calls} calls compared",
            ", ".join(f"{name} {count}" for name, count in sorted(self.counts.items())),
        ]
        for kind, traces in self.differences.items():
            lines += ["", f"== {len(traces)} x {kind}", *min(traces, key=len)]
        return "\n".join(lines)


def differences(claims, enter, mounts, local_folder, sequences):
    """Prints a report, and returns the kinds of differences.

    `enter` has the command that enters each of two machines. `mounts[has_acls]` has the place of the pods'
    client on each. `local_folder` is on the first, on ext4 with `noatime`.
    """
    with ExitStack() as stack:
        processes = [Remote(command, "/", CALLS) for command in (*enter, enter[0], enter[0])]
        for process in processes:
            stack.callback(process.stop)
        run = Run(claims, mounts, local_folder, processes)
        stack.callback(lambda: print(run.report()))
        end = time.monotonic() + 60 * float(os.environ.get("DIFFERENTIAL_MINUTES", 0))
        for number in itertools.count(int(os.environ.get("DIFFERENTIAL_SEED", 1))):
            run.play(number, sequences)
            if time.monotonic() > end:
                break
        run.compare_usages()
    return sorted(run.differences)
