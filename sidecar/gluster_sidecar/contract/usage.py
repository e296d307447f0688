"""What a PVC's own namespace may know about it, as the value of `USAGE_ANNOTATION`. Pure."""

from __future__ import annotations

import json
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

RENEWAL: Final = timedelta(hours=1)
"""The controller writes it this often without a change, so that a reader can tell a dead controller."""
MOST_SNAPSHOTS: Final = 20


@dataclass(frozen=True, slots=True)
class Usage:
    at: datetime
    size: int | None = None
    """None for a static PVC, which has no quota."""
    used: int | None = None
    snapshots: tuple[str, ...] = ()
    """The first `MOST_SNAPSHOTS` of those that are ready."""
    snapshot_count: int = 0
    last_backup: datetime | None = None
    """When its last complete backup began."""
    is_withdrawn: bool = False
    has_outage: bool = False
    snapshot_costs: tuple[int | None, ...] = ()
    """The bytes that each of `snapshots` adds to the earlier ones."""
    snapshot_bytes: int | None = None
    """What all its snapshots take together."""

    def text(self) -> str:
        return json.dumps(encode(self), separators=(",", ":"))

    @staticmethod
    def parse(text: str) -> Usage | None:
        """Returns None for anything else: the PVC's owner can write the annotation too.

        >>> Usage.parse(""), Usage.parse('{"at": "2027-01-01T00:00:00"}'), Usage.parse("[" * 9999)
        (None, None, None)
        """
        try:
            usage = decode(Usage, json.loads(text))
        except (*MALFORMED_OBJECT_ERRORS, RecursionError):
            return None
        return usage if all(time.tzinfo for time in (usage.at, usage.last_backup or usage.at)) else None
