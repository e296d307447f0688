"""When the trash goes early. The files are real, and the replica sets that hold them are simulated:
tests/integration/claims/test_space.py has real ones."""

import os
import struct
from dataclasses import replace
from types import SimpleNamespace

import pytest
from gluster_sidecar.contract.claims import State
from gluster_sidecar.csi.claims import housekeeping, purger, room, room_requests, trash
from gluster_sidecar.csi.claims.bricks import Bricks, Room
from gluster_sidecar.csi.claims.meter import Meter
from gluster_sidecar.csi.claims.recount import Recount
from gluster_sidecar.csi.claims.space import REMOVED_REASON, Space
from gluster_sidecar.csi.claims.volume import Volume

from tests.integration.claims.provisioned import MIB, controller, created, wanted

pytestmark = pytest.mark.linux


class Storage:
    """Each set has 100 MiB, of which 3 are its reserve. A file called `on.1` is on set 1."""

    def __init__(self, root):
        self.volume, self.purged = Volume(root), []
        with self.volume.workplace("first", print):
            self.provisioner = controller(self.volume.hidden)
        self.live = created(self.provisioner, wanted(100 * MIB))
        self.meter = Meter(self.volume.hidden / self.live.id)
        self.space = Space(self.provisioner, Recount(self.provisioner.store), self.announce)

    def announce(self, record, reason, message):
        if reason == REMOVED_REASON:
            self.purged.append(record.title)

    def delete(self, title, mib=0, on=0, files=0):
        record = created(self.provisioner, wanted(100 * MIB, title=title))
        data = self.volume.hidden / record.id / "data"
        (data / f"on.{on}").write_bytes(os.urandom(mib * MIB))
        for number in range(files):
            (data / f"empty.{number}").touch()
        self.provisioner.delete(record.id, is_snapshot=False)
        return data

    def taken(self, index):
        return sum(512 * file.stat().st_blocks for file in self.volume.root.rglob(f"on.{index}"))

    def leave_free(self, *mib):
        self.without_files = [int(free * MIB) + self.taken(index) for index, free in enumerate(mib)]
        self.run(1)

    def rooms(self):
        return [Room(100 * MIB, free - self.taken(index)) for index, free in enumerate(self.without_files)]

    def run(self, rounds=4, waiting=0):
        for _ in range(rounds):
            if waiting:
                os.setxattr(self.meter.folder / "meter", "user.claim.wanted", b"%d" % (waiting * MIB))
            self.space.round()
            housekeeping.remove_expired(self.provisioner, 7)

    def charge(self, taken, freed=0):
        os.setxattr(self.meter.folder / "meter", "user.claim.counters", struct.pack(">QQ", taken, freed))

    def restore(self, mib):
        with room_requests.requesting(self.volume.scratch, mib * MIB):
            self.run()


@pytest.fixture
def storage(tmp_path, monkeypatch):
    storage = Storage(tmp_path)
    monkeypatch.setattr(Bricks, "rooms", lambda *_: storage.rooms())
    monkeypatch.setattr(trash, "_replica_sets", lambda path, _: [int(path[-1])])
    return storage


def test_small_writes_beside_one_low_set_take_nothing(storage):
    storage.delete("old", 2)
    for second in range(20):
        storage.charge(100 * second)
        storage.leave_free(9.5 - 100 * second / MIB, 60, 60, 60)
    assert storage.purged == []


def test_a_recount_on_a_full_volume_takes_nothing(storage):
    storage.delete("old", 5)
    storage.leave_free(0)
    storage.meter.set(base=20 * MIB)
    storage.run()
    assert storage.purged == []


def test_a_waiting_write_takes_only_what_helps(storage):
    storage.delete("empty")
    os.truncate(storage.delete("sparse") / "on.0", 50 * MIB)
    storage.delete("elsewhere", 5, on=1)
    for title, mib in (("small", 1), ("enough", 5), ("newer", 5)):
        storage.delete(title, mib)
    storage.leave_free(9, 60)
    storage.run(waiting=10)
    assert storage.purged == ["enough"]
    assert storage.meter.terms().backed >= 10 * MIB


def test_a_write_that_cannot_fit_takes_nothing_and_does_not_wait(storage):
    storage.delete("old", 5)
    storage.leave_free(9)
    storage.run(waiting=20)
    assert storage.purged == []
    assert storage.meter.terms().backed >= 20 * MIB


def test_a_full_set_without_trash_slows_no_writer(storage):
    storage.delete("elsewhere", 5, on=1)
    storage.leave_free(0, 60)
    storage.run(waiting=0.1)
    assert (storage.purged, storage.meter.terms().backed // MIB) == ([], 57)


@pytest.mark.parametrize(
    ("free", "purged"),
    [((4, 4, 2), ["old"]), ((12, 10, 8), ["old"]), ((60, 8, 8), []), ((60, 40, 20), []), ((2, 1.99), [])],
    ids=["slow", "fast", "once", "far from full", "noise"],
)
def test_writes_that_no_meter_shows(storage, free, purged):
    for title, on in (("elsewhere", 1), ("old", 0), ("newer", 0)):
        storage.delete(title, 3, on)
    for mib in free:
        storage.leave_free(mib, 60)
    storage.run()
    assert storage.purged == purged


@pytest.mark.parametrize(("before", "after", "charged"), [(40, 10, 0), (0, 0, 4096)])
def test_a_lack_of_inodes_takes_an_entry_with_many_files(storage, monkeypatch, before, after, charged):
    storage.delete("large", 5)
    data = storage.delete("many", files=50)
    storage.delete("newer", files=50)
    free, sizes = before, {"f_files": 1000, "f_blocks": 100, "f_frsize": MIB}
    monkeypatch.setattr(
        os, "statvfs", lambda _: SimpleNamespace(f_ffree=free + 50 * (not data.exists()), **sizes)
    )
    storage.leave_free(50)
    storage.run()
    assert storage.purged == []
    free = after
    storage.charge(charged, charged)
    storage.run()
    assert storage.purged == ["many"]


@pytest.mark.parametrize(("needed", "purged"), [(4, []), (5, ["a"]), (7, ["a", "b"]), (11, [])])
@pytest.mark.parametrize("is_copy", [False, True])
def test_a_restore_or_a_copy_takes_just_enough(storage, needed, purged, is_copy):
    for index, title in enumerate("abc"):
        storage.delete(title, 2, index % 2)
    storage.leave_free(5, 5)
    if is_copy:
        storage.provisioner.copies.bytes_left = lambda: needed * MIB
        storage.run()
    else:
        storage.restore(needed)
    assert storage.purged == purged


def test_the_empty_set_of_a_recovery_takes_what_the_other_cannot(storage):
    old = storage.delete("old", 15)
    storage.leave_free(25, 100)
    room.delegate_to_jobs(storage.volume)
    room.make_room(storage.volume, 75 * MIB, print)
    assert (old.exists(), room.available(storage.volume).free // MIB) == (True, 119)


def test_a_request_ends_with_its_job_and_hides_no_other(storage):
    storage.delete("old", 5)
    storage.leave_free(3)
    with room_requests.requesting(storage.volume.scratch, MIB):
        pass
    with room_requests.requesting(storage.volume.scratch, 90 * MIB):
        storage.run()
        assert storage.purged == []
        storage.restore(1)
    assert storage.purged == ["old"]


@pytest.mark.parametrize("has_lock", [True, False])
def test_scratch_files_go_before_the_trash(storage, has_lock):
    storage.delete("old", 5)
    storage.leave_free(8)
    (place := storage.volume.scratch / "killed").mkdir()
    (place / "on.0").write_bytes(os.urandom(5 * MIB))
    if has_lock:
        (place / "lock").touch()
    storage.restore(4)
    assert (storage.purged, place.exists()) == ([], False)


def test_a_large_entry_is_measured_over_several_rounds(storage, monkeypatch):
    monkeypatch.setattr(purger, "MEASURING_SECONDS", -1)
    storage.delete("many", files=5)
    storage.delete("large", 5)
    storage.leave_free(3)
    storage.run(waiting=4)
    assert (storage.purged, storage.meter.terms().backed) == ([], 1)
    storage.run(10, waiting=4)
    assert storage.purged == ["large"]


def test_what_is_set_aside_is_never_expendable(storage):
    deleted = replace(storage.live, state=State.TRASHED)
    assert trash.expendable([replace(deleted, aside=object()), deleted], keeps_trash=False) == [deleted]


def test_looking_at_a_plain_folder_writes_nothing(tmp_path):
    available = room.available(Volume(tmp_path))
    room.make_room(Volume(tmp_path), 1 << 60, pytest.fail)
    assert (available.trash, os.listdir(tmp_path)) == (0, [])


def test_a_job_gets_the_trash_of_the_one_full_set(storage, monkeypatch):
    storage.delete("elsewhere", 1, on=1)
    storage.delete("old", 5)
    storage.leave_free(0, 20)
    assert room.available(storage.volume).free == 0
    monkeypatch.setattr(room.time, "sleep", lambda _: storage.run(1))
    room.make_room(storage.volume, 8 * MIB, print)
    assert (storage.purged, room.available(storage.volume).free) == (["old"], 19 * MIB)


def test_a_job_stops_waiting_for_a_silent_controller(storage, monkeypatch):
    monkeypatch.setattr(room, "PATIENCE_SECONDS", 0.01)
    storage.delete("old", 5)
    storage.leave_free(3)
    room.make_room(storage.volume, 50 * MIB, pytest.fail)
    room.make_room(storage.volume, 4 * MIB, (lines := []).append)
    storage.run()
    assert (len(lines), storage.purged) == (1, [])


@pytest.mark.parametrize("keeps_trash", [False, True])
def test_in_a_recovery_the_job_purges_by_the_same_rules(storage, keeps_trash):
    old, newer = storage.delete("old", 5), storage.delete("newer", 5)
    storage.space.keeps_trash = keeps_trash
    storage.leave_free(4)
    room.delegate_to_jobs(storage.volume)
    available = room.available(storage.volume)
    assert (available.free, available.trash // MIB) == (MIB, 0 if keeps_trash else 10)
    room.make_room(storage.volume, 4 * MIB, print)
    assert (old.exists(), newer.exists()) == (keeps_trash, True)
    storage.run(1)
    assert not room_requests.read_policy(storage.volume.hidden).is_delegated
