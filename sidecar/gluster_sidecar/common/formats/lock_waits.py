"""A line of `MemberKey.LOCK_WAITS`. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import Final

_LINE: Final = re.compile(r"(.+): (\S+) waits for (\S+)")


@dataclass(frozen=True, order=True)
class LockWait:
    """A request that is blocked on an internal lock of a brick."""

    path: str
    node_name: str = field(metadata={"stored": "machine"})
    holder: str
    """The Kubernetes node that has the lock."""

    def __str__(self) -> str:
        return f"{self.path}: {self.node_name} waits for {self.holder}"


def parse_lock_waits(text: str) -> tuple[LockWait, ...]:
    """Skips lines of another form.

    >>> parse_lock_waits("/a: b waits for c: kn1 waits for kn2\\ndamaged")
    (LockWait(path='/a: b waits for c', node_name='kn1', holder='kn2'),)
    """
    return tuple(LockWait(*found.groups()) for found in map(_LINE.fullmatch, text.splitlines()) if found)
