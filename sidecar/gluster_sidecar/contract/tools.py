"""The programs that `kubectl gluster` runs on a node. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True, slots=True)
class Done:
    """The answer of `BLAME`."""

    error: str = ""
    """The reason for a failure; empty on success."""


@dataclass(frozen=True, slots=True)
class Issued:
    """The answer of `ISSUE`, as PEM."""

    certificate_and_key: str = ""
    authorities: str = ""
    error: str = ""


TOGETHER: Final = ("sh", "-c", '"$@" 2>&1; true', "sh")
"""Turns a command's error messages into normal output. Otherwise a failure loses all output."""
INVENTORY: Final = "tools.inventory"
"""The module that lists a brick. Its arguments are the brick's path and a question."""
VERSIONS: Final = "tools.versions"
STATEDUMPS: Final = "tools.statedumps"
ISSUE: Final = "tools.certificate"
"""The module that signs a certificate. Its arguments are the client's name and the days."""
BLAME: Final = "daemon.blame"
RECOVER: Final = "recovery"


def module_command(module: str, *how: str) -> tuple[str, ...]:
    """Returns the command that runs a module of `gluster_sidecar`. `how` is a prefix, such as `IDLE`."""
    return (*TOGETHER, *how, "python3", "-m", f"gluster_sidecar.{module}")
