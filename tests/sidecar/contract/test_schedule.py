"""Schedules mean what they mean to robfig/cron, which Kubernetes uses."""

from datetime import UTC, datetime

import pytest
from gluster_sidecar.contract import schedule

SATURDAY = datetime.fromisoformat("2026-03-07 15:10+03:00")


@pytest.mark.parametrize(
    ("text", "due"),
    [
        ("@hourly", "03-07 13:00"),
        ("@yearly", "01-01 00:00"),
        ("@every 1h30m", "03-07 13:40"),
        ("0 2 ? JUL Mon-Fri", "07-01 02:00"),
        ("0 2 * * 7", "03-08 02:00"),
        ("0 2 20 * tue", "03-10 02:00"),
        ("0 2 */2 * sun", "03-08 02:00"),
        ("0 2 */1 * tue", "03-10 02:00"),
        ("0 2 8,* * tue", "03-10 02:00"),
        ("0 2 * * 1/2", "03-09 02:00"),
        ("5-5/2 * * * *", "03-07 13:05"),
        ("*/100 1,,2, *-5 * *", "03-08 01:00"),
        ("0 0 31 4 mon", "04-06 00:00"),
        ("0 0 31 2 *", None),
    ],
)
def test_the_next_run(text, due):
    run = schedule.next_run(schedule.parse(text), SATURDAY)
    assert (run and f"{run.astimezone(UTC):%m-%d %H:%M}") == due


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("a b c d e", "'a' is no minute"),
        ("*/0 * * * *", "is no minute"),
        ("0 5-2 * * *", "is no hour"),
        ("0 0 L * *", "is no day"),
        ("0 0 * * 1#2", "is no weekday"),
        ("0 0 * * 5-7", "is no weekday from 0 to 6"),
        ("0 0 0 * * *", "five fields"),
        ("@every 2d", "such as 1h30m"),
        ("CRON_TZ=Europe/Berlin 0 2 * * *", "no time zone"),
    ],
)
def test_what_kubernetes_refuses_is_refused_with_its_cause(text, cause):
    with pytest.raises(ValueError, match=cause):
        schedule.parse(text)
