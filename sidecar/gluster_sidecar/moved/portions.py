"""`backup.portions.plan` of 0.3.0."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from gluster_sidecar.backup import portions


def plan(entries: Iterable[Mapping[str, Any]]) -> list[list[str]]:
    """Takes the nodes of `restic ls`, and returns the prefixes of each portion of small files."""
    rows = (portions.Row(node["path"], node.get("size", 0), str(node.get("inode")), True) for node in entries)
    parts = portions.divide(rows, portions.MOST_BYTES)
    small = [part.prefixes for part in parts if part.is_small and part.names >= portions.LEAST_FILES]
    return [[portions.EVERYTHING]] if small and len(parts) == 1 else small
