"""Lets Hypothesis draw histories, replays one, and shortens one that has shown a fault."""

import re
import sys
import textwrap
import time
from contextlib import closing

import hypothesis
from hypothesis import HealthCheck, Phase, stateful

from . import commands, draws, events
from .faults import Fault

BATCH = hypothesis.settings(
    # In a longer batch, Hypothesis would spend most of the time on small variations of earlier histories.
    max_examples=9,
    stateful_step_count=40,
    phases=[Phase.generate],
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.large_base_example],
    deadline=None,
    database=None,
    derandomize=False,
)


class CarelessOperator(stateful.RuleBasedStateMachine):
    """It has a single rule, because Hypothesis cannot weigh rules against each other."""

    def __init__(self, campaign):
        super().__init__()
        self.campaign, self.site = campaign, None

    @stateful.initialize(media_mib=draws.MEDIA_MIB)
    def begin(self, media_mib):
        self.site = self.campaign.begin(media_mib)

    @stateful.rule(move=draws.MOVES)
    def play(self, move):
        self.site.play(move)

    def teardown(self):
        if self.site:
            with closing(self.site):
                self.campaign.counts["histories"] += bool(self.site.moves)
                if isinstance(sys.exception(), Exception):
                    print(describe(self.site))
                elif not sys.exception():
                    _finish(self.site)


def play_batch(campaign, seed):
    """Raises Fault."""
    machine = hypothesis.seed(seed)(lambda: CarelessOperator(campaign))
    stateful.run_state_machine_as_test(machine, settings=BATCH)


def replay(campaign, media_mib, moves):
    """Raises Fault."""
    with closing(campaign.begin(media_mib)) as site:
        for move in moves:
            site.play(move)
        _finish(site)
    return site


def shortened(fault, seconds):
    """Leaves out halves of its history, then quarters and so on, while the same kind of fault remains."""
    end, length = time.perf_counter() + seconds, len(fault.site.moves)
    while length := length // 2:
        for start in reversed(range(0, len(fault.site.moves) - 1, length)):
            if time.perf_counter() > end:
                return fault
            site = fault.site
            try:
                replay(site.campaign, site.media_mib, site.moves[:start] + site.moves[start + length :])
            except Fault as again:
                fault = again if again.kind == fault.kind else fault
    return fault


def describe(site):
    """The part after `History:` is what `parse` reads."""
    lines = []
    for command in site.commands:
        lines.append(f"$ kubectl gluster {' '.join(command.words)}  # exit code {command.code}")
        if command.interrupted_at:
            lines.append(f"  # {command.mishap.kind} before: {command.interrupted_at}")
        is_unwatched = command.interrupted_at and command.mishap.kind == "close"
        for process in command.processes if is_unwatched else command.processes[:1]:
            lines.append(textwrap.indent(process.output.rstrip(), "  "))
    return "\n".join(
        [*lines, "History:", f"{site.media_mib}, [", *(f"    {move}," for move in site.moves), "]"]
    )


def parse(text):
    return eval(text, vars(events) | vars(commands))


def _finish(site):
    """Some losses show only when the trash has expired."""
    while site.cluster.paused:  # a command that has waited for another may reach its own pause only now
        site.play(events.Resume())
    site.play(commands.Recover(flags="--yes", restores=False))
    site.require(site.cluster.storage.admits(), "dead-end", "the recovery cannot be ended")
    site.play(events.Wait(days=9))
    for command in site.commands:
        for error in re.findall(r"(?m)^kubectl gluster: (.*)", command.output):
            site.campaign.errors[re.sub(r"\S*[\d/]\S*", "_", error)[:150]] += 1
    for process in (process for command in site.commands for process in command.processes):
        is_crash = "Traceback" in process.output and "KeyboardInterrupt" not in process.output
        site.require(not is_crash, "crash", process.output)
