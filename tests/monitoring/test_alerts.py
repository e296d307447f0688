"""Checks with the real promtool that each alert fires for its cause."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final, NamedTuple

import pytest

from gluster_stack.monitoring import rules
from gluster_stack.monitoring.alerts import ALERTS
from tests.monitoring import promtool
from tests.monitoring.timeline import Timeline
from tests.sidecar.storage_node.planner.worlds import formed
from tests.sidecar.world import World

MINUTES: Final = 210


class Case(NamedTuple):
    alert: str
    fires: bool
    labels: dict[str, str]
    series: promtool.Series


def case(alert: str, *series: tuple[str, str], fires: bool = True, **labels: str) -> Case:
    """Each of `series` is a name with labels, and its values. This function adds the scrape labels."""
    scraped = {
        name.replace("}", ',namespace="default",pod="p"}')
        if "}" in name
        else f'{name}{{namespace="default",pod="p"}}': v
        for name, v in series
    }
    return Case(alert, fires, labels, scraped)


def always(value: float) -> str:
    return f"{value}x{MINUTES}"


SETS: Final = (
    ('gluster_set_copies_wanted{set="1"}', always(3)),
    ('gluster_brick_in_sync{set="1",gluster_node="1"}', always(1)),
)
DISK: Final = 'gluster_disk_{}{{gluster_node="2"}}'


def disk(what: str, free: str, used: float) -> tuple[tuple[str, str], ...]:
    return (DISK.format(f"free_{what}"), free), (DISK.format(f"used_{what}"), always(used))


LEADS: Final = ('gluster_sidecar_leader{gluster_node="1"}', always(1))
MOVES: Final = ("gluster_volume_moving_data", always(1))

CLAIM: Final = 'gluster_claim_{}_bytes{{claim_namespace="team",claim="files"}}'

CASES: Final = (
    *(
        case(
            "GlusterClaimNearlyFull",
            (CLAIM.format("size"), always(100)),
            (CLAIM.format("used"), always(used)),
            fires=used > 90,
            claim_namespace="team",
            claim="files",
        )
        for used in (90, 91)
    ),
    case(
        "GlusterSnapshotFailing",
        ('gluster_claim_schedule_failing{claim_namespace="team",claim="files"}', always(1)),
        claim_namespace="team",
        claim="files",
    ),
    case("GlusterSnapshotsStopped", ("gluster_claims_scheduled", "3x10")),
    case("GlusterSnapshotsStopped", ("gluster_claims_scheduled", "0x10"), fires=False),
    case("GlusterSnapshotsStopped", ("gluster_claims_scheduled", always(3)), fires=False),
    case("GlusterNoCopyInSync", ('gluster_set_copies_in_sync{set="1"}', always(0)), set="1"),
    case(
        "GlusterOneCopyLeft",
        *SETS,
        ('gluster_set_copies_in_sync{set="1"}', always(1)),
        ('gluster_brick_in_sync{set="1",gluster_node="2"}', always(0)),
        set="1",
        gluster_node="2",
    ),
    case(
        "GlusterCopyOutOfSync",
        *SETS,
        ('gluster_set_copies_in_sync{set="1"}', always(2)),
        ('gluster_brick_in_sync{set="1",gluster_node="2"}', always(0)),
        set="1",
        gluster_node="2",
    ),
    case(
        "GlusterCopyOutOfSync",  # the critical alert fires instead
        *SETS,
        ('gluster_set_copies_in_sync{set="1"}', always(1)),
        ('gluster_brick_in_sync{set="1",gluster_node="2"}', always(0)),
        fires=False,
    ),
    case("GlusterSetLost", ('gluster_troubles{kind="no_copy_left"}', always(1))),
    case("GlusterSplitBrain", ("gluster_volume_split_brain_entries", always(2))),
    case("GlusterHealsStuck", ("gluster_volume_unhealable_entries", always(2))),
    case(
        "GlusterRequestBlocked",
        ('gluster_blocked_request{machine="kn1",holder="kn2"}', always(1)),
        machine="kn1",
        holder="kn2",
    ),
    case(
        "GlusterDiskFails",
        ('gluster_node_part_up{gluster_node="2",part="disk"}', always(0)),
        gluster_node="2",
    ),
    case("GlusterDiskFull", *disk("bytes", always(2), 98), gluster_node="2"),
    case("GlusterDiskFull", *disk("bytes", always(4), 96), fires=False),
    case("GlusterDiskLow", *disk("bytes", always(9), 91), gluster_node="2"),
    *(
        case(
            "GlusterSharedDiskLow",
            *disk(what, always(free), 100 - free),
            (DISK.format("shared"), always(shared)),
            fires=bool(shared) and free < 25,
            gluster_node="2",
        )
        for what, free, shared in (("bytes", 24, 1), ("inodes", 24, 1), ("bytes", 25, 1), ("bytes", 24, 0))
    ),
    case("GlusterDiskFullSoon", *disk("bytes", f"3000-1x{MINUTES}", 9000), gluster_node="2"),
    case("GlusterDiskFullSoon", *disk("bytes", f"9000-1x{MINUTES}", 9000), fires=False),
    case("GlusterDiskFullSoon", *disk("bytes", f"3000-1x{MINUTES}", 9000), MOVES, fires=False),
    case(
        "GlusterCertificateEnds",
        ('gluster_node_certificate_seconds_left{gluster_node="2"}', always(20 * 86400)),
        gluster_node="2",
    ),
    case(
        "GlusterCertificateEnds",
        ('gluster_node_certificate_seconds_left{gluster_node="2"}', always(59 * 86400)),
        fires=False,
    ),
    *(
        case(
            "GlusterClockOff",
            ('gluster_machine_clock_offset_seconds{machine="kn3"}', always(seconds)),
            machine="kn3",
        )
        for seconds in (-20, 20)
    ),
    case("GlusterInodesLow", *disk("inodes", always(4), 96), gluster_node="2"),
    *(
        case(
            "GlusterDaemonDown",
            (f'gluster_node_part_up{{gluster_node="2",part="{part}"}}', always(0)),
            gluster_node="2",
            part=part,
        )
        for part in ("glusterd", "heal_daemon")
    ),
    *(
        case(
            "GlusterPartHangs",
            ('gluster_node_part_hung{gluster_node="2",part="brick"}', values),
            gluster_node="2",
            part="brick",
        )
        for values in (always(1), " ".join(["0x9 1x1"] * (MINUTES // 12)))
    ),
    case("GlusterNodesMissing", ("gluster_members_wanted", always(4)), ("gluster_members_joined", always(2))),
    case(
        "GlusterNodesMissing",
        ("gluster_members_wanted", always(4)),
        ("gluster_members_joined", always(2)),
        MOVES,
        fires=False,
    ),
    case("GlusterShrinkStuck", ("gluster_members_leaving", always(2))),
    case("GlusterShrinkStuck", ("gluster_members_leaving", always(2)), MOVES, fires=False),
    case("GlusterRollStuck", ("gluster_pods_outdated", always(3))),
    case("GlusterNeedsOperator", ('gluster_troubles{kind="blocked"}', always(1)), kind="blocked"),
    case("GlusterNeedsOperator", ('gluster_troubles{kind="split_brain"}', always(1)), fires=False),
    *(
        case(f"Gluster{what.title()}Overdue", (f"gluster_{what}_overdue", always(value)), fires=bool(value))
        for what in ("backup", "rehearsal")
        for value in (0, 1)
    ),
    *(
        case(
            f"Gluster{what.title()}Failed", (f"gluster_{what}_{gauge}", always(1)), fires=gauge == "given_up"
        )
        for what in ("backup", "rehearsal")
        for gauge in ("failed", "given_up")
    ),
    case("GlusterNoLeader", ('gluster_sidecar_leader{gluster_node="1"}', always(0))),
    case(
        "GlusterLeaderChangesOften",
        ('gluster_sidecar_leader{gluster_node="1"}', " ".join(["0x4 1x4"] * (MINUTES // 10))),
    ),
    case("GlusterSidecarBlind", ("gluster_sidecar_observation_age_seconds", always(301)), pod="p"),
    case("GlusterStateUnknown", LEADS),
    case("GlusterStateUnknown", LEADS, ('gluster_set_copies_in_sync{set="1"}', always(3)), fires=False),
    case("GlusterMetricsMissing"),
    case("GlusterMetricsMissing", LEADS, fires=False),
)


def told(text: str, labels: dict[str, str]) -> str:
    return re.sub(r"{{ \$labels\.(\w+) }}", lambda found: labels[found[1]], text)


def expected(one: Case) -> list[dict[str, Any]]:
    if not one.fires:
        return []
    rule = next(rules.rule(alert) for alert in ALERTS if alert.name == one.alert)
    labels = {**one.labels, **rule["labels"]}
    if one.series:
        labels["namespace"] = "default"
    notes = {key: told(text, one.labels) for key, text in rule["annotations"].items()}
    return [{"exp_labels": labels, "exp_annotations": notes}]


@pytest.mark.tools
def test_each_alert_fires_for_its_reason_and_not_at_once(tmp_path: Path) -> None:
    assert {one.alert for one in CASES if one.fires} == {alert.name for alert in ALERTS}
    after = {alert.name: f"{alert.minutes + 80}m" for alert in ALERTS}
    tests = [
        {
            **promtool.series(one.series),
            "name": f"{one.alert} {number}",
            "alert_rule_test": [
                {"alertname": one.alert, "eval_time": "4m", "exp_alerts": []},
                {"alertname": one.alert, "eval_time": after[one.alert], "exp_alerts": expected(one)},
            ],
        }
        for number, one in enumerate(CASES)
    ]
    assert promtool.check_alerts(tmp_path, tests) == ""


def roll(world: World) -> None:
    world.retemplate("new")
    world.want(1, 2, 3, 4)


def grow(world: World) -> None:
    world.add_nodes(5, 6)
    world.want(1, 2, 3, 4, 5, 6)


def shrink(world: World) -> None:
    world.want(1, 2)


@pytest.mark.parametrize("change", [roll, grow, shrink])
@pytest.mark.tools
def test_no_alert_fires_while_a_planned_change_goes_well(
    change: Callable[[World], None], tmp_path: Path
) -> None:
    """The planner carries out the change, and promtool gets the resulting gauges."""
    world = formed(1, 2, 3, 4)
    timeline = Timeline(world)
    timeline.run(5)
    change(world)
    timeline.run(6 * 60)
    assert world.decide().rule == "steady"
    assert world.done
    seen = f'count_over_time(ALERTS{{alertstate="firing"}}[{timeline.minute}m])'
    end = f"{timeline.minute - 1}m"
    tests = [
        {
            **promtool.series(timeline.series()),
            "promql_expr_test": [{"expr": seen, "eval_time": end, "exp_samples": []}],
        }
    ]
    assert promtool.check_alerts(tmp_path, tests) == ""
