"""What the command tells the Job. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

COMMAND: Final = ("python3", "-m", "gluster_sidecar.file_restore")
SNAPSHOT_FOLDER: Final = "/snapshot"
CLAIM_FOLDER: Final = "/pvc"


@dataclass(frozen=True, slots=True)
class FileOrder:
    title: str
    snapshot: str
    names: tuple[str, ...] = ()
    into: tuple[str, ...] = ()
    """The folder that gets the last of `names`; empty for the one that it was in."""
    overwrite: bool = False
