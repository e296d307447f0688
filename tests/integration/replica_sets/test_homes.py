"""A PVC with a home lives on one replica set, whoever looks at it (dht-homes.patch)."""

import fcntl
import os
import re
import shutil
from collections import Counter
from contextlib import ExitStack, contextmanager

import pytest
from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.claims.store import homes
from gluster_sidecar.claims.store.bricks import Bricks
from gluster_sidecar.contract import claims

from tests.integration.claims.provisioned import HOMES, MIB
from tests.integration.default_stack import default_stack
from tests.integration.machines import address
from tests.integration.replica_sets.homed import (
    await_graph,
    contents,
    error_of,
    fill,
    names_of,
    run_to_end,
    sets_with,
)
from tests.integration.sharing.pools import cut_off
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("homes"), sets=2, options=HOMES, is_packed=True) as rig:
        yield rig


@pytest.fixture(autouse=True)
def no_client_dies(rig):
    yield
    assert not rig.mend_all()


def spread_pvc(rig):
    return rig.pvc(parameters=claims.Parameters(placement=claims.Placement.SPREAD))


def work(top):
    fill(top)
    (top / "d0/e0").rename(top / "d2/moved")
    (top / "d1/link").rename(top / "d2/link")
    (top / "d2").chmod(0o750)
    os.setxattr(top / "d2", "user.note", b"x")
    with open(top / "d2/link", "r+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.truncate(3)
        os.fsync(file.fileno())
    os.statvfs(top)
    shutil.rmtree(top / "d1")


@pytest.mark.parametrize("home", [0, 1])
def test_a_home_sends_nothing_to_another_set(rig, home):
    pvc = rig.pvc(home=home)
    (pvc.a / "first").mkdir()
    rig.a.requests_by_set()
    work(pvc.a)
    sent = rig.a.requests_by_set()
    assert sent[home]["mkdir"] == 3 * 9
    assert sent[1 - home] <= Counter(lookup=6, stat=2), "only the walk to the statistics passes the root"
    assert contents(pvc.b) == contents(pvc.a)
    assert sets_with(pvc) == [home]
    assert homes.of(pvc.folder) == (f"data-client-{3 * home}", pvc.id)


def test_clients_of_the_whole_volume_and_a_rebalance_leave_a_home_alone(rig):
    pvc, spread = rig.pvc(home=1), spread_pvc(rig)
    expected = fill(pvc.a)
    assert fill(spread.a) == expected
    assert {pvc.id, spread.id} <= {*os.listdir(pvc.folder.parent)}
    assert contents(pvc.folder / claims.DATA) == expected
    assert run_to_end(rig, "rebalance") == 0
    assert (sets_with(pvc), sets_with(spread), homes.of(spread.folder)) == ([1], [0, 1], None)
    assert contents(pvc.b) == contents(spread.b) == expected


@pytest.mark.parametrize("change", ["hand-over", "crash", "graph"])
def test_open_files_and_folders_find_their_home_again(rig, change):
    pvc = rig.pvc(home=1)
    expected = fill(pvc.a)
    folder = os.open(pvc.a / "d0/e0", os.O_RDONLY)
    with open(pvc.a / "d1/e1/f1", "rb+", buffering=0) as file:
        if change == "graph":
            await_graph(rig, rig.release("pvc-other"))
        else:
            former = rig.a.pid()
            (rig.a.crash if change == "crash" else rig.a.replace)()
            wait_for("the former client has ended", lambda: not os.path.exists(f"/proc/{former}"))
        os.mkdir("new", dir_fd=folder)
        os.link(f"/proc/self/fd/{file.fileno()}", "new/link", dst_dir_fd=folder, follow_symlinks=True)
        file.write(b"F")
    os.close(folder)
    changed = {"d0/e0/new": None, "d0/e0/new/link": "File 1", "d1/e1/f1": "File 1"}
    assert contents(pvc.b) == expected | changed
    assert sets_with(pvc) == [1]


def test_names_cross_only_to_homes_of_the_same_set(rig):
    one, beside, other = (rig.pvc(home=home).folder / claims.DATA for home in (1, 1, 0))
    spread = spread_pvc(rig).folder / claims.DATA
    for top in (one, spread):
        (top / "folder").mkdir()
        (top / "file").touch()
    for source, target in ((one, other), (one, spread), (spread, one), (one, one.parent.parent)):
        assert error_of(os.link, source / "file", target / "new") == "EXDEV"
        assert {error_of(os.rename, source / name, target / "new") for name in ("file", "folder")} == {
            "EXDEV"
        }
    assert error_of(os.rename, one.parent, spread / "new") == "EXDEV"
    os.link(one / "file", beside / "file")
    (one / "folder").rename(beside / "folder")
    assert contents(beside) == {"file": "", "folder": None}


def test_a_job_stages_files_beside_a_pvc(rig):
    pvc, volume = rig.pvc(home=1), Volume(rig.b.place)
    with volume.workplace("any", print):
        homes.create_beside(staging := volume.scratch / "staging", volume.hidden / pvc.id)
        assert homes.of(staging) == homes.of(pvc.folder)
        expected = fill(staging / "tree")
        (staging / "tree").rename(volume.hidden / pvc.id / claims.DATA / "tree")
        staging.rename(aside := volume.hidden / "aside")
    assert contents(pvc.a / "tree") == expected
    assert homes.of(aside) == homes.of(pvc.folder)
    aside.rmdir()
    assert error_of(homes.of, aside) == "ENOENT"


def test_batches_and_the_bricks_of_a_folder_are_those_of_its_home(rig):
    pvc = rig.pvc(home=1)
    rig.controller.requests_by_set()
    pvc.fill(["many"], 200, size=1)
    assert rig.controller.requests_by_set()[1]["create"] < 10
    assert {*contents(pvc.a / "many").values()} == {"o"}
    assert len(os.listdir(pvc.on(*rig.bricks[3]) / "many")) == 200
    assert Bricks(pvc.folder).sets() == [["data-client-3", "data-client-4", "data-client-5"]]


def test_a_home_is_refused_where_it_would_be_wrong(rig):
    pvc, spread = rig.pvc(home=1), spread_pvc(rig)
    shelf, first = pvc.folder.parent, homes.Home("data-client-0", "group")
    assert [one.bricks for one in homes.sets(shelf)] == [(*names_of(b),) for b in rig.bricks_by_set()]
    assert {pvc.id, spread.id} - {*homes.names(shelf, first.set)} == {pvc.id}
    assert error_of(homes.create, pvc.folder, first) == "EEXIST"
    assert error_of(homes.create, spread.folder / "below", first) == "EPERM"
    assert error_of(homes.create, shelf / "new", first._replace(set="data-client-1")) == "ENODEV"
    assert error_of(homes.create, shelf / "new", first._replace(group="a,b")) == "EINVAL"
    assert error_of(homes.mark, spread.folder, "group") == "EXDEV"


def test_a_copy_that_has_missed_a_home_does_not_spread_it(rig):
    rig.volume("heal", "disable")
    rig.leave(1)
    pvc = rig.pvc(home=1)
    expected = fill(pvc.a)
    rig.come_back(1)
    rig.b.crash()
    assert contents(pvc.b) == contents(rig.b.place / claims.directory(pvc.id)) == expected
    rig.volume("heal", "enable")
    assert rig.heal()
    assert sets_with(pvc) == [1]
    assert os.getxattr(pvc.on(*rig.bricks[3]).parent, homes.MARK) == pvc.id.encode()


def test_a_copy_that_has_missed_a_home_cannot_deny_it_alone(rig):
    folder = rig.provisioner.store.folder("pvc-missed")
    rig.volume("heal", "disable")
    rig.leave(1)
    homes.create(folder, home := homes.Home("data-client-0", folder.name))
    rig.come_back(1)
    with first_set_cut_off(rig, but=1):
        assert not (rig.brick(1) / claims.FOLDER / folder.name).exists()
        assert [error_of(homes.of, folder) for _ in ("at once", "later")] == ["ENOTCONN"] * 2
    rig.volume("heal", "enable")
    assert (homes.of(folder), error_of(homes.of, folder.with_name("pvc-none"))) == (home, "ENOENT")
    assert rig.heal()


@contextmanager
def first_set_cut_off(rig, but=None):
    """The sets share their machines, so this cuts the clients off from ports. The node `but` is left out."""
    status = rig.volume("status", "--xml")
    ports = re.findall(r"<path>/data/brick</path>.*?<port>(\d+)", status, re.DOTALL)
    bricks = zip(rig.sets[0], ports, strict=True)
    ends = ", ".join(f"{address(node)} . {port}" for node, port in bricks if node != but)
    match = f"ip daddr . tcp dport '{{ {ends} }}'"
    with ExitStack() as stack:
        for number in rig.clients:
            stack.enter_context(cut_off(rig, number, *rig.nodes, match=match))
        yield
    rig.await_bricks()


def is_served_from_the_cache(rig, path):
    path.read_text()
    rig.a.requests_by_set()
    for _ in range(20):
        path.read_text()
    return rig.a.requests_by_set()[1].total() < 20


def use_everything(pvc, name):
    (top := pvc.a / name).mkdir()
    folder = os.open(top, os.O_RDONLY)
    fcntl.flock(folder, fcntl.LOCK_EX)
    work(top)
    os.close(folder)
    assert contents(pvc.b / name) == contents(top)
    (pvc.b / name / "d2").rename(pvc.b / name / "d0/d2")
    assert not (top / "d2/link").exists()
    with open(top / "large", "wb") as file:
        assert error_of(os.posix_fallocate, file.fileno(), 0, 200 * MIB) in ("ENOSPC", "EDQUOT")


def test_a_home_works_while_another_set_is_cut_off(rig):
    pvc, spread = rig.pvc(home=1), spread_pvc(rig)
    unmounted = rig.pvc(home=1, clients=(rig.b, rig.controller))
    (pvc.a / "quiet").write_text("quiet")
    assert os.listdir(pvc.b) == ["quiet"]
    with first_set_cut_off(rig):
        use_everything(pvc, "at once")
        assert error_of(os.listdir, spread.a) == "ENOTCONN"
        use_everything(pvc, "later")
        wait_for("a read grant", lambda: is_served_from_the_cache(rig, pvc.a / "quiet"), 60)
        homes.create_beside(snapshot := pvc.folder.with_name("snapshot-beside"), pvc.folder)
        assert homes.of(snapshot) == homes.of(pvc.folder)
        assert [one.room is None for one in homes.sets(snapshot.parent)] == [True, False]
        assert error_of(homes.create, snapshot.with_name("new"), homes.of(snapshot)) == "ENOTCONN"
        rig.a.crash()
        os.listdir(pvc.a)
        use_everything(pvc, "after a restart")
        assert os.listdir(rig.a.root / rig.a.show(unmounted.id)[1:]) == []
