"""A writer that outlives a power cut learns by fsync whether a change may be lost (lost-writes.patch).

A copy that has lost power starts unranked, unless the test says which copies are in sync.
"""

import errno
import json
import os
import signal
from pathlib import Path
from subprocess import PIPE, Popen

import pytest
from gluster_sidecar.common.system import clock
from gluster_sidecar.contract import claims
from gluster_sidecar.storage_node.daemon.lives import RECORD

from lab import releases
from tests.integration.bare import power_on
from tests.integration.default_stack import WITNESS, default_stack
from tests.integration.held_clients import Client
from tests.integration.power_cuts import full_table
from tests.releases import programs_of
from tests.simulation.pool import host
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
COPIES = (1, 2)
NAMES = ("written", "long-ago", "synced", "from", "to", "still")
CHANGED = {"written", "from", "to"}


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("late")) as rig:
        yield rig


def failed_syncs(top, names):
    """Syncs these entries of a folder. Returns those that give EIO."""
    failed = set()
    for name in names:
        file = os.open(top / name, os.O_RDONLY)
        try:
            os.fsync(file)
        except OSError as error:
            if error.errno != errno.EIO:
                raise
            failed.add(name)
        finally:
            os.close(file)
    return failed


def await_syncs(rig, *nodes):
    """Waits until the daemons have recorded a sync of all changes so far. Stamps count whole seconds."""
    after = clock.now() + 2

    def synced(node):
        return json.loads((rig.files(node) / "data" / RECORD).read_text())["synced"]

    wait_for("the disks are synced", lambda: all(synced(node) > after for node in nodes))


def overwrite(file, text):
    with file.open("r+") as stream:
        stream.write(text)


def change(rig, pvc, *nodes):
    """Leaves changes of `CHANGED` that the disks of these nodes lack. The other names' changes are safe."""
    top = pvc.a
    for name in ("from", "to", "still"):
        (top / name).mkdir()
    for name in ("written", "long-ago", "synced", "from/moved", "still/file"):
        (top / name).write_text("old")
    await_syncs(rig, *COPIES)
    for node in nodes:
        rig.stop_syncs(node)
    overwrite(top / "synced", "new")
    assert not failed_syncs(top, ["synced"])
    (top / "from/moved").rename(top / "to/moved")
    overwrite(top / "written", "new")
    wait_for("the marks are cleared", lambda: not rig.unhealed())
    return top


def cut(rig, *nodes):
    rig.leave(*nodes, loses_power=True)
    rig.come_back(*nodes)


def switch_graph(rig):
    before = rig.a.volfile()
    rig.volume("set", "performance.read-ahead", "off" if "read-ahead" in before else "on")
    wait_for("the client has a new graph", lambda: rig.a.volfile() not in ("", before))
    rig.await_bricks()


def test_a_power_cut_fails_each_changed_file_and_folder_once(rig):
    top = change(rig, rig.pvc(), *COPIES)
    rig.leave(*COPIES, loses_power=True)
    wait_for("the client has noticed", lambda: not rig.a.connected())
    rig.a.forget()
    rig.come_back(*COPIES)
    assert (top / "written").read_text() == "old"
    for name in ("written", "long-ago"):  # a later change neither hides a loss nor feigns one
        overwrite(top / name, "N")
    assert failed_syncs(top, NAMES) == CHANGED
    assert not failed_syncs(top, NAMES)


def test_a_loss_outlives_hand_overs_crashes_and_graph_switches(rig):
    top = change(rig, rig.pvc(), *COPIES)
    rig.a.replace()
    cut(rig, *COPIES)
    rig.a.replace()
    switch_graph(rig)
    rig.a.crash()
    rig.await_bricks()
    assert failed_syncs(top, NAMES) == CHANGED
    rig.a.replace()
    assert not failed_syncs(top, NAMES)


def test_a_client_that_has_seen_neither_copy_leave_learns_of_the_cut(rig):
    top = change(rig, rig.pvc(), *COPIES)
    rig.a.kill()
    rig.leave(*COPIES, loses_power=True)
    power_on(rig, *COPIES)
    rig.down.clear()
    rig.a.replace()
    rig.await_bricks()
    assert failed_syncs(top, NAMES) == CHANGED


def test_clean_restarts_and_crashes_of_bricks_fail_no_sync(rig):
    top = change(rig, rig.pvc())
    for node in COPIES:
        os.kill(*rig.pids(node), signal.SIGKILL)
    wait_for("the client has noticed", lambda: not rig.a.connected())
    rig.volume("start", "force")
    rig.await_bricks()
    overwrite(top / "long-ago", "new")
    rig.leave(*rig.nodes)
    rig.come_back(*rig.nodes)
    assert not failed_syncs(top, NAMES)


def test_etcd_starts_again_after_a_clean_restart_of_all_storage_nodes(rig):
    """It ends at the first fsync that fails."""
    folder = rig.pvc(500 << 20).a / "etcd"

    def run_etcd():
        script = f"ip link set lo up; exec etcd --data-dir {folder}"
        with Popen(["unshare", "--net", "sh", "-c", script], stderr=PIPE, text=True) as etcd:
            try:
                assert any("ready to serve client requests" in line for line in etcd.stderr)
            finally:
                etcd.terminate()
                etcd.communicate()

    run_etcd()
    rig.leave(*rig.nodes)
    rig.come_back(*rig.nodes)
    run_etcd()


@pytest.mark.parametrize("node", COPIES)
def test_an_fsync_beside_an_unranked_copy_blames_it(rig, node):
    pvc = rig.pvc()
    top = change(rig, pvc, node)
    cut(rig, node)
    assert (pvc.on(node) / "written").read_text() == "old"
    (pvc.b / "written").read_text()
    assert failed_syncs(top, NAMES) == {"from", "to"}
    assert (pvc.b / "written").read_text() == "new"
    assert rig.heal()
    assert [copy.read_text() for copy in pvc.copies("written").values()] == ["new", "new"]


@pytest.mark.parametrize(("nodes", "failed"), [((1,), set()), (COPIES, CHANGED)])
def test_after_a_ranking_only_a_cut_of_both_copies_fails_a_sync(rig, nodes, failed):
    pvc = rig.pvc()
    top = change(rig, pvc, *nodes)
    rig.leave(*nodes, loses_power=True)
    rig.come_back(*nodes, in_sync={*rig.nodes} - {*nodes})
    assert rig.heal()
    assert failed_syncs(top, NAMES) == failed
    assert {copy.read_text() for copy in pvc.copies("written").values()} == {"old" if failed else "new"}


def test_an_fsync_fails_if_the_copy_that_kept_its_power_has_left(rig):
    top = change(rig, rig.pvc(), 1)
    file = os.open(top / "written", os.O_RDONLY)
    rig.leave(1, loses_power=True)
    rig.come_back(1, in_sync={2, WITNESS})
    rig.leave(2)
    try:
        rig.await_bricks()
        with pytest.raises(OSError, match=r"Input/output|not connected"):
            os.fsync(file)
    finally:
        rig.come_back(2)
        os.close(file)
    assert rig.heal()


def test_an_fsync_fails_if_no_quorum_can_blame_the_unranked_copy(rig):
    top = change(rig, rig.pvc(), 1)
    cut(rig, 1)
    rig.leave(WITNESS)
    rig.await_bricks()
    try:
        assert failed_syncs(top, ["written", "long-ago"]) == {"written"}
        assert not failed_syncs(top, ["written"])
    finally:
        rig.come_back(WITNESS)


def test_a_change_that_only_the_cut_copy_had_is_reported(rig):
    pvc = rig.pvc()
    (pvc.a / "file").write_text("old")
    rig.leave(2)
    rig.await_bricks()
    rig.stop_syncs(1)
    overwrite(pvc.a / "file", "new")
    rig.leave(1, loses_power=True)
    rig.come_back(*COPIES)
    assert rig.heal()
    assert failed_syncs(pvc.a, ["file"]) == {"file"}


def test_a_mount_that_has_never_reached_the_first_copy_reports_a_loss(rig):
    rig.leave(1)
    try:
        pvc = rig.pvc(clients=(*rig.add_clients([32]), rig.b))
        (pvc.a / "file").write_text("old")
        await_syncs(rig, 2)
        rig.stop_syncs(2)
        overwrite(pvc.a / "file", "new")
        cut(rig, 2)
        assert (pvc.on(2) / "file").read_text() == "old"
        assert failed_syncs(pvc.a, ["file"]) == {"file"}
    finally:
        rig.come_back(1)
    assert rig.heal()


def test_a_full_table_forgets_no_loss_and_a_rollback_feigns_none(rig):
    rig.inside(1, "python3", "-c", Path(full_table.__file__).read_text())


def test_a_hand_over_from_the_last_release_fails_syncs_only_after_a_power_cut(tmp_path):
    with default_stack(tmp_path) as rig:
        rig.clients |= (old := {number: Client(rig, number) for number in (30, 31)})
        with programs_of(releases.NEWEST, rig, old, tmp_path / "release"):
            for client in old.values():
                client.mount(claims.directory("any"), [host(1)])
        early, late = old.values()
        pvc = rig.pvc(clients=(early, late))
        for name in ("other", "linked"):
            (pvc.b / name).write_text("old")
        (pvc.b / "link").hardlink_to(pvc.b / "linked")
        top = change(rig, pvc)
        rig.leave(*rig.nodes)
        rig.come_back(*rig.nodes)
        early.replace()
        assert not failed_syncs(top, NAMES)

        for node in COPIES:
            rig.stop_syncs(node)
        for name in ("other", "linked"):
            overwrite(pvc.b / name, "new")
        cut(rig, *COPIES)
        late.replace()
        (pvc.b / "later").write_text("new")
        await_syncs(rig, *COPIES)  # so the unlink raises the ctime past the second of the loss
        (pvc.b / "link").unlink()
        assert failed_syncs(pvc.b, ["other", "linked", "later"]) == {"other", "linked"}
        assert not failed_syncs(pvc.b, ["other", "linked", "later"])


def test_a_loss_follows_its_file_to_another_set_and_spares_the_others(tmp_path):
    with default_stack(tmp_path, sets=2) as rig:
        pvc, names = rig.pvc(), [str(number) for number in range(40)]
        for name in names:
            (pvc.a / name).write_text("old")
        await_syncs(rig, *COPIES)
        for node in COPIES:
            rig.stop_syncs(node)
        for name in names:
            overwrite(pvc.a / name, "new")
        on_first = {name for name in names if 1 in pvc.copies(name)}
        cut(rig, *COPIES)
        assert rig.heal()
        bricks = [f"{host(node)}:/data/brick" for node in rig.sets[0]]
        rig.volume("remove-brick", *bricks, "start")
        wait_for("all have moved", lambda: not any((pvc.on(1) / name).exists() for name in on_first))
        rig.a.replace()
        assert set() < on_first < {*names}
        assert failed_syncs(pvc.a, names) == on_first
