"""Measures `pulumi up` of the shipped settings on a lab of its own (`make bench`, `deploy`)."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from statistics import median_low
from typing import Final

from bench.sidecars import scratch
from lab.cluster import Lab
from tests.e2e.harness import Stack, new_stack

NODES: Final = 4
ROUNDS: Final = 3


def processor_seconds() -> float:
    """Returns the CPU time of the whole host, which runs all of the lab's machines."""
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def cost_of_up(stack: Stack) -> tuple[float, float]:
    """Returns its seconds, and the CPU time of the host in them."""
    began, spent = time.monotonic(), processor_seconds()
    stack.up()
    return time.monotonic() - began, processor_seconds() - spent


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    with scratch() as state, scratch() as project:
        lab = Lab(state)
        try:
            lab.up(partial(print, file=sys.stderr, flush=True))
            stack = replace(new_stack(lab, project), quick=False)
            stack.set(nodeCount=NODES)
            first = cost_of_up(stack)
            again = median_low(cost_of_up(stack) for _ in range(ROUNDS))
        finally:
            lab.down()
    for what, (seconds, spent) in ((f"of {NODES} nodes", first), ("without a change", again)):
        say(f"`pulumi up` {what}: {seconds:.1f} s, with {spent:.1f} s of CPU on {os.cpu_count()} cores")
