"""One run of pytest, with what it needs beyond `make prepare`."""

import os
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from lab.paths import CHECKOUT

ON_REAL_PARTS = ("-m", "lab")
SIDE_BY_SIDE = (*ON_REAL_PARTS, "-n", "4", "--dist", "loadfile")
"""These tests wait more than they work, so four workers share two cores."""


@dataclass(frozen=True)
class Run:
    paths: Sequence[str]
    options: Sequence[str] = ON_REAL_PARTS
    environment: Mapping[str, str] = field(default_factory=dict)
    prepare: Callable[[], Mapping[str, str] | None] = lambda: None
    """Builds or installs something, and may return more variables. Raises LabError."""

    def passes(self, *more):
        """Raises LabError."""
        prepared = self.prepare() or {}
        variables = {**os.environ, **self.environment, **prepared}
        # The Makefile's is relative, and Python refuses that inside a node. pytest has its own setting.
        variables.pop("PYTHONPATH", None)
        command = [sys.executable, "-m", "pytest", "--durations=10", *self.options, *more, *self.paths]
        return subprocess.run(command, cwd=CHECKOUT, env=variables).returncode == 0


def files(*patterns):
    """Returns the paths that match in `tests/`."""
    return [
        str(file.relative_to(CHECKOUT)) for one in patterns for file in sorted(CHECKOUT.glob(f"tests/{one}"))
    ]
