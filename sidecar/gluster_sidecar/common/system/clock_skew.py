"""How far this Kubernetes node's clock has been from the API server's, which only the sidecar can see.

After a power cut, one node names a time, and the others search their disks for what has changed since. Each
widens that search by its own clock's error.
"""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from .run_files import SKEW_FILE, put


class Skew(NamedTuple):
    """In seconds, and never negative."""

    ahead: int = 0
    """At present."""
    behind: int = 0
    """The most since the pod started: files keep their times when the clock is set right."""


def read(file: Path = Path(SKEW_FILE)) -> Skew:
    try:
        return Skew(*map(int, file.read_text().split()))
    except (OSError, ValueError, TypeError):
        return Skew()


def record(seconds_ahead: int, file: Path = Path(SKEW_FILE)) -> None:
    """Raises OSError."""
    before = read(file)
    if (skew := Skew(max(seconds_ahead, 0), max(-seconds_ahead, before.behind))) != before:
        put(file, f"{skew.ahead} {skew.behind}")
