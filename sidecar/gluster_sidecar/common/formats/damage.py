"""What a storage node reports about files that fail their checksums. Pure."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.codec import decode, encode

NAMED: Final = 20
"""The most paths in each list."""
PATH_BYTES: Final = 500


@dataclass(frozen=True, slots=True)
class Damage:
    files: int = 0
    """The number of files whose copy on this node fails its checksums now."""
    stuck: int = 0
    """Those of them that have no verified copy to be repaired from."""
    paths: tuple[str, ...] = ()
    """The first few of the stuck files."""
    repaired: int = 0
    """The number of repairs on this disk so far."""
    repaired_paths: tuple[str, ...] = ()
    """The latest few, the newest last."""
    verified: int | None = None
    """When the last whole verification began, in seconds since the epoch."""

    def text(self) -> str:
        return json.dumps(encode(self))

    def repaired_since(self, earlier: Damage) -> tuple[str, ...]:
        """
        >>> Damage(repaired=7, repaired_paths=("/a", "/b", "/c")).repaired_since(Damage(repaired=5))
        ('/b', '/c')
        """
        return self.repaired_paths[earlier.repaired - self.repaired :] * (self.repaired > earlier.repaired)


def parse_damage(text: str | None) -> Damage | None:
    """Returns None if nothing is reported, or nothing readable."""
    try:
        return decode(Damage, json.loads(text or ""))
    except ValueError:
        return None
