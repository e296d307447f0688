"""Uses Porcupine to check that the operations of several machines on the same names are linearizable."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from chaos.history import Round
from lab.run import run
from lab.tools import programs

SECONDS = 1200.0
"""The timeout for all rounds. A round that takes more than 20 s counts as undecided."""


@dataclass(frozen=True)
class Judgement:
    rounds: int
    broken: tuple[str, ...] = ()
    """Rounds that are not linearizable."""
    undecided: tuple[str, ...] = ()
    """Rounds with too many unanswered operations to decide."""
    page: str = ""
    """HTML that shows the first broken round."""


def judge(rounds: Sequence[Round], say: Callable[[str], None]) -> Judgement:
    """Builds the checker first if need be. Raises LabError."""
    program = programs.linearizable(say)
    found = json.loads(run([str(program)], stdin=json.dumps(rounds), timeout=SECONDS))
    return Judgement(len(rounds), tuple(found["broken"]), tuple(found["undecided"]), found["page"])
