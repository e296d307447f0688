"""Events for the users of the volume: the leader posts them on claims, and the holders on pods."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from gluster_sidecar.codec import encode
from gluster_sidecar.common.formats.data_state import DataState, worst
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.event_recorder import Event, EventRecorder
from gluster_sidecar.contract import CLAIMS_NAME, DATA_ANNOTATION, STATUS_NAME, StatusKey
from gluster_sidecar.contract.claims import REPORT_KEY, Entry, Report, State, directory
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.holder.client_reports import InUse, Limit
from gluster_sidecar.csi.holder.pod_events import FEW_PODS, PodEventRecorder
from gluster_sidecar.csi.target_store import Record
from gluster_sidecar.errors import ApiError
from gluster_sidecar.storage_node.report.data import set_states
from gluster_sidecar.storage_node.sidecar.observe.observer import Seen
from gluster_sidecar.storage_node.sidecar.publish.claim_events import FEW_NODES, LASTS_SECONDS, Users

from tests.sidecar.status.samples import volume
from tests.sidecar.storage_node.planner.worlds import formed, lose_disk
from tests.sidecar.world import World, brick

NOW = datetime(2026, 1, 1, tzinfo=UTC)


def of(world: World) -> DataState | None:
    return worst(set_states(world.cluster(1)))


def test_a_set_that_is_down_to_one_copy_is_degraded_until_both_are_in_sync() -> None:
    world = formed(1, 2, 3, 4)
    assert of(world) is DataState.WELL
    world.down = {4}
    assert of(world) is DataState.DEGRADED
    world.down, world.notes = set(), replace(world.notes, in_sync=world.notes.in_sync - {brick(4)})
    assert of(world) is DataState.WELL, "it is Ready, and the other copy does not blame it"
    lose_disk(world, 4)
    assert of(world) is DataState.DEGRADED


def test_a_set_without_a_copy_or_without_quorum_is_unavailable() -> None:
    two, three = formed(1, 2, 3, 4), formed(1, 2, 3, replication=3)
    two.down = {3, 4}
    assert of(two) is DataState.UNAVAILABLE
    three.down = {3}
    assert of(three) is DataState.WELL, "two complete copies are left"
    three.down = {2, 3}
    assert of(three) is DataState.UNAVAILABLE


def test_a_set_is_full_when_no_disk_of_it_has_room() -> None:
    world = formed(1, 2, 3, 4)
    world.free = {3: 0}
    assert of(world) is DataState.WELL
    world.free = {3: 0, 4: 0}
    assert of(world) is DataState.FULL


class Server(Api):
    """A fake API server that serves PersistentVolumes and records patches and Events."""

    def __init__(self, claims: int = 3, machines: int = 2) -> None:
        self.volumes = [volume("web", f"claim-{number}") for number in range(claims)]
        self.machines = machines
        self.error: ApiError | None = None
        self.told = ""
        self.annotation: str | None = None
        self.annotations: dict[str, str] = {}
        self.entries: tuple[Entry, ...] = ()
        self.events: list[Object] = []

    def get(self, path: str, query: Any = None) -> Object:
        if self.error:
            raise self.error
        if path.endswith("/pods"):
            return {"items": [{}] * min(self.machines, int(query["limit"]))}
        if path.endswith(CLAIMS_NAME):
            return {"data": {REPORT_KEY: json.dumps(encode(Report(NOW, 0, 0, 0, entries=self.entries)))}}
        start = int(query.get("continue", 0))
        end = start + int(query["limit"])
        rest = str(end) if end < len(self.volumes) else ""
        return {"items": self.volumes[start:end], "metadata": {"continue": rest}}

    def merge(self, path: str, change: Any) -> Object:
        if path.endswith(STATUS_NAME):
            self.told = change["data"][StatusKey.TOLD]
        else:
            self.annotation = change["metadata"]["annotations"][DATA_ANNOTATION]
            self.annotations = {key: text for key, text in change["metadata"]["annotations"].items() if text}
        return {}

    def create(self, path: str, body: Any) -> Object:
        self.events.append(body)
        return {}


class Leader:
    """A leader that observes every five seconds. Its outbox uses the same fake clock."""

    def __init__(self, server: Server, world: World) -> None:
        self.server, self.world, self.now = server, world, 0.0
        self.box = EventRecorder(server, "pod", 600, clock=lambda: self.now)
        self.users = Users(server, Settings(), self.box)

    def leads(self, seconds: float = 2 * LASTS_SECONDS, *, posts: bool = True) -> list[str]:
        """Reasons of the Events that are posted in that time, with the claims' names."""
        before, end = len(self.server.events), self.now + seconds
        while self.now < end:
            documents = {STATUS_NAME: {"data": {StatusKey.TOLD: self.server.told}}}
            self.users.announce(Seen(self.world.cluster(1), documents), self.now)
            self.now += 5
            while posts and (wait := self.box.send()) is not None and wait < 1:
                self.now += wait
        posted = self.server.events[before:]
        return [f"{one['reason']} {one['involvedObject']['name']}" for one in posted]


def expected(reason: str, claims: int = 3) -> list[str]:
    return sorted(f"{reason} claim-{number}" for number in range(claims))


def test_each_claim_gets_one_event_for_a_lasting_change() -> None:
    leader = Leader(Server(), formed(1, 2, 3, 4))
    assert leader.leads() == []
    leader.world.down = {4}
    assert leader.leads(LASTS_SECONDS) == [], "a restart is no news"
    assert leader.leads() == expected("StorageDegraded")
    assert leader.leads() == []
    assert leader.users.all_told
    leader.world.down = set()
    assert leader.leads() == expected("StorageRecovered")
    about = leader.server.events[0]["involvedObject"]
    assert (about["kind"], about["namespace"]) == ("PersistentVolumeClaim", "web")


def test_the_next_leader_neither_repeats_nor_skips_events() -> None:
    server, world = Server(), formed(1, 2, 3, 4)
    world.down = {4}
    Leader(server, world).leads(posts=False)  # it exits before it has posted any Event
    assert server.told == ""
    assert Leader(server, world).leads() == expected("StorageDegraded")
    assert Leader(server, world).leads() == []


def test_a_failed_announcement_is_retried() -> None:
    leader = Leader(Server(), formed(1, 2, 3, 4))
    leader.world.down, leader.server.error = {4}, ApiError("no answer")
    assert leader.leads() == []
    assert not leader.users.all_told
    leader.server.error = None
    assert leader.leads() == expected("StorageDegraded")


def test_the_leader_idles_even_without_permission_to_list_claims() -> None:
    leader = Leader(Server(), formed(1, 2, 3, 4))
    leader.world.down, leader.server.error = {4}, ApiError("forbidden", 403)
    leader.leads()
    assert leader.users.all_told


def test_a_large_cluster_gets_events_on_claims_only() -> None:
    leader = Leader(Server(1000, FEW_NODES + 1), formed(1, 2, 3, 4))
    leader.world.down = {4}
    assert sorted(leader.leads(300)) == expected("StorageDegraded", 1000)
    assert leader.server.annotation is None
    few = Leader(Server(1, FEW_NODES), leader.world)
    few.leads()
    assert few.server.annotation == "degraded"


class Box(EventRecorder):
    def __init__(self) -> None:
        self.events: list[Event] = []

    def put(self, event: Event) -> None:
        self.events.append(event)


@pytest.mark.parametrize(("pods", "told"), [(FEW_PODS, FEW_PODS), (FEW_PODS + 1, 0)])
def test_pods_get_events_if_there_are_few(tmp_path: Path, pods: int, told: int) -> None:
    record, box, marks = Record(tmp_path / "published.json"), Box(), dict[str, str]()
    for number in range(pods):
        for claim in ("a", "b"):
            record.put(f"/{number}/{claim}", Use("v", "data", pod=f"web/pod-{number}/uid-{number}"))
    one = PodEventRecorder(record, box, lambda: [{"metadata": {"annotations": marks.copy()}}])
    marks[DATA_ANNOTATION] = "degraded"
    one.refresh()
    assert box.events == [], "the holder before this one has told it"
    marks[DATA_ANNOTATION] = "unavailable"
    one.refresh()
    one.refresh()
    assert len(box.events) == told
    assert {event.reason for event in box.events} <= {"StorageUnavailable"}


def test_only_the_claims_and_pods_with_files_on_a_set_learn_of_its_outage(tmp_path: Path) -> None:
    server, record, box = Server(0), Record(tmp_path / "published.json"), Box()
    for name, home in {"first": 1, "second": 2, "spread": None}.items():
        server.volumes.append(volume("web", name, directory=directory(f"pvc-{name}")))
        server.entries += (Entry(f"pvc-{name}", State.READY, home=home),)
        record.put(f"/{name}", Use("v", "data", directory(f"pvc-{name}"), pod=f"web/{name}/uid"))
    holder = PodEventRecorder(record, box, lambda: [{"metadata": {"annotations": server.annotations}}])
    holder.refresh()
    world = formed(1, 2, 3, 4)
    for world.down, told in [
        ({3, 4}, ["StorageUnavailable second", "StorageUnavailable spread"]),
        ({2, 3, 4}, ["StorageDegraded first"]),
        ({2}, ["StorageRecovered second", "StorageDegraded spread"]),
        (set(), ["StorageRecovered first", "StorageRecovered spread"]),
    ]:
        assert Leader(server, world).leads() == told
        box.events.clear()
        holder.refresh()
        assert [f"{event.reason} {event.name}" for event in box.events] == told


def test_only_the_pods_of_a_claim_at_its_limit_are_told_how_to_raise_it(tmp_path: Path) -> None:
    box = Box()
    uses = [Use("v", "data", f".gluster-claims/{name}/data", pod=f"web/{name}/uid") for name in ("a", "b")]
    told = PodEventRecorder(Record(tmp_path / "published.json"), box, list)
    told.limit_reached(uses, Limit("open-files", 50, 0, "b"))
    (event,) = box.events
    assert (event.name, event.reason) == ("b", "StorageLimitReached")
    assert "has 50 files" in event.message
    assert "xlator-option=fuse.open-files=NUMBER" in event.message


def test_a_pod_whose_database_is_refused_is_told_the_other_node_and_the_way_out(tmp_path: Path) -> None:
    box = Box()
    told = PodEventRecorder(Record(tmp_path / "published.json"), box, list)
    told.limit_reached(
        [Use("v", "data", pod="web/shop/uid")], InUse("database", 0, "", "first-node", "db-shm")
    )
    (event,) = box.events
    assert (event.name, event.reason) == ("shop", "StorageDatabaseInUse")
    assert "'db-shm' is open on the node first-node" in event.message
    assert "journal_mode=DELETE" in event.message


def test_a_pod_gets_an_event_after_a_remount(tmp_path: Path) -> None:
    box = Box()
    told = PodEventRecorder(Record(tmp_path / "published.json"), box, list)
    told.remounted(Use("v", "data", pod="web/shop/uid"))
    told.remounted(Use("v", "data"))
    (event,) = box.events
    about = (event.kind, event.namespace, event.name, event.uid, event.reason)
    assert about == ("Pod", "web", "shop", "uid", "StorageRemounted")
