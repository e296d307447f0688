"""How long a probe took. The daemon writes it to a file, and the sidecar reads it at each scrape."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import Final

from . import clock
from .run_files import put

FRESH_SECONDS: Final = 30.0
"""Probes repeat every ten seconds or sooner. An older result means that the probe hangs or fails."""


def record(file: Path, seconds: float) -> None:
    """Never raises: a metric must not stop a probe."""
    with contextlib.suppress(OSError):
        put(file, f"{clock.now()} {seconds:.6f}")


def read(file: Path) -> float | None:
    """Returns None if no probe has succeeded recently."""
    try:
        at, seconds = map(float, file.read_text().split())
    except (OSError, ValueError):
        return None
    return seconds if 0 <= clock.now() - at < FRESH_SECONDS else None
