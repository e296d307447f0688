"""A PVC's inodes and usage on two replica sets, and what the controller concludes while one is down."""

import errno
import os
import threading
from contextlib import contextmanager

import pytest
from gluster_sidecar.claims.empty_claims import EmptyClaims
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.space.promises import SHARED_OUT, Space
from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.bricks import Bricks
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.usage.recount import Recount
from gluster_sidecar.contract.claims import DATA, State

from tests.integration.default_stack import default_stack, side_by_side
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
PER_FOLDER = 4
FILES = 40


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("figures"), sets=2, is_packed=True) as rig:
        yield rig


def meter_of(pvc):
    return Meter(pvc.rig.provisioner.store.folder(pvc.id))


def inodes(folder):
    """Returns the used and the total, as `df -i` shows them."""
    found = os.statvfs(folder)
    return found.f_files - found.f_ffree, found.f_files


def test_df_shows_the_inodes_and_the_share_of_each_pvc_without_a_count(rig):
    busy, quiet = rig.pvc(), rig.pvc()
    Space(rig.provisioner, Recount(rig.provisioner.store), print).round()
    volume = os.statvfs(rig.provisioner.store.root)
    share = SHARED_OUT * volume.f_files * busy.record.size / (volume.f_blocks * volume.f_frsize)
    (quiet.a / "one").touch()
    for number in range(20):
        (busy.a / str(number)).touch()
    for name in ("kept", "removed", "replaced"):
        (busy.b / name).mkdir()
    with pytest.raises(OSError, match=os.strerror(errno.ENAMETOOLONG)):
        (busy.b / ("x" * 256)).mkdir()
    (busy.b / "removed").rmdir()
    (busy.b / "kept").rename(busy.b / "replaced")
    (busy.b / "0").rename(busy.b / "1")
    (busy.b / "2").unlink()
    (busy.b / "link").symlink_to("1")
    for folder, used in ((busy.a, 19 + PER_FOLDER), (busy.b, 19 + PER_FOLDER), (quiet.b, 1)):
        wait_for(
            f"df shows {used}",
            lambda f=folder, used=used: inodes(f) == (used, pytest.approx(share, abs=1)),
            30,
        )

    recount = Recount(rig.provisioner.store)
    wait_for("it is counted", lambda: recount.round() or not meter_of(busy).audit().doubts)
    assert (meter_of(busy).terms().inode_base, recount.inodes[busy.id]) == (0, 19 + PER_FOLDER)


def unlink(folder, name):
    (folder / name).unlink()


def replace(folder, name):
    (folder / f"new-{name}").rename(folder / name)


@pytest.mark.parametrize("removals", [(unlink, unlink), (unlink, replace), (replace, replace)])
def test_a_file_is_freed_once_if_two_nodes_take_its_last_names_at_once(rig, removals):
    pvc, names, barrier = rig.pvc(), [*map(str, range(FILES))], threading.Barrier(2, timeout=120)
    folders = pvc.a / "store", pvc.b / "project"
    for folder in folders:
        folder.mkdir()
    for name in names:
        (pvc.a / "store" / name).write_bytes(bytes(10_000))
        (pvc.a / "project" / name).hardlink_to(pvc.a / "store" / name)
        for folder in folders:
            (folder / f"new-{name}").touch()

    def take_names(node):
        for name in names:
            (folders[node] / name).stat()
            barrier.wait()
            removals[node](folders[node], name)

    side_by_side(take_names, (0, 1))
    counted = tree.usage(meter_of(pvc).folder / DATA)
    wait_for(
        "the meter is right",
        lambda: meter_of(pvc).used() == counted,
        15,
    )
    handles = (path for brick in rig.bricks for path in rig.brick(*brick).glob(".glusterfs/??/??/*"))
    assert [path for path in handles if not path.is_symlink() and path.stat().st_nlink == 1] == []


@contextmanager
def second_set_down(rig):
    """The sets share their machines, so this ends only the bricks."""
    for node in rig.sets[1]:
        rig.shell(node, "kill $(pgrep -f '^[^ ]*glusterfsd .*/data/brick-2')")
    wait_for("the controller has lost them", lambda: rig.controller.connected() == 3)
    try:
        yield
    finally:
        rig.volume("start", "force")
        rig.await_bricks()


def test_only_a_pvc_that_all_replica_sets_call_empty_leaves_the_trash(rig):
    provisioner, (emptied, unreported, late) = rig.provisioner, (rig.pvc() for _ in range(3))

    def states():
        EmptyClaims(provisioner).round(())
        return [provisioner.store.refresh(pvc.id).state for pvc in (emptied, unreported, late)]

    (emptied.a / "file").write_text("gone")
    (emptied.a / "file").unlink()
    for pvc in (emptied, unreported, late):
        assert os.listdir(meter_of(pvc).folder / DATA) == [], "the controller's client may cache that"
        provisioner.delete(pvc.id, is_snapshot=False)
    (late.b / "file").write_text("late")
    meter_of(late).set(base=-(1 << 20))
    (meter_of(unreported).folder / DATA / "file").write_text("unreported")
    wait_for("the empty one leaves", lambda: states()[0] is State.REMOVING)
    assert states() == [State.REMOVING, State.TRASHED, State.TRASHED]
    assert [(pvc.a / "file").read_text() for pvc in (unreported, late)] == ["unreported", "late"]
    with pytest.raises(OSError, match=r"No such file|Stale file handle"):
        (emptied.a / "later").touch()


def test_an_outage_makes_no_pvc_look_empty_and_the_volume_no_smaller(rig):
    provisioner, pvc = rig.provisioner, rig.pvc()
    bounded = Provisioner(provisioner.store, provisioner.copies, 100, provisioner.clock)
    data, bricks = meter_of(pvc).folder / DATA, Bricks(provisioner.store.root)
    for number in range(12):
        (data / str(number)).write_text("kept")
        if not (pvc.on(1, "brick-2") / str(number)).exists():
            (data / str(number)).unlink()
    provisioner.delete(pvc.id, is_snapshot=False)
    names, allowed = sorted(os.listdir(data)), bounded.allowed(counts_trash=False)
    assert (bool(names), bricks.down_sets()) == (True, set())
    with second_set_down(rig):
        assert (bounded.allowed(counts_trash=False), len(bricks.down_sets())) == (allowed, 1)
        EmptyClaims(provisioner).round(())
        with pytest.raises(OSError, match=os.strerror(errno.ENOTCONN)):
            data.rmdir()  # the proof itself, in case the record was unreadable
    assert (provisioner.store.refresh(pvc.id).state, sorted(os.listdir(data))) == (State.TRASHED, names)
