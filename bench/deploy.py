"""Measures `pulumi up` of the shipped settings on a lab of its own (`make bench`, `deploy`)."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from functools import partial
from statistics import median
from typing import Final

from bench.sidecars import scratch
from lab.cluster import Lab
from tests.e2e.harness import Stack, new_stack

NODES: Final = 4
ROUNDS: Final = 3


def seconds_of_up(stack: Stack) -> float:
    began = time.monotonic()
    stack.up()
    return time.monotonic() - began


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    with scratch() as state, scratch() as project:
        lab = Lab(state)
        try:
            lab.up(partial(print, file=sys.stderr, flush=True))
            stack = new_stack(lab, project)
            stack.set(nodeCount=NODES)
            first = seconds_of_up(stack)
            again = median(seconds_of_up(stack) for _ in range(ROUNDS))
        finally:
            lab.down()
    say(f"`pulumi up` of {NODES} nodes: {first:.0f} s; without a change {again:.1f} s (median of {ROUNDS})")
