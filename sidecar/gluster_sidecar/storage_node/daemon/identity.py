"""glusterd's identity in the pool: read from its disk, or restored from the sidecar if the disk is blank."""

from __future__ import annotations

import json
import logging
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.contract import MemberKey

log = logging.getLogger(__name__)

NAMES_SECONDS: Final = 30
"""How long a node with state on its disk waits for the sidecar to write the host names. It then starts
without them, because the cluster must serve even while Kubernetes is down."""
MARKS_SECONDS: Final = 600
"""The same limit after a power cut, when other copies must first mark what this one may lack."""


def has_identity(state: Path) -> bool:
    info = state / "glusterd.info"
    return info.exists() and "UUID=" in info.read_text()


def await_start(state: Path, start_file: Path, stop: threading.Event, seconds: float = NAMES_SECONDS) -> None:
    """Waits for the sidecar's start file until `seconds` have passed or `stop` is set. With a blank
    disk there is no timeout: only the sidecar knows whether the node must get its old UUID back (invariant
    `blank-never-leads`)."""
    waited = 0.0
    while not start_file.exists() and not stop.is_set():
        if has_identity(state) and waited >= seconds:
            log.warning("no response from the sidecar for %d s: starting without its host names", seconds)
            return
        stop.wait(0.2)
        waited += 0.2
    if stop.is_set():
        return
    known: Mapping[str, Any] = json.loads(start_file.read_text())
    if not has_identity(state) and (uuid := known[MemberKey.UUID]):
        log.info("the blank disk of a known storage node gets its UUID %s back", uuid)
        version = known[MemberKey.OP_VERSION]
        works_at = f"operating-version={version}\n" if version else ""
        (state / "glusterd.info").write_text(f"UUID={uuid}\n{works_at}")
