"""Keeps pods from the volume while lost sets are recovered. They would take missing files for deleted ones,
and create new ones in the way of the restore."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from gluster_sidecar.common.formats.recovery import Phase, Recovery, parse_recovery
from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract import RECOVERY_ANNOTATION, backup
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use


class RecoveryGate:
    def __init__(self) -> None:
        self._recovery: Recovery | None = None
        self._is_known = False

    def follow(self, slices: Sequence[Object]) -> bool:
        """Returns whether the running clients must end: they remember the lost files. Raises ValueError."""
        if not slices:
            return False
        annotations: Iterable[Object] = (item["metadata"].get("annotations") or {} for item in slices)
        current = parse_recovery(max(marks.get(RECOVERY_ANNOTATION, "") for marks in annotations))
        before, was_known = self._recovery, self._is_known
        self._recovery, self._is_known = current, True
        if current is None or (before is not None and before.since == current.since):
            return False
        return was_known or current.is_running

    def require_open(self, use: Use) -> None:
        """Raises Refusal."""
        if (recovery := self._recovery) is None or not recovery.is_running:
            return
        if recovery.phase is not Phase.FILES or backup.SHOWS_CLAIMS not in use.options:
            why = "lost files are being recovered, see `kubectl gluster status`"
            raise Refusal(Code.UNAVAILABLE, f"volume {use.volume} is closed: {why}")
