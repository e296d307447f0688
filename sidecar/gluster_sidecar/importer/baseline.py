"""Tells an import which files of the PVC are only its own earlier copies.

Each run leaves a digest of all files' attributes. If the next finds the same, nobody else has changed any.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass

from gluster_sidecar.changes.entries import Entry
from gluster_sidecar.codec import decode, encode


@dataclass(frozen=True, slots=True)
class Baseline:
    source: str = ""
    digest: str = ""
    foreign_until: int = 0
    """The latest time of change of any file that is not known to be such a copy."""
    was_used: bool = False
    """Whether anything else has changed the PVC since its first import."""

    @classmethod
    def parse(cls, text: str, source: str) -> Baseline:
        with suppress(ValueError):
            if (baseline := decode(cls, json.loads(text))).source == source:
                return baseline
        return cls()

    def text(self) -> str:
        return json.dumps(encode(self))


def stamp(entry: Entry) -> tuple[object, ...]:
    """Changes with each change of a file, and is the same through any mount."""
    return (entry.names,) if entry.is_folder else (entry.names, entry.outline, entry.inode, entry.changed)


def digest(entries: Iterable[Entry]) -> str:
    total = hashlib.sha256()
    for entry in entries:
        total.update(ascii(stamp(entry)).encode())
    return total.hexdigest()[:32]
