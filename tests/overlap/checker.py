"""Asks Porcupine whether a history fits the model in lab/tools/linearizable/overlap."""

import json
import subprocess
from contextlib import contextmanager
from dataclasses import dataclass

from lab.tools import programs
from tests.overlap.calls import Call


@dataclass(frozen=True)
class Verdict:
    fits: bool
    misfit: Call | None
    """The first call that the longest order leaves out. Without it and without `fits`, the search gave up."""


@contextmanager
def checker():
    """Yields a function that takes the calls and the allowed differences, and returns a Verdict."""
    program, pipe = programs.linearizable(print).with_name("overlap"), subprocess.PIPE
    with subprocess.Popen([program], stdin=pipe, stdout=pipe, text=True) as process:

        def check(calls, allowed):
            history = {"calls": [vars(call) for call in calls], "allowed": list(allowed)}
            print(json.dumps(history), file=process.stdin, flush=True)
            answer = json.loads(process.stdout.readline())
            return Verdict(
                answer["result"] == "Ok", calls[answer["misfit"]] if answer["misfit"] >= 0 else None
            )

        yield check
