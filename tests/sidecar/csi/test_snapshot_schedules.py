"""The scheduler over days and weeks. tests/engine/test_team_snapshots.py has it on a real API server."""

import copy
import itertools
from collections import Counter
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from unittest.mock import Mock, patch

import pytest
from gluster_sidecar.claims.provisioner import GOES_ON
from gluster_sidecar.claims.store.bricks import Room
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.contract import SCHEDULED_FOR_ANNOTATION, claims
from gluster_sidecar.contract.metrics import METRICS, Reporter
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.contract.snapshot_schedule import SnapshotSchedule
from gluster_sidecar.csi.controller.schedules.room import Headroom
from gluster_sidecar.csi.controller.schedules.scheduler import MOST_RUNNING, Observation, Scheduler
from gluster_sidecar.csi.controller.schedules.snapshots import ScheduledSnapshots, name_for
from gluster_sidecar.csi.controller.schedules.troubles import Reason, Troubles
from gluster_sidecar.csi.controller.self_service import SelfService
from gluster_sidecar.csi.controller.wishes import Wishes
from gluster_sidecar.errors import ApiError, Conflict

MONDAY = datetime(2027, 1, 4, tzinfo=UTC)
MINUTE, HOUR, DAY = timedelta(minutes=1), timedelta(hours=1), timedelta(days=1)


class Cluster:
    """Its API has only VolumeSnapshots. Each gets ready, or gets `error`, between two rounds."""

    def __init__(self):
        self.now, self.items, self.claims, self.records, self.needed = MONDAY, {}, {}, {}, set()
        self.events, self.created, self.retained, self.used = [], [], set(), {}
        self.free, self.error, self.has_crds, self.leads, self.refused = 50, "", True, True, "nowhere"
        self.sizes = {}
        self._versions = map(str, itertools.count())
        self.elect()

    def elect(self):
        snapshots = ScheduledSnapshots(self, "gluster")
        self.scheduler = Scheduler(snapshots, Troubles(self.events.append), 7 * DAY, lambda: self.leads)

    def claim(self, schedule, volume="pvc-1", name="files", namespace="shop", **fields):
        self.claims[volume] = Wishes(namespace, name, f"{namespace} {volume}", schedule, **fields)

    def create(self, path, body):
        namespace, metadata = path.split("/")[-2], body["metadata"]
        if namespace == self.refused:
            raise ApiError("exceeded quota", 403)
        if metadata["name"] in self.items:
            raise Conflict("exists", 409)
        metadata |= {"namespace": namespace, "creationTimestamp": self.now.isoformat()}
        self.created.append(metadata["name"])
        self.replace(path, body)

    def get(self, path):
        return copy.deepcopy(self.items[path.rpartition("/")[2]])

    def replace(self, path, body):
        body["metadata"]["resourceVersion"] = next(self._versions)
        self.items[body["metadata"]["name"]] = body

    def delete(self, path, options):
        metadata = self.items.pop(path.rpartition("/")[2])["metadata"]
        assert options == {"preconditions": {"resourceVersion": metadata["resourceVersion"]}}

    def round(self):
        headroom = Headroom((Room(100, self.free),), used=self.used)
        volumes = {*self.claims, *self.retained}
        records = self.records | self._stored()
        self.scheduler.round(Observation(self.claims, volumes, self.needed, records, headroom, self.now))

    def _stored(self):
        """`sizes` has what a snapshot of a volume holds, and how much of that all of them share."""
        records = {}
        for name, item in self.items.items():
            volume = item["metadata"]["annotations"][SCHEDULED_FOR_ANNOTATION]
            copied, shared = self.sizes.get(volume, (5, 0))
            shares = tuple((one.id, shared) for one in records.values() if one.origin == volume)
            fields = {"title": f"{item['metadata']['namespace']}/{name}", "id": name, "origin": volume}
            record = Record(name, 1, MONDAY, is_snapshot=True, state=claims.State.READY, **fields)
            records[name] = replace(record, copied=copied, shares=shares)
        return records

    def run(self, duration, step=20 * MINUTE):
        end = self.now + duration
        while self.now < end:
            self.round()
            for item in self.items.values():
                if not item.get("status", {}).get("readyToUse"):
                    ready = {"readyToUse": True, "creationTime": self.now.isoformat()}
                    item["status"] = {"error": {"message": self.error}} if self.error else ready
            self.now += step

    def hours(self):
        """Since the first Monday."""
        taken = (item["metadata"]["creationTimestamp"] for item in self.items.values())
        return sorted((datetime.fromisoformat(text) - MONDAY) // HOUR for text in taken)

    def reasons(self):
        return [event.reason for event in self.events]

    def is_failing(self):
        return self.scheduler.samples["gluster_claim_schedule_failing", "shop", "files"]


@pytest.fixture
def cluster(monkeypatch):
    def known(informer):
        return [informer._keep(item) for item in made.items.values()] if made.has_crds else None

    monkeypatch.setattr(Informer, "known", known)
    return (made := Cluster())


@pytest.mark.parametrize(
    "text",
    [
        *(
            "hourly=24,daily=7",
            " Hourly = 24 ; DAILY = 7, ",
            "daily: 7\r\nhourly: 24\r\n",
            "24 hourly, 7 daily",
        ),
        *('{"hourly": 24, "daily": "7"}', "keepHourly=24 keep-daily=07 weekly=0", "24x hourly 7x daily"),
        *("\u201chourly=24,\u00a0daily=7\u201d", "hourly 24 daily 7", "\ufeffhourly=24\tdaily=7"),
        "---\n# weekly: 4\nhourly: 24  # a day\ndaily: 7\n",
    ],
)
def test_a_schedule_as_people_type_it(text):
    assert claims.parameters({"snapshots": text}).snapshots == "hourly=24, daily=7"


@pytest.mark.parametrize(
    "text",
    [
        *(
            "daily",
            "7",
            "true",
            "24h",
            "0 * * * *",
            "dialy=7",
            "daily=-1",
            "daily=1.5",
            "daily=1,000",
            "daily=7d",
        ),
        *("daily=7, monthly=3", "daily=7, daily=1", "hourly=501", "daily=", "daily 7 3", "daily=1 000"),
    ],
)
def test_an_unclear_schedule_is_refused(text):
    with pytest.raises(Refusal, match=r"^key='.*' (must|names)"):
        SnapshotSchedule.parse("key", text)


def test_the_last_hours_and_the_first_of_each_day_and_week_stay(cluster):
    cluster.claim("hourly=3, daily=2, weekly=2")
    cluster.run(16 * DAY + 6 * HOUR)
    assert cluster.hours() == [7 * 24, 14 * 24, 15 * 24, 16 * 24, 16 * 24 + 3, 16 * 24 + 4, 16 * 24 + 5]
    assert (len(cluster.created), cluster.events, cluster.is_failing()) == (16 * 24 + 6, [], 0)
    listed = {name for name, metric in METRICS.items() if metric.teller is Reporter.SCHEDULES}
    assert {key[0] for key in cluster.scheduler.samples} == listed


def test_after_days_without_a_controller_one_is_taken_and_one_expires(cluster):
    cluster.claim("hourly=3")
    cluster.run(3 * HOUR)
    cluster.now += 5 * DAY
    cluster.elect()
    cluster.run(HOUR)
    assert (cluster.hours(), cluster.events) == ([1, 2, 123], [])


def test_two_leaders_in_turn_take_one_and_the_former_changes_nothing(cluster, monkeypatch):
    cluster.claim("hourly=1")
    cluster.run(MINUTE)
    cluster.elect()
    with monkeypatch.context() as lagging:
        lagging.setattr(Informer, "known", lambda _: [])
        cluster.round()
    assert (cluster.hours(), cluster.events) == ([0], [])
    cluster.leads, cluster.free = False, 1
    cluster.run(20 * MINUTE)
    cluster.free = 50
    cluster.run(HOUR)
    assert cluster.hours() == [0]


def test_a_copied_manifest_and_a_snapshot_that_is_shown_never_expire(cluster):
    cluster.claim("hourly=1")
    cluster.run(HOUR)
    ((name, item),) = copy.deepcopy(cluster.items).items()
    item["metadata"]["name"] = "before-upgrade"
    cluster.replace("", item)
    cluster.needed = {f"shop/{name}"}
    cluster.run(3 * HOUR)
    assert cluster.hours() == [0, 0, 3]
    cluster.needed = set()
    cluster.run(HOUR)
    assert (cluster.hours(), "before-upgrade" in cluster.items) == ([0, 4], True)


@pytest.mark.parametrize(
    ("modes", "volume", "needed"),
    [
        (["ReadOnlyMany"], "pv", "shop/monday"),
        (["ReadWriteMany"], None, "shop/monday"),
        (["ReadWriteMany"], "pv", ""),
    ],
)
def test_a_pvc_needs_a_snapshot_that_it_shows_or_is_still_filled_from(modes, volume, needed):
    spec = {
        "accessModes": modes,
        "volumeName": volume,
        "dataSource": {"kind": "VolumeSnapshot", "name": "monday"},
    }
    assert (
        Wishes.of({"metadata": {"namespace": "shop", "name": "a", "uid": "1"}, "spec": spec}).needed_snapshot
        == needed
    )


@pytest.mark.parametrize(
    ("change", "reasons"),
    [
        ({"schedule": "hourly=1, dayly=1"}, [Reason.INVALID]),
        ({"schedule": "hourly=1", "is_marked": True}, [Reason.PAUSED]),
        *(({"schedule": text}, []) for text in ("off", "hourly=0", "")),
    ],
)
def test_a_schedule_that_is_bad_paused_or_off_takes_and_deletes_nothing(cluster, change, reasons):
    cluster.claim("hourly=3")
    cluster.run(3 * HOUR)
    cluster.claims["pvc-1"], cluster.free = replace(cluster.claims["pvc-1"], **change), 1
    cluster.run(30 * DAY, 7 * HOUR)
    assert (cluster.hours(), cluster.reasons()) == ([0, 1, 2], reasons)
    assert not reasons or cluster.is_failing()


def test_the_annotation_overrides_the_class_and_only_own_files_have_a_schedule(cluster):
    record = Record("name", 1, MONDAY, parameters=claims.parameters({"snapshots": "daily=1"}))
    for name, schedule, is_view in (("class", "", False), ("off", "off", False), ("view", "", True)):
        cluster.claim(schedule, name, name)
        cluster.records[name] = replace(record, is_view=is_view)
    cluster.claim("daily=1", "shop/static", "static")
    cluster.run(3 * HOUR)
    assert cluster.created == [name_for("class", "class", MONDAY)]
    assert [(event.name, event.reason) for event in cluster.events] == [("static", Reason.INVALID)]


def test_a_deleted_pvcs_snapshots_last_as_long_as_the_trash_whoever_gets_its_name(cluster):
    cluster.claim("hourly=2")
    cluster.run(2 * HOUR)
    del cluster.claims["pvc-1"]
    cluster.claim("weekly=1", "pvc-2")
    cluster.run(3 * DAY)
    cluster.elect()
    cluster.run(4 * DAY - 3 * HOUR)
    assert cluster.hours() == [0, 1, 2]
    cluster.run(4 * HOUR)
    assert cluster.hours() == [7 * 24]


def test_a_pvc_from_the_trash_and_a_retained_volume_keep_their_snapshots(cluster):
    cluster.claim("weekly=9")
    cluster.claim("weekly=9", "pvc-2", "retained")
    cluster.run(HOUR)
    cluster.claims, cluster.retained = {}, {"pvc-2"}
    cluster.run(6 * DAY)
    cluster.claim("weekly=9", name="undeleted")
    cluster.run(3 * DAY)
    assert cluster.hours() == [0, 0, 7 * 24]


def test_a_failed_snapshot_is_reported_displaces_none_and_is_tried_again(cluster):
    cluster.claim("daily=1")
    cluster.run(DAY)
    cluster.error = "rpc error: code = FailedPrecondition desc = no room"
    cluster.run(50 * MINUTE, MINUTE)
    assert (cluster.hours(), cluster.reasons(), cluster.is_failing()) == ([0], [Reason.FAILED], 1)
    assert cluster.events[0].message.endswith(": no room")
    cluster.error = ""
    cluster.run(HOUR, MINUTE)
    assert (cluster.hours(), cluster.is_failing()) == ([25], 0)


def test_a_slow_snapshot_is_overdue_but_goes_on_until_its_pvc_is_deleted(cluster):
    cluster.claim("hourly=2")
    cluster.error = f"desc = copied 1 %{GOES_ON}"
    cluster.run(5 * HOUR)
    assert (cluster.hours(), cluster.reasons(), cluster.is_failing()) == ([0], [Reason.OVERDUE], 1)
    cluster.claim("hourly=2", is_deleted=True)
    cluster.run(HOUR)
    assert not cluster.items


def test_a_cluster_without_the_crds_gets_one_event_and_snapshots_once_it_has_them(cluster):
    cluster.claim("daily=1")
    cluster.has_crds = False
    cluster.run(5 * HOUR)
    assert (["snapshot controller" in one.message for one in cluster.events], cluster.is_failing()) == (
        [True],
        1,
    )
    cluster.has_crds = True
    cluster.run(HOUR)
    assert (cluster.hours(), cluster.is_failing()) == ([5], 0)


def test_a_schedule_pauses_then_gives_up_its_oldest_and_at_last_its_newest(cluster):
    cluster.claim("hourly=9")
    cluster.run(3 * HOUR)
    cluster.free = 14
    cluster.run(3 * HOUR)
    assert (cluster.hours(), cluster.reasons(), cluster.is_failing()) == ([0, 1, 2], [Reason.PAUSED], 1)
    cluster.free = 9
    cluster.run(timedelta(seconds=10), timedelta(seconds=1))
    assert cluster.hours() == [1, 2]
    cluster.run(HOUR)
    assert cluster.hours() == [2]
    cluster.free = 4
    cluster.run(HOUR)
    assert (cluster.hours(), cluster.reasons()[1:]) == ([], 3 * [Reason.REMOVED])


def test_snapshots_that_would_free_next_to_nothing_stay(cluster):
    def left():
        return Counter(name.split("-")[1] for name in cluster.items)

    cluster.sizes = {"busy": (5, 0), "archive": (20, 20), "tiny": (0.1, 0)}
    for name in cluster.sizes:
        cluster.claim("hourly=9", name, name)
    cluster.run(3 * HOUR)
    cluster.free = 9
    cluster.run(HOUR, MINUTE)
    assert left() == {"busy": 1, "archive": 3, "tiny": 3}
    cluster.free = 4
    cluster.run(HOUR, MINUTE)
    assert left() == {"tiny": 3}


def test_a_new_leader_awaits_its_first_measurement_and_an_old_one_still_pauses(cluster):
    cluster.claim("hourly=9")
    cluster.run(2 * HOUR)
    cluster.elect()
    known = Mock(volumes=lambda: cluster.claims, wishes=lambda: cluster.claims, needed_snapshots=set)
    provisioner = Mock(clock=lambda: cluster.now, store=Mock(all=list))
    tasks = SelfService(known, provisioner, cluster.scheduler, None, dict)
    tasks.follow_schedules()
    with patch.object(Headroom, "measure", return_value=Headroom((Room(100, 1),))):
        tasks.measure()
    cluster.now += MINUTE
    tasks.follow_schedules()
    assert (cluster.hours(), cluster.reasons()) == ([0, 1], [Reason.PAUSED])


def test_a_first_snapshot_that_would_fill_the_disks_is_not_begun(cluster):
    cluster.claim("daily=1")
    cluster.used = {"pvc-1": 40}
    cluster.run(HOUR)
    assert (cluster.created, cluster.reasons()) == ([], [Reason.PAUSED])


def test_a_snapshot_from_a_clock_that_was_ahead_stops_and_displaces_nothing(cluster):
    cluster.claim("hourly=1")
    cluster.now += 9 * DAY
    cluster.run(HOUR)
    cluster.now = MONDAY
    cluster.elect()
    cluster.run(3 * HOUR)
    assert cluster.hours() == [2, 9 * 24]


def test_a_thousand_pvcs_take_turns_and_a_namespace_that_refuses_holds_up_no_other(cluster):
    cluster.refused = "locked"
    for number in range(1010):
        cluster.claim("hourly=1", f"pvc-{number}", f"files-{number}", "locked" if number < 10 else "shop")
    cluster.error = GOES_ON
    cluster.run(MINUTE, timedelta(seconds=6))
    assert len(cluster.created) == MOST_RUNNING, "the others wait for these"
    cluster.error = ""
    cluster.run(MINUTE, timedelta(seconds=6))
    assert len(cluster.created) == 10 * MOST_RUNNING, "that is 1,620 an hour"
    assert cluster.reasons() == 10 * [Reason.FAILED]
