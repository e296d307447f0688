"""What the controller writes onto PVCs, and what `kubectl gluster usage` makes of it."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from gluster_sidecar.cli.commands.usage import screen
from gluster_sidecar.contract import USAGE_ANNOTATION
from gluster_sidecar.contract.claims import Entry, Report, State
from gluster_sidecar.contract.pvc_metadata import Metadata, lasting
from gluster_sidecar.contract.usage import Usage
from gluster_sidecar.csi.controller.cluster import BoundClaim
from gluster_sidecar.csi.controller.usage_notes import MOST_WRITES, UsageNotes, usages
from gluster_sidecar.errors import ApiError

NOW, DAY = datetime(2027, 1, 4, tzinfo=UTC), timedelta(days=1)


class Claims:
    """PVCs by handle, without backups. A policy refuses changes in the namespace `locked`."""

    def __init__(self, *titles):
        self.claims = {title: BoundClaim(title, title, NOW) for title in titles}
        self._notes = UsageNotes(self, "gluster")

    def get(self, path):
        raise ApiError("not found", 404)

    def merge(self, path, change):
        if "/locked/" in path:
            raise ApiError("denied", 422)
        title, text = change["metadata"]["uid"], change["metadata"]["annotations"][USAGE_ANNOTATION]
        self.claims[title] = replace(self.claims[title], usage=text)
        self._written.append(title)

    def round(self, seconds, used=1):
        entries = tuple(Entry(title, State.READY, title, 100, used) for title in self.claims)
        self._written = []
        self._notes.round(Report(NOW + timedelta(seconds=seconds), 0, 0, 0, entries=entries), self.claims)
        return self._written


def test_a_pvc_is_written_seldom_and_again_if_its_owner_edits_the_text():
    claims = Claims("a/files")
    rounds = [(0, None), (5, 1), (30, 2), (65, 2), (200, 2), (3700, 2)]
    assert [len(claims.round(*at)) for at in rounds] == [1, 1, 0, 1, 0, 1]
    claims.claims["a/files"] = replace(claims.claims["a/files"], usage="mine")
    assert claims.round(3701, 2)


def test_pvcs_that_refuse_a_write_hold_up_no_others():
    claims = Claims(*(f"{space}/{n}" for space in ("locked", "open") for n in range(2 * MOST_WRITES)))
    assert [len(claims.round(second)) for second in range(5)] == [0, 0, MOST_WRITES, MOST_WRITES, 0]


def test_a_pvc_shows_nothing_of_another_namespace_or_of_an_earlier_pvc():
    snapshots = (
        Entry(title, State.READY, title, used=5, is_snapshot=True, source="id")
        for title in ("a/mine", "b/old")
    )
    report = Report(
        NOW, 0, 0, 0, entries=(Entry("id", State.READY, "a/files", 100, 7, note="b/x"), *snapshots)
    )
    claims = {"id": BoundClaim("a/files", "uid", NOW - DAY), "a/static": BoundClaim("a/static", "uid", NOW)}
    for backup, shown in ((NOW, NOW), (NOW - 2 * DAY, None)):
        ((_, usage),) = usages(report, claims, {"a/files": backup})
        assert usage == Usage(NOW, 100, 7, ("mine",), 1, shown, snapshot_costs=(5,), snapshot_bytes=5)
    assert lasting({"annotations": {USAGE_ANNOTATION: usage.text()}}) == Metadata()


def test_the_command_says_what_is_old_or_unknown():
    usage = Usage(
        NOW,
        1 << 30,
        1 << 20,
        ("a", "b", "c", "d"),
        30,
        NOW,
        snapshot_costs=(1 << 20, 0),
        snapshot_bytes=3 << 20,
    )
    _, fresh, old, new = screen({"fresh": usage, "old": replace(usage, at=NOW - DAY), "new": None}, NOW)
    assert (
        " ".join(fresh.split())
        == "fresh 1 GiB 1 MiB a (1 MiB), b (0 B), c and 27 more 3 MiB 2027-01-04 00:00"
    )
    assert "last reported 2027-01-03" in old
    assert "not reported yet" in new


@pytest.mark.parametrize(
    ("used", "down", "note"),
    [(None, {1}, "storage is down"), (1, {1}, "storage is down"), (None, {2}, "not measured yet")],
)
def test_a_team_learns_of_an_outage_and_why_a_figure_is_missing(used, down, note):
    report = Report(
        NOW, 0, 0, 0, entries=(Entry("pvc", State.READY, "a/b", 100, used, home=1),), down_sets=down
    )
    ((_, usage),) = usages(report, {"pvc": BoundClaim("a/b", "uid", NOW)}, {})
    assert note in [*screen({"b": Usage.parse(usage.text())}, NOW)][1]
