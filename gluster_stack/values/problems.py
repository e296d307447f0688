"""An invalid value, and how a program refuses it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

import pulumi


@dataclass(frozen=True, slots=True)
class Problem:
    """An invalid value."""

    field: str
    value: object
    why: str
    mend: object
    """A valid value to suggest."""


Say = Callable[[Problem], str]


def refuse(title: str, found: Sequence[Problem], say: Say) -> None:
    """Raises RunError, which Pulumi prints without a traceback, if anything was found."""
    if found:
        raise pulumi.RunError("\n".join([title, *(say(problem) for problem in found)]))
