"""Where the controller puts PVCs, and when it releases their homes. The tests build on each other."""

import errno
import os
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from gluster_sidecar.claims.space.promises import Space
from gluster_sidecar.claims.space.releases import Releases
from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.claims.store import homes
from gluster_sidecar.claims.usage.recount import Recount
from gluster_sidecar.contract.changes import SetAside
from gluster_sidecar.contract.claims import DATA, Parameters, Placement, State, directory
from gluster_sidecar.contract.homes import BEGIN, OPTION, released_groups, releasing
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.csi.controller import report
from gluster_sidecar.operations.changes.site import VolumeSite
from gluster_sidecar.operations.recovery import survivors

from tests.integration.claims.provisioned import MIB, controller, created, wanted
from tests.integration.default_stack import default_stack
from tests.integration.rebalance import moves
from tests.simulation.pool import host
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
SPREAD = Parameters(placement=Placement.SPREAD)
FILES = {f"file-{number}": f"text {number}" for number in range(12)}


class Controller:
    """A controller that has just started, and the leader's answers to it."""

    def __init__(self, rig):
        self.rig, self.provisioner = rig, controller(rig.provisioner.store.root, overcommit=100)
        rig.provisioner, self.store, self.events = self.provisioner, self.provisioner.store, []
        self._recount = Recount(self.store)
        self._releases = Releases(
            self.provisioner, self._recount, lambda *event: self.events.append(event[2])
        )
        self._space = Space(self.provisioner, self._recount, print)

    def new(self, mib=10, **fields):
        return created(self.provisioner, wanted(mib * MIB, **fields))

    def homes(self, *records):
        entries = report.report(report.Sources(self.provisioner, {}, 7, None, None)).homes
        return [entries.get(record.id) for record in records]

    def round(self, leaving=frozenset()):
        self._recount.read()
        request = self._releases.round(leaving)
        self._space.round(self._releases.backed)
        if request.releases:
            option = re.search(rf"{OPTION}: (\S+)", self.rig.volume("info"))[1]
            if not released_groups(option).issuperset(request.releases):
                self.rig.volume("set", OPTION, releasing(option, request.releases))
        return request

    @contextmanager
    def running(self):
        def run():
            while not stop.wait(1):
                self.round()

        stop = threading.Event()
        with ThreadPoolExecutor() as pool:
            result = pool.submit(run)
            try:
                yield
            finally:
                stop.set()
            result.result()


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("placement"), disk_size="1G") as made:
        yield made


def filled(pvc):
    for name, text in FILES.items():
        (pvc.a / name).write_text(text)
    return pvc


def texts(folder):
    return {path.name: path.read_text() for path in folder.iterdir()}


def sets_with(rig, identity):
    tops = (rig.brick(*bricks[0]) / directory(identity) for bricks in rig.bricks_by_set())
    return [number for number, top in enumerate(tops, start=1) if top.parent.exists()]


def replace_file(pvc, name, text):
    """Works as a restore's Job does, on a pod's client. Returns the ID of what it has set aside."""
    site = VolumeSite(
        Volume(pvc.rig.a.place), "a/b", SetAside(f"restore of {text}", directory(pvc.id)), print
    )
    with site.scratch() as place, site.aside() as aside, site.volume.opened(site.about.folder) as top:
        (place / name).write_text(text)
        aside.take((), top, [name])
        (place / name).rename(site.target / name)
    return site.aside_id


def test_stored_pvcs_get_homes_that_a_growth_leaves_alone(rig):
    stored, trashed = filled(rig.pvc()), filled(rig.pvc(10 * MIB))
    leader = Controller(rig)
    snapshot, spread = leader.new(100, is_snapshot=True, source=stored.id), leader.new(parameters=SPREAD)
    leader.provisioner.delete(trashed.id, is_snapshot=False)
    request = leader.round()
    assert (request.can_begin, request.are_marked) == (True, False)
    rig.volume("set", OPTION, BEGIN)
    wait_for("all are marked", lambda: leader.round().are_marked, 60)
    assert leader.store.home(snapshot.id).group == stored.id
    rig.grow()
    moves.run_to_end(rig, moves.REBALANCE)
    found = [sets_with(rig, each.id) for each in (stored, trashed, snapshot, spread)]
    assert (found, texts(stored.b)) == ([[1], [1], [1], [1, 2]], FILES)
    assert survivors.spared(rig.brick(1)) == {stored.id, trashed.id, snapshot.id}


def test_a_new_pvc_gets_the_set_with_the_most_unpromised_room(rig):
    leader = Controller(rig)
    made = [leader.new(200), leader.new(), leader.new(parameters=SPREAD), leader.new(600)]
    made += [leader.new(200, is_snapshot=True, source=made[0].id), leader.new(200, source=made[0].id)]
    assert leader.homes(*made) == [2, 1, None, None, 2, 1]
    assert [sets_with(rig, record.id) for record in made] == [[2], [1], [1, 2], [1, 2], [2], [1]]
    for record in made:
        leader.provisioner.delete(record.id, is_snapshot=record.is_snapshot)


def test_a_second_attempt_keeps_the_folder_of_the_first(rig, monkeypatch):
    def fail(record):
        raise OSError(errno.EIO, "the record is not written")

    leader, record = Controller(rig), wanted(10 * MIB)
    monkeypatch.setattr(leader.store, "write", fail)
    with pytest.raises(OSError, match="not written"):
        created(leader.provisioner, record)
    monkeypatch.undo()
    (first,) = sets_with(rig, record.name)
    other = leader.new(400)
    assert leader.homes(other) == [first], "the other set has more room now"
    made = created(leader.provisioner, record)
    assert (sets_with(rig, made.id), leader.homes(made)) == ([first], [first])
    for each in (made, other):
        leader.provisioner.delete(each.id, is_snapshot=False)


def test_a_recovery_spares_a_deleted_snapshot_that_still_has_its_files(rig):
    leader, pvc = Controller(rig), filled(rig.pvc(10 * MIB))
    snapshot = leader.new(is_snapshot=True, source=pvc.id)
    leader.store.move(snapshot, State.REMOVING)
    (home,) = leader.homes(pvc)
    assert snapshot.id in survivors.spared(rig.brick(rig.sets[home - 1][0]))
    leader.provisioner.delete(pvc.id, is_snapshot=False)


def test_a_pvc_that_outgrows_its_home_is_released_with_all_that_belongs_to_it(rig):
    leader, pvc = Controller(rig), filled(rig.pvc())
    snapshot = leader.new(100, is_snapshot=True, source=pvc.id)
    aside = replace_file(pvc, "file-0", "restored")
    assert ((pvc.b / "file-0").read_text(), sets_with(rig, aside)) == ("restored", [2])
    leader.provisioner.expand(pvc.id, 1100 * MIB)
    assert Controller(rig).round().releases == (pvc.id,), "each controller dies after one step"
    leader = Controller(rig)
    wait_for("it is released", lambda: not leader.round().releases, 60)
    assert [homes.of(leader.store.folder(each)) for each in (pvc.id, snapshot.id, aside)] == [None] * 3
    (rig.a.place / directory(aside) / "file-0").rename(rig.a.place / directory(pvc.id) / "file-0")
    assert texts(pvc.a) == FILES
    leader.provisioner.delete(pvc.id, is_snapshot=False)


def test_a_set_that_is_down_stops_only_its_own_pvcs(rig):
    leader = Controller(rig)
    away, here = filled(rig.pvc(150 * MIB)), filled(rig.pvc())
    assert leader.homes(away, here) == [2, 1]
    published = report.report(report.Sources(leader.provisioner, {}, 7, None, None)).entries
    rig.leave(*rig.sets[1][:2])
    try:
        rig.await_bricks()
        assert leader.homes(leader.new()) == [1]
        with pytest.raises(Refusal, match=r"replica set 2 is down, .* because its class says so"):
            leader.new(parameters=SPREAD)
        leader = Controller(rig)
        leader.round()
        snapshot = leader.new(100, is_snapshot=True, source=here.id)
        assert texts(leader.store.folder(snapshot.id) / DATA) == FILES
        (late,) = rig.add_clients([30])
        folder = late.root / late.show(here.id)[1:]
        leader.provisioner.expand(here.id, 120 * MIB)
        wait_for(
            "the quota grows", lambda: (df := os.statvfs(folder)).f_blocks * df.f_frsize == 120 * MIB, 30
        )
        assert texts(folder) == FILES
        with pytest.raises(Refusal, match="the controller has restarted since"):
            leader.new()
        carried = report.report(report.Sources(leader.provisioner, {}, 7, None, None, published=published))
        assert carried.homes[away.id] == 2
    finally:
        rig.come_back(*rig.sets[1][:2])
    leader.store.load()
    assert (leader.store.lacks_records, texts(away.b)) == (False, FILES)


def test_a_pod_gets_its_quota_although_its_home_fills_up(rig):
    leader, pvc = Controller(rig), rig.pvc(400 * MIB)
    (home,) = leader.homes(pvc)
    fillers = [rig.files(node) / "data/filler" for node in rig.sets[home - 1][:2]]
    for filler in fillers:
        with filler.open("wb") as file:
            disk = os.statvfs(filler)
            os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - 160 * MIB)
    try:
        leader.round()
        with leader.running():
            for number in range(60):
                with (pvc.a / str(number)).open("wb") as file:
                    os.posix_fallocate(file.fileno(), 0, 5 * MIB)
    finally:
        for filler in fillers:
            filler.unlink()
    assert leader.homes(pvc) == [None]
    assert any("its replica set is filling up" in event for event in leader.events)
    for path in pvc.a.iterdir():
        path.unlink()
    leader.provisioner.delete(pvc.id, is_snapshot=False)


def test_a_shrink_releases_the_homes_of_its_set_first(rig):
    leader = Controller(rig)
    pvcs = [filled(rig.pvc(300 * MIB)) for _ in range(2)]
    assert sorted(leader.homes(*pvcs)) == [1, 2]
    homes.create(damaged := leader.store.folder("pvc-damaged"), homes.Home("data-client-3", damaged.name))
    (damaged / DATA).mkdir()
    (damaged / DATA / "file").write_text("without a record")
    bricks = [f"{host(node)}:/data/{folder}" for node, folder in rig.bricks_by_set()[1]]
    leaving = frozenset(bricks)
    assert leader.round(leaving).cleared == set()
    assert leader.homes(leader.new()) == [1]
    wait_for("the set has no home", lambda: leader.round(leaving).cleared == leaving, 90)
    assert ({*leader.homes(*pvcs)}, homes.of(damaged)) == ({1, None}, None)
    moves.run_to_end(rig, ("volume", "remove-brick", "data", *bricks))
    rig.volume("remove-brick", *bricks, "commit")
    assert [texts(pvc.b) for pvc in pvcs] == [FILES] * 2
    assert texts(damaged / DATA) == {"file": "without a record"}
    wait_for("the controller sees one set", lambda: len(homes.sets(leader.store.root)) == 1, 60)
    option = re.search(rf"{OPTION}: (\S+)", rig.volume("info"))[1]
    rig.volume("set", OPTION, releasing(option, ()))
    wait_for("they have a home again", lambda: leader.round().are_marked and all(leader.homes(*pvcs)), 60)
