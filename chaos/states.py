"""The leader and the redundancy of each replica set over time, for the report's timeline. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import Any

Sample = tuple[float, Mapping[str, Any]]
"""A time, and the answer of `kubectl gluster status -o json`. It is empty if there was no answer."""


@dataclass(frozen=True)
class State:
    """A period in which one row of the timeline did not change."""

    row: str
    said: str
    reduced: bool
    """Whether the set had a copy that was not in sync."""
    since: float
    until: float


def states(samples: Sequence[Sample], until: float) -> tuple[State, ...]:
    """Returns the periods of all rows. A sample holds until the next one, and the last one `until`."""
    ends = [*(at for at, _ in samples[1:]), until]
    seen = [{row: rest for row, *rest in _rows(status)} for _, status in samples]
    found = []
    for row in dict.fromkeys(row for rows in seen for row in rows):
        for value, places in groupby(range(len(samples)), [rows.get(row) for rows in seen].__getitem__):
            run = list(places)
            if value:
                found.append(State(row, str(value[0]), bool(value[1]), samples[run[0]][0], ends[run[-1]]))
    return tuple(found)


def _rows(status: Mapping[str, Any]) -> Iterator[tuple[str, str, bool]]:
    if leader := status.get("leader"):
        yield "leader", f"node {leader['node']}", False
    for one in status.get("sets") or ():
        good, many = sum(copy["state"] == "in-sync" for copy in one["copies"]), len(one["copies"])
        yield f"set {one['number']}, copies in sync", f"{good}/{many}", good < many
