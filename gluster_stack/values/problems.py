"""An invalid value, and how a program refuses it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import pulumi

from gluster_stack.values.validators import format_value

ANY_VALUE: Final = "VALUE"
"""In place of a suggestion, where only the user can choose."""


@dataclass(frozen=True, slots=True)
class Problem:
    """An invalid value."""

    field: str
    value: object
    why: str
    mend: object
    """A valid value to suggest, or `ANY_VALUE`. In a mapping, None removes the key."""

    def explanation(self) -> str:
        """For a program's own arguments, which no command of Pulumi sets."""
        mend = self.mend
        if isinstance(mend, Mapping):
            mend = {key: item for key, item in mend.items() if item is not None}
        return self.why if mend == ANY_VALUE else f"{self.why}; {format_value(mend)} would do"


Say = Callable[[Problem], str]


def refuse(title: str, found: Sequence[Problem], say: Say) -> None:
    """Raises RunError, which Pulumi prints without a traceback, if anything was found."""
    if found:
        raise pulumi.RunError("\n".join([title, *(say(problem) for problem in found)]))
