"""How many snapshots of a PVC are kept, and which. Periods are in UTC, and a week begins on Monday. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Final

from .refusal import invalid

PERIODS: Final = {"hourly": timedelta(hours=1), "daily": timedelta(days=1), "weekly": timedelta(weeks=1)}
MOST_KEPT: Final = 500
EXAMPLE: Final = "hourly=24, daily=7, weekly=4"
_OFF: Final = ("off", "none", "false", "no", "never", "disabled", "0")
_MONDAY: Final = datetime(2001, 1, 1, tzinfo=UTC)
_NAME: Final = rf"(?:keep[-_ ]?)?({'|'.join(PERIODS)})"
_RULE: Final = re.compile(rf" *(?:{_NAME} *[=: ] *([0-9]{{1,9}})|([0-9]{{1,9}})[ x]*{_NAME})(?: *[,;]| |$) *")
_DECORATION: Final = re.compile("""(?:#.*|^---|[\\s"'{}\u2018\u2019\u201c\u201d\ufeff])+""")
"""What YAML, JSON and editors put around the words."""


@dataclass(frozen=True, slots=True)
class SnapshotSchedule:
    keep: Mapping[str, int]
    """By the names of `PERIODS`. It has no 0, and is empty if the schedule is off."""

    @staticmethod
    def parse(key: str, value: str) -> SnapshotSchedule:
        """Raises Refusal that names the key, the value and what is allowed.

        >>> [str(SnapshotSchedule.parse("snapshots", text)) for text in ("7 Daily; hourly: 24", "Off")]
        ['hourly=24, daily=7', '']
        """
        text, keep = _DECORATION.sub(" ", value.lower()).strip(), dict[str, int]()
        position, said = len(text) if text in _OFF else 0, f"{key}={value[:100]!r}"
        while position < len(text):
            if not (rule := _RULE.match(text, position)):
                raise invalid(f"{said} must say how many snapshots to keep, such as {EXAMPLE!r}, or be off")
            name, number, position = rule[1] or rule[4], int(rule[2] or rule[3]), rule.end()
            if name in keep:
                raise invalid(f"{said} names {name} twice: leave one out")
            if number > MOST_KEPT:
                raise invalid(f"{said} must keep at most {MOST_KEPT} {name} snapshots")
            keep[name] = number
        return SnapshotSchedule({name: keep[name] for name in PERIODS if keep.get(name)})

    def __str__(self) -> str:
        return ", ".join(f"{name}={number}" for name, number in self.keep.items())

    def due_after(self, taken: datetime) -> datetime:
        """Returns when the snapshot is due that follows one of that time."""
        period = min(PERIODS[name] for name in self.keep)
        return start_of(period, taken) + period

    def kept(self, times: Iterable[datetime]) -> set[datetime]:
        """Returns the newest, and the first of each of the last periods that have one. A period without a
        snapshot does not count, so none expires while no new one is taken."""
        newest_first = sorted(times, reverse=True)
        kept = set(newest_first[:1])
        for name, number in self.keep.items():
            firsts = {start_of(PERIODS[name], time): time for time in newest_first}
            kept.update([*firsts.values()][:number])
        return kept


def start_of(period: timedelta, time: datetime) -> datetime:
    return time - (time - _MONDAY) % period
