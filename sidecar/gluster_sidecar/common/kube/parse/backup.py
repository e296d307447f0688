"""The ConfigMap `gluster-backup`: the stack's settings and the jobs' report. Pure."""

from __future__ import annotations

import json
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from gluster_sidecar.codec import decode
from gluster_sidecar.contract import BACKUP_SETTINGS_ANNOTATION
from gluster_sidecar.contract.backup import REPORT_KEY, Outcome, Report
from gluster_sidecar.contract.backup_settings import BackupSettings


@dataclass(frozen=True, slots=True)
class BackupState:
    settings: BackupSettings
    report: Report
    since: datetime
    """When backups were switched on."""


def backup_state(item: dict[str, Any]) -> BackupState:
    """Raises one of `MALFORMED_OBJECT_ERRORS` for the settings. A report that is damaged, or about another
    repository, shows no good run."""
    meta = item["metadata"]
    settings = decode(BackupSettings, json.loads(meta["annotations"][BACKUP_SETTINGS_ANNOTATION]))
    try:
        report = decode(Report, json.loads((item.get("data") or {}).get(REPORT_KEY) or "{}"))
    except ValueError as error:
        damaged = Outcome(failure=f"its report cannot be read: {error}")
        report = Report(settings.repository, damaged, damaged)
    if report.repository != settings.repository:
        report = Report(settings.repository, running=report.running, ended=report.ended)
    return BackupState(settings, report, datetime.fromisoformat(meta["creationTimestamp"]))
