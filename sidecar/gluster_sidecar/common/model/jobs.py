"""A Job of the backups, the rehearsals or the scrub. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime


@dataclass(frozen=True, slots=True)
class Job:
    name: str
    version: str
    cron_job: str
    """Empty for the Job of a command."""
    created: datetime
    start_seconds: int
    failed_pods: int
    has_ended: bool
    failure: str
    """Why Kubernetes has given it up."""
    obstacle: str
    """Why it has no running pod; empty if it has one, or needs none."""
    not_started: str
    """Why the leader has ended it."""
