"""Bricks have missed different changes of a folder, and are not yet healed (afr-complete-folders.patch)."""

import itertools
import os
import signal
from contextlib import ExitStack

import pytest
from gluster_sidecar.common.gluster.gfid import gfid_at
from gluster_sidecar.common.gluster.pending_index import DIRTY, DIRTY_INDEX
from gluster_sidecar.storage_node.daemon.blame import COUNTERS

from tests.integration.commands import run, wait_for
from tests.integration.default_stack import WITNESS, default_stack
from tests.integration.healing.interruptions import (
    assert_all_have,
    interrupt_rename,
    no_heals,
    outcome,
    tree,
)

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
DATA = b"data"
FOLDERS = [*"abcdefghijkl"]
"""Each prefers a brick by its GFID."""


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("stale")) as rig:
        yield rig


def create(pvc, *files):
    for file in (pvc.a / name for name in files):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(DATA)


def miss_in_turn(rig, change):
    """The second copy misses `change("x")`. Then the witness leaves, and misses `change("y")`."""
    rig.leave(2)
    change("x")
    rig.leave(WITNESS)
    rig.come_back(2)
    change("y")


def test_the_removal_of_a_folder_brings_no_file_back(rig):
    pvc, expected = rig.pvc(), {}
    tops = {"-".join(kind): kind for kind in itertools.product(("deleted", "moved"), ("rmdir", "rename"))}

    def take(name):
        for top, (how, _) in tops.items():
            file = pvc.a / top / "emptied" / name
            file.unlink() if how == "deleted" else file.rename(pvc.a / top / name)
            expected.update({f"{top}/{name}": DATA} if how == "moved" else {})

    create(pvc, *(f"{top}/{name}" for top in tops for name in ("emptied/x", "emptied/y", "other/z")))
    with no_heals(rig):
        miss_in_turn(rig, take)
        errors = []
        for top, (_, call) in tops.items():
            emptied, left = pvc.a / top / "emptied", "other" if call == "rmdir" else "emptied"
            errors.append(
                outcome(*((os.rmdir,) if call == "rmdir" else (os.rename, pvc.a / top / "other")), emptied)
            )
            expected |= {top: None, f"{top}/{left}": None, f"{top}/{left}/z": DATA}
    assert_all_have(pvc, expected)
    assert errors == [None] * len(tops)


def test_an_unfinished_change_brings_no_file_back(rig):
    """While a brick is away, a client that dies in a change of names leaves the other two dirty."""
    pvc = rig.pvc()
    create(pvc, "folder/x", "folder/y", "folder/z")
    with no_heals(rig):
        miss_in_turn(rig, lambda name: (pvc.a / "folder" / name).unlink())
        for node in (1, 2):
            os.setxattr(folder := pvc.on(node) / "folder", DIRTY, COUNTERS.pack(0, 0, 1))
            (rig.brick(node) / DIRTY_INDEX / gfid_at(str(folder))).touch()
    assert_all_have(pvc, {"folder": None, "folder/z": DATA})


@pytest.mark.parametrize("victim", ["copy", "client"])
def test_a_death_in_a_rename_over_a_stale_folder_loses_nothing(rig, victim):
    pvc = rig.pvc()
    deaths = {"copy": lambda: os.kill(rig.pids(1)[0], signal.SIGKILL), "client": rig.a.crash}
    create(pvc, "source/kept", "target/deleted")
    with no_heals(rig):
        rig.leave(2)
        (pvc.a / "target/deleted").unlink()
        rig.come_back(2)
        interrupt_rename(pvc, "source", "target", [WITNESS], deaths[victim], pvc.on(2) / "target/deleted")
        rig.volume("start", "force")
        rig.await_bricks()
        found = tree(pvc.b)
    assert found in (
        {"target": None, "target/kept": DATA},
        {"source": None, "source/kept": DATA, "target": None},
    )
    assert_all_have(pvc, found)


@pytest.fixture
def incomplete_folders(rig):
    """Descriptors of folders whose changes the second copy has missed. The first copy is away."""
    pvc = rig.pvc()
    create(pvc, *(f"{folder}/old" for folder in FOLDERS))
    with no_heals(rig), ExitStack() as stack:
        rig.leave(2)
        for folder in FOLDERS:
            (pvc.a / folder / "old").rename(pvc.a / folder / "new")
        rig.come_back(2)
        descriptors = [os.open(pvc.b / folder, os.O_RDONLY) for folder in FOLDERS]
        for descriptor in descriptors:
            stack.callback(os.close, descriptor)
        rig.leave(1)
        rig.await_bricks()
        yield descriptors


def test_a_listing_never_comes_from_a_stale_copy(incomplete_folders):
    listings = [outcome(os.listdir, folder) for folder in incomplete_folders]
    assert listings == [["new"]] * len(FOLDERS)


def test_an_mtime_that_only_stale_copies_can_take_is_refused(incomplete_folders):
    """Their heal would replace it with the time of the change that they have missed."""
    assert outcome(os.utime, incomplete_folders[0], (1000, 1000)) == "ENOTCONN"


@pytest.mark.parametrize(("source", "sink"), [(1, 2), (2, 1)])
def test_a_source_that_keeps_its_mark_after_a_heal_undoes_no_later_change(rig, source, sink):
    """Its file is immutable, so the heal's last step fails as if it had left (afr-synced-marks.patch)."""
    pvc = rig.pvc()
    create(pvc, "f")
    file, kept = pvc.a / "f", pvc.on(source) / "f"
    written, gfid = file.stat().st_mtime_ns, gfid_at(str(kept))

    def has_last_step_failed():
        logs = (rig.files(node) / "var/log/glusterfs/glustershd.log" for node in rig.nodes)
        lines = (line for log in logs for line in log.read_text().splitlines())
        return any("xattrop_cbk" in line and gfid in line for line in lines)

    assert rig.heal()
    rig.leave(sink)
    file.chmod(0o600)
    wait_for("the change has ended", lambda: not rig.unhealed(["dirty"]))
    run("chattr", "+i", str(kept))
    try:
        rig.come_back(sink)
        wait_for("a heal cannot clear the mark", lambda: rig.heal(1) or has_last_step_failed())
        assert (pvc.on(sink) / "f").stat().st_mode & 0o777 == 0o600
        rig.leave(source)
        error = outcome(os.utime, file, (1000, 1000))
    finally:
        if rig.down:
            rig.come_back(*rig.down)
        run("chattr", "-i", str(pvc.on(source) / "f"))
    assert rig.heal()
    rig.b.forget()
    assert (error, (pvc.b / "f").stat().st_mtime_ns) in {("ENOTCONN", written), (None, 1000 * 10**9)}
