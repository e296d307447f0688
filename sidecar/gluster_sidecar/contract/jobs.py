"""The Jobs of backups, rehearsals and scrubs, as the leader reports them. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import Final

from .objects import BACKUP
from .scrub import SCRUB

WORKLOADS: Final = (BACKUP, SCRUB)
"""The values of their label `name`."""
START_SECONDS: Final = 1800
"""How long a Job may be without a running pod: enough to add a machine and pull the image."""


@dataclass(frozen=True, slots=True)
class JobTrouble:
    name: str
    cron_job: str
    """Empty for the Job of a command."""
    why: str
    since: datetime
    """When the leader first saw it wait; for one that has failed, when it was created."""
    has_failed: bool = False
    """Whether Kubernetes has given it up. Otherwise it waits for its pod."""
    failed_pods: int = 0
