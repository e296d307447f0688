"""Asks the daemon to check a file of its brick against the file's checksums (`daemon.checksums`)."""

from __future__ import annotations

from pathlib import Path
from typing import Final

SUSPECTS: Final = ".glusterfs/checksums/suspects"


def suspect(brick: str, gfid: str) -> None:
    """Raises OSError."""
    Path(brick, SUSPECTS).mkdir(parents=True, exist_ok=True)
    Path(brick, SUSPECTS, gfid).touch(0o600)
