"""The schedules of CronJobs, in UTC. Pure.

cronsim parses and evaluates them. It follows Debian's cron and Kubernetes follows robfig/cron, so this module
translates where the two differ.
"""

from __future__ import annotations

import contextlib
import re
from datetime import UTC, datetime, timedelta
from typing import Final

from cronsim import CronSim, CronSimError

HOUR: Final = 3600
DAY: Final = 24 * HOUR
_NAMED: Final = {
    "hourly": "0 * * * *",
    "daily": "0 0 * * *",
    "midnight": "0 0 * * *",
    "weekly": "0 0 * * 0",
    "monthly": "0 0 1 * *",
    "yearly": "0 0 1 1 *",
    "annually": "0 0 1 1 *",
}
_FIELDS: Final = ("minute", "hour", "day", "month", "weekday")
_EVERY: Final = "@every "
_UNITS: Final = {"h": HOUR, "m": 60, "s": 1}
_AMOUNT: Final = r"([0-9]{1,6}(?:\.[0-9]+)?)([hms])"
_ANY: Final = r"[*?](?:-[^/]*)?"
"""Kubernetes ignores the end of a range that begins with a star."""


def parse(text: str) -> str:
    """Returns the schedule as a CronJob takes it. Raises ValueError with the cause.

    >>> parse(" 0  2 * * Mon-Fri"), parse("Daily")
    ('0 2 * * mon-fri', '0 0 * * *')
    """
    text = " ".join(text.lower().split())
    if text.startswith(("tz=", "cron_tz=")):
        raise ValueError("Kubernetes takes no time zone in it")
    # 7 is cron's other number for Sunday.
    text = re.sub(" 7$", " 0", _NAMED.get(text.removeprefix("@"), text))
    next_run(text, datetime.fromtimestamp(0, UTC))
    return text


def next_run(schedule: str, after: datetime) -> datetime | None:
    """Returns when a schedule from `parse` is next due; None for never. Raises ValueError."""
    if schedule.startswith(_EVERY):
        return after + timedelta(seconds=period(schedule))
    if len(words := schedule.split()) != len(_FIELDS):
        raise ValueError(f"it needs five fields ({', '.join(_FIELDS)})")
    minute, hour, day, month, weekday = map(_translated, _FIELDS, words)
    # If both are restricted, either one is enough. Debian's cron would take `*/2` for unrestricted.
    choices = [(day, weekday)] if "*" in (day, weekday) else [(day, "*"), ("*", weekday)]
    runs = []
    for day, weekday in choices:
        with contextlib.suppress(CronSimError, StopIteration):  # Kubernetes takes the 31st of February
            runs.append(next(CronSim(f"{minute} {hour} {day} {month} {weekday}", after.astimezone(UTC))))
    return min(runs, default=None)


def _translated(field: str, word: str) -> str:
    """Returns a star or a list of numbers, which mean the same to both."""
    items = [re.sub(f"^{_ANY}", "*", item) for item in word.split(",") if item]
    numbers = set[int]()
    for item in items or [word]:
        span = item.partition("/")[0]
        spanned, stepped = _numbers(field, span), _numbers(field, item)
        is_weekday = field == "weekday"
        if not stepped or (is_weekday and span != "*" and 7 in spanned):
            raise ValueError(f"{item[:20]!r} is no {field}{' from 0 to 6' * is_weekday}")
        # cronsim reads `5-5/2` as `5/2`, and its week goes on to a second Sunday.
        numbers |= (stepped & spanned if "-" in span else stepped) - ({7} if is_weekday else set())
    is_any = any(re.fullmatch(r"\*(/0*1)?", item) for item in items)
    return "*" if is_any else ",".join(map(str, numbers))


def _numbers(field: str, item: str) -> set[int]:
    """Returns none for an item that is wrong, or has one of cronsim's extensions `L` and `#`."""
    if not item or not item.isascii() or re.search("#|(?<!ju)l", item):
        return set()
    try:
        parsed = CronSim(
            " ".join(item if name == field else "*" for name in _FIELDS), datetime.fromtimestamp(0, UTC)
        )
    except CronSimError:
        return set()
    return set(getattr(parsed, f"{field}s"))


def period(schedule: str) -> int:
    """Returns the seconds in which a schedule from `parse` repeats. It may run many times within them.

    >>> [period(text) // HOUR for text in ("*/5 * * * *", "0 2,14 * * *", "0 2 1 * *", "@every 1h60m")]
    [1, 24, 744, 2]
    """
    if schedule.startswith(_EVERY):
        seconds = int(sum(float(number) * _UNITS[unit] for number, unit in re.findall(_AMOUNT, schedule)))
        if not (seconds and re.fullmatch(f"{_EVERY}({_AMOUNT}){{1,3}}", schedule)):
            raise ValueError("@every takes hours, minutes and seconds, such as 1h30m")
        return seconds
    _, hour, day, month, weekday = (word not in ("*", "?") for word in schedule.split())
    return 366 * DAY if month else 7 * DAY if weekday else 31 * DAY if day else DAY if hour else HOUR
