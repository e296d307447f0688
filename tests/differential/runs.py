"""Many sequences, each in a claim of its own.

DIFFERENTIAL_SEED=N takes other sequences. DIFFERENTIAL_MINUTES=N goes on with the next seeds for that long.
DIFFERENTIAL_EVENTS=resize,crash takes only these kinds of events.
DIFFERENTIAL_SNAPSHOTS=N takes so many beside a sequence. They share files, and are compared at its end.
"""

import errno
import itertools
import os
import sys
import time
from collections import Counter
from contextlib import ExitStack, nullcontext
from pathlib import Path
from random import Random

from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.store.records import State
from gluster_sidecar.contract.claims import directory
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.holder.targets import client_options

from tests.differential.comparison import ROOT, Comparison, Side, kept_by_snapshot
from tests.differential.events import KINDS, KINDS_AT_HOME, Event, Maintenance, frozen
from tests.differential.sequences import Sequence
from tests.integration.bare import await_bricks
from tests.integration.claims.provisioned import MIB, A, mount_for
from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import held_mount
from tests.integration.sharing.pools import CLIENTS
from tests.sharing.remote import Remote

CALLS, NEIGHBOUR = (Path(__file__).with_name(name).read_text() for name in ("calls.py", "neighbour.py"))
MOUNTS = {True: ("/acl-a", "/acl-b"), False: ("/plain-a", "/plain-b")}
OPTIONS = {True: ("gid-timeout=0", "acl"), False: ("gid-timeout=0",)}
"""One process acts for all users: see "changed groups" in `allowed`."""
PRINTED_LINES = 30
REPORT_SECONDS = 60
"""Clients report their charges each second. A wrong usage stays, because nothing counts the claims here."""


class Run:
    """Each of the two `machines` gets clients of its own. `local_folder` is on ext4 of the first."""

    def __init__(self, stack, claims, machines, local_folder):
        self.stack, self.claims, self.machines, self.local_folder = stack, claims, machines, local_folder
        self.store = claims.provisioner.store
        self.counts, self.differences, self.usages = Counter(), Counter(), []
        self.random = Random()
        for has_acls, places in MOUNTS.items():
            for machine, place in zip(machines, places, strict=True):
                self.mount(machine, place, OPTIONS[has_acls])
        claims.pool.shell(machines[0], f"mount -o remount,noatime $(findmnt -no TARGET -T {local_folder})")
        self.processes = [self.start(machine, CALLS) for machine in (*machines, machines[0], machines[0])]

    def mount(self, machine, place, options):
        mount_for(self.claims.pool, machine, directory("any"), place, self.claims.bricks, options)

    def start(self, machine, program):
        process = Remote(self.claims.pool.enter(machine), "/", program)
        self.stack.callback(process.stop)
        return process

    def begin(self, has_acls, umask):
        self.record = self.claims.new(256 * MIB)
        self.folders = [f"{mount}/{directory(self.record.shown)}" for mount in MOUNTS[has_acls]]
        self.folders += 2 * [f"{self.local_folder}/{self.record.id}"]
        for process, folder in zip(self.processes, self.folders, strict=True):
            process.enter(f"{folder}/top", umask)
        self.counts["sequences"] += 1
        claim, local = Side(self.processes[:2]), Side(self.processes[2:])
        both = Comparison(claim, local, has_acls, self.next_event(has_acls), self.counts, self.note)
        both.log(f"seed {self.seed}, {both.event.kind}, {self.folders[0]}, umask {umask:03o}")
        return both

    def next_event(self, has_acls):
        return Event("quiet")

    def start_event(self, both):
        both.event.start(both)

    def freezer(self, both):
        """Returns a context that may freeze the client of the machine whose turn it is now."""
        return nullcontext()

    def end(self, both):
        for process in self.processes:
            process.enter("/", 0)  # closes all
        self.end_event(both)
        self.claims.pool.inside(self.machines[0], "rm", "-r", self.folders[2])
        self.usages.append((self.record, both, time.monotonic() + REPORT_SECONDS))
        self.compare_usages()

    def end_event(self, both):
        both.event.finish()

    def compare_usages(self):
        """Removes each claim afterwards, so that a rebalance has little else to move. Returns whether no
        claim is left."""
        waiting, self.usages = self.usages, []
        for record, both, deadline in waiting:
            if both.has_exact_usage and (used := Meter(self.store.folder(record.id)).used()) != both.usage():
                if time.monotonic() < deadline:
                    self.usages.append((record, both, deadline))
                    continue
                self.note("the usage differs", f"{used} bytes instead of {both.usage()}", both.trace)
            self.counts["usages compared"] += both.has_exact_usage
            self.remove(record, both)
        return not self.usages

    def remove(self, record, both):
        try:
            self.store.remove(self.store.move(record, State.REMOVING))
        except OSError as error:
            self.note("the claim cannot be removed", str(error), both.trace)

    def note(self, kind, details, trace):
        """Prints the last calls at once, and saves all. pytest-xdist passes only stderr on."""
        self.differences[kind] += 1
        file = self.claims.pool.folder / f"difference-{self.differences.total()}.txt"
        file.write_text("\n".join([*trace, f"{kind}: {details}\n"]))
        events = [line for line in trace[1:-PRINTED_LINES] if " -- " in line]
        lines = [trace[0], *events, f"... see {file}", *trace[1:][-PRINTED_LINES:]]
        print(f"\n== {kind}: {details}", *lines, sep="\n", file=sys.stderr, flush=True)

    def play(self, number, sequences):
        self.seed = number
        for index in range(sequences):
            self.random.seed(f"{number}.{index}")
            Sequence(self).play()

    def play_seeds(self, first_seed, sequences, is_enough=None):
        """Prints the counts, and returns the kinds of differences."""
        end = time.monotonic() + 60 * float(os.environ.get("DIFFERENTIAL_MINUTES", 0))
        try:
            for number in itertools.count(int(os.environ.get("DIFFERENTIAL_SEED", first_seed))):
                self.play(number, sequences)
                if is_enough(self) if is_enough else time.monotonic() > end:
                    break
            wait_for("the meters have all charges", self.compare_usages)
        finally:
            print(self.report(), file=sys.stderr, flush=True)
        return sorted(self.differences)

    def report(self):
        calls = sum(count for name, count in self.counts.items() if name.startswith(("succeeded", "failed")))
        groups = {"in all": [f"calls {calls}"]}
        for key, count in sorted(self.counts.items()):
            group, _, name = key.rpartition(": ")
            groups.setdefault(group or "in all", []).append(f"{name} {count}")
        groups["differences"] = [f"{count} x {kind}" for kind, count in self.differences.items()] or ["none"]
        return "".join(f"\n{group}: {', '.join(counts)}" for group, counts in groups.items())


class RunBesideEvents(Run):
    """Its mounts are held as the CSI driver holds them. Two sequences in three have unrelated work too."""

    def __init__(self, stack, claims, kinds):
        self.holders, self.clients, self.kinds = {}, [(A, "/controller")], kinds
        for machine in CLIENTS:
            claims.pool.shell(machine, "umount /m /pods")
        super().__init__(stack, claims, CLIENTS, "/data")
        self.maintenance = Maintenance(claims, self.clients, self.counts, Random())
        self.neighbours, self.working = [self.start(machine, NEIGHBOUR) for machine in CLIENTS], []
        self.witness = self.start(A, CALLS)
        """Reads trees for snapshots. A process of the sequence would lose its locks by that."""

    def mount(self, machine, place, options):
        options = client_options(Use("", "data", directory("any"), options=options))
        self.holders[place] = self.stack.enter_context(held_mount(self.claims.pool, machine, options, place))
        self.clients.append((machine, place))
        await_bricks(self.claims.pool, machine, self.claims.bricks, place)

    def play(self, number, sequences):
        self.maintenance.random.seed(number)
        self.coming = iter(self.maintenance.random.sample(self.kinds, sequences))
        super().play(number, sequences)

    def next_event(self, has_acls):
        holders = [self.holders[place] for place in MOUNTS[has_acls]]
        if (kind := next(self.coming)) == "crash":  # it would take the last charges of earlier claims
            wait_for("the meters have all charges", self.compare_usages)
        return self.maintenance.event(kind, self.record, holders)

    def holder(self, both):
        return self.holders[MOUNTS[both.has_acls][both.machine]]

    def freezer(self, both):
        return frozen(self.holder(both), both) if both.event.kind == "frozen" else nullcontext()

    def start_event(self, both):
        if both.event.kind == "snapshot":
            both.keep_states(lambda: self.tree(self.folders[2]))
        self.working = self.neighbours if self.counts["sequences"] % 3 else []
        for machine, neighbour in enumerate(self.working):
            neighbour.work(f"{self.folders[machine]}/{'AB'[machine]}")
        super().start_event(both)

    def tree(self, folder):
        return kept_by_snapshot(self.witness.as_user(ROOT, "survey_below", f"{folder}/top"))

    def end_event(self, both):
        while self.working:
            neighbour, *self.working = self.working
            self.judge_work(both, *neighbour.finish())
        super().end_event(both)
        for snapshot, span in both.event.snapshots:
            if not both.has_differed:
                both.compare_snapshot(self.tree(f"{MOUNTS[True][0]}/{directory(snapshot.shown)}"), span)
            self.remove(snapshot, both)

    def judge_work(self, both, rounds, failures):
        self.counts["events: rounds of unrelated work"] += rounds
        for code, text in failures:
            both.has_exact_usage = False
            name = errno.errorcode.get(code, "a wrong result")
            if both.event.kind == "crash" and name in ("EIO", "ESTALE"):
                both.allow("call in a crash")
            elif both.event.bricks_leave and name == "ENOTCONN":
                both.allow("bricks leave")
            else:
                self.note(f"unrelated work gets {name}", text, both.trace)


def differences(claims, machines, local_folder, sequences):
    """On a volume to which nothing else happens."""
    with ExitStack() as stack:
        return Run(stack, claims, machines, local_folder).play_seeds(1, sequences)


def differences_beside_events(claims, first_seed, kinds=KINDS, is_enough=None):
    """Each seed has each of the `kinds` once. `is_enough` gets the run after each seed."""
    if chosen := os.environ.get("DIFFERENTIAL_EVENTS"):
        kinds = [kind for kind in chosen.split(",") if kind in (KINDS_AT_HOME if claims.has_homes else KINDS)]
        known = {*KINDS, *KINDS_AT_HOME}
        assert set(chosen.split(",")) <= known, f"DIFFERENTIAL_EVENTS is {chosen}, but the kinds are {known}"
    with ExitStack() as stack:
        return RunBesideEvents(stack, claims, kinds).play_seeds(first_seed, len(kinds), is_enough)
