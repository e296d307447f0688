"""The periods whose changes may be lost under docs/failures.md ("When power goes") and docs/sharing.md.

Every other acknowledged change must survive. Pure.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import StrEnum

NAMES_SECONDS = 10.0
"""The "last seconds" for names and attributes. The journal is written every 5 s, which itself takes time."""
CONTENTS_SECONDS = 45.0
"""Linux writes back unsynced contents after 30 s, and checks for them every 5 s."""


class Durability(StrEnum):
    """The values of the `durability` setting."""

    SYNCED = "synced"
    ACKNOWLEDGED = "acknowledged"


class End(StrEnum):
    """The kinds of failure that lose data that was only in memory."""

    COPY = "a copy lost power"
    SET = "all copies of a set lost power"
    ALONE = "the copy that served alone lost power"
    CLIENT = "a client ended"


@dataclass(frozen=True)
class Ended:
    """A failure. The part was certainly up at `since` and certainly down at `until`."""

    since: float
    until: float
    what: End
    writer: str = ""
    """The writer whose client failed."""


@dataclass(frozen=True)
class Risk:
    """Changes that were acknowledged in these times, and not synced, may be undone."""

    until: float
    names_since: float
    """The start of the period for names and attributes. Equals `until` if none may be undone."""
    contents_since: float


def risks(durability: Durability, ended: Iterable[Ended], writer: str) -> Iterator[Risk]:
    """Yields the risks for one writer in time order."""
    for end in sorted(ended, key=lambda end: end.until):
        contents = end.since - CONTENTS_SECONDS
        if end.what is End.CLIENT:
            if end.writer == writer:  # "A client that dies takes its unsynced writes with it"
                yield Risk(end.until, end.until, contents)
        elif end.what is End.ALONE or (end.what is End.SET and durability is Durability.SYNCED):
            yield Risk(end.until, end.since - NAMES_SECONDS, contents)
        elif end.what is End.SET:
            yield Risk(end.until, end.until, contents)
        # A single copy that loses power is no risk: it heals from the others.
