"""Tells a PVC's owner what is wrong with its schedule: once for each cause, until that has passed."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from enum import StrEnum

from gluster_sidecar.common.kube.event_recorder import Event
from gluster_sidecar.csi.controller.wishes import Wishes


class Reason(StrEnum):
    """Of an Event."""

    INVALID = "SnapshotScheduleInvalid"
    PAUSED = "SnapshotSchedulePaused"
    FAILED = "ScheduledSnapshotFailed"
    OVERDUE = "ScheduledSnapshotOverdue"
    REMOVED = "ScheduledSnapshotRemoved"


@dataclass(slots=True)
class Troubles:
    post: Callable[[Event], None]
    _told: dict[str, dict[Reason, str]] = field(default_factory=dict)
    """By the PVC's UID."""

    def has(self, claim: Wishes) -> bool:
        return bool(self._told.get(claim.uid))

    def add(self, claim: Wishes, reason: Reason, message: str) -> None:
        told = self._told.setdefault(claim.uid, {})
        if told.get(reason) != message:
            told[reason] = message
            self.announce(claim, reason, message)

    def announce(self, claim: Wishes, reason: Reason, message: str) -> None:
        about = ("PersistentVolumeClaim", claim.namespace, claim.name, claim.uid)
        self.post(Event(*about, reason, message, warning=True))

    def end(self, claim: Wishes, *reasons: Reason) -> None:
        for reason in reasons:
            self._told.get(claim.uid, {}).pop(reason, None)

    def forget_others(self, uids: Collection[str]) -> None:
        self._told = {uid: told for uid, told in self._told.items() if uid in uids}
