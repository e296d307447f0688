"""The Kubernetes nodes whose clocks are off, with the seconds that each is ahead. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable
from contextlib import suppress
from datetime import datetime

from gluster_sidecar.common.formats.clocks import REPEAT_SECONDS, parse_offset
from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract import CLOCKS_ANNOTATION, STATUS_NAME
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS


def reported_offsets(events: Iterable[Object], server_time: float) -> dict[str, int]:
    """Goes by the time of an Event's creation, the only one that is not from the clock in question."""
    reports = []
    for event in events:
        with suppress(*MALFORMED_OBJECT_ERRORS):
            created = datetime.fromisoformat(event["metadata"]["creationTimestamp"]).timestamp()
            if server_time - created < 2 * REPEAT_SECONDS:
                reports.append((created, str(event["source"]["host"]), parse_offset(event["message"])))
    newest = {node_name: seconds for _, node_name, seconds in sorted(reports)}
    return {node_name: seconds for node_name, seconds in newest.items() if seconds}


def published_offsets(maps: Iterable[Object]) -> dict[str, int]:
    """Returns none for an annotation that is missing or damaged."""
    for item in maps:
        with suppress(*MALFORMED_OBJECT_ERRORS):
            if item["metadata"]["name"] == STATUS_NAME:
                stored = json.loads(item["metadata"]["annotations"][CLOCKS_ANNOTATION])
                return {
                    node_name: seconds for node_name, seconds in stored.items() if isinstance(seconds, int)
                }
    return {}
