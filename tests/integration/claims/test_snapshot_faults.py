"""Snapshots that share files stay whole and small through faults, a refill and a shrink."""

import os
import random
import signal
import subprocess
import sys
from contextlib import closing, suppress
from itertools import product

import pytest
from gluster_sidecar.claims.copies.engine import steps
from gluster_sidecar.claims.copies.engine.tree_copy import TreeCopy
from gluster_sidecar.claims.provisioner import NOT_PROMISED
from gluster_sidecar.claims.store import homes
from gluster_sidecar.contract.refusal import Refusal

from tests.integration.claims.provisioned import MIB
from tests.integration.claims.series import Series, save, with_links
from tests.integration.default_stack import default_stack
from tests.integration.rebalance.moves import run_to_end
from tests.simulation.pool import host
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
FILES, FILE_BYTES = 20, 60_000


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("faults"), disk_size="1G", is_packed=True) as rig:
        yield rig


@pytest.fixture
def series(rig):
    """Has one snapshot, since which half of the files have changed."""
    assert not rig.mend_all()
    series = Series(rig)
    series.pvc.fill(["a", "b"], 10, 3000)
    for name in ("a/large", "b/large"):
        save(series.files / name, random.randbytes(20 * MIB))
    series.first = series.take()
    for path in (series.files / "b").iterdir():
        save(path, b"changed")
    return series


def check_on_both_copies(series, record):
    assert series.rig.heal()
    series.check()
    assert series.shared(series.first, record) == {f"a/{name}" for name in os.listdir(series.files / "a")}
    for node in (1, 2):
        for path in series.pvc.b.glob("*/*"):
            name = path.relative_to(series.pvc.b)
            assert (series.on(node, record) / name).read_bytes() == path.read_bytes()
        assert series.stored((node, "brick")) == 3 * (20 * MIB + 30_000)


def in_the_middle(monkeypatch, fault):
    """Calls it once, when the bricks have copied the first part of a large file."""
    copy, faults = steps.ranges.on_bricks.copy, [fault]

    def interrupted(gfid, target, start, end):
        if start and faults:
            faults.pop()()
        return copy(gfid, target, start, end)

    monkeypatch.setattr(steps.ranges.on_bricks, "copy", interrupted)
    return faults


DYING_CONTROLLER = """
import os, signal, sys
from pathlib import Path
from gluster_sidecar.claims.copies.engine import on_bricks, tree_copy
from tests.integration.claims.provisioned import controller, created, wanted

tree_copy.CHECKPOINT_SECONDS = tree_copy.CHECKPOINT_REST = 0
copy = on_bricks.copy
on_bricks.copy = lambda *asked: os.kill(os.getpid(), signal.SIGKILL) if asked[2] else copy(*asked)
root, name, source, size = sys.argv[1:]
created(controller(Path(root)), wanted(int(size), name=name, source=source, is_snapshot=True))
"""


def test_the_controller_is_killed(series):
    request = series.request()
    words = (series.store.root, request.name, request.source, str(request.size))
    assert (
        subprocess.run([sys.executable, "-c", DYING_CONTROLLER, *words], check=False).returncode
        == -signal.SIGKILL
    )
    series.store.load()
    assert [*series.store.folder(request.name).glob("copy-*/manifest-2")]
    check_on_both_copies(series, series.take(request))


def test_a_brick_leaves(series, monkeypatch):
    faults = in_the_middle(monkeypatch, lambda: series.rig.leave(1))
    second = series.take()
    assert not faults
    series.check()
    series.rig.come_back(1)
    check_on_both_copies(series, second)


def test_a_copy_has_missed_a_write_of_the_source(series):
    series.rig.volume("heal", "disable")
    try:
        series.rig.leave(1)
        for name in ("a/large", "b/large"):
            save(series.files / name, b"missed", MIB)
        os.utime(series.files / "a/large", ns=(0, (series.path(series.first) / "a/large").stat().st_mtime_ns))
        series.rig.come_back(1)
        second = series.take()
    finally:
        series.rig.volume("heal", "enable")
    assert series.rig.heal()
    series.check()
    for node, name in product((1, 2), ("a/large", "b/large")):
        assert (series.on(node, second) / name).read_bytes()[MIB:].startswith(b"missed")


def test_the_disks_fill_up(series, monkeypatch):
    fillers, request = [series.rig.files(node) / "data/filler" for node in (1, 2)], series.request()

    def fill():
        for filler in fillers:
            with filler.open("wb") as file, suppress(OSError):
                os.posix_fallocate(file.fileno(), 0, 1 << 30)

    def has_failed():
        with pytest.raises(Refusal) as refusal:
            series.rig.provisioner.create(request, 1)
        return "No space left" in str(refusal.value)

    in_the_middle(monkeypatch, fill)
    try:
        wait_for("the snapshot fails", has_failed)
        series.check()
    finally:
        for filler in fillers:
            filler.unlink()
    check_on_both_copies(series, series.take(request))


def test_thirty_snapshots_fit_also_after_a_refill_and_a_shrink(rig, monkeypatch):
    series, provisioner = Series(rig, FILES * (FILE_BYTES + 4096) + 8192), rig.provisioner
    series.pvc.fill(["a"], FILES, FILE_BYTES)
    bound, before = int(1.5 * series.pvc.record.size), provisioner.promised()
    monkeypatch.setattr(provisioner, "allowed", lambda **_: before + bound)
    taken = []
    for number in range(30):
        if number % (100 // FILES) == 0:
            save(series.files / f"a/{number * FILES // 100}", b"changed")
        taken.append(series.take(is_noted=number in (0, 15, 29)))
    versions = FILES + 29 * FILES // 100

    def check():
        series.check()
        for copy in (0, 1):
            stored = series.stored(*(bricks[copy] for bricks in rig.bricks_by_set()))
            assert stored == versions * FILE_BYTES < series.promised() < bound

    check()
    rig.volume("replace-brick", f"{host(1)}:/data/brick", f"{host(1)}:/data/new", "commit", "force")
    rig.bricks[0] = (1, "new")
    wait_for("the refill begins", rig.unhealed)
    assert rig.heal(240)
    check()

    # ext4 has recorded only the first names of each file, so those that stay include others.
    series.delete(*(one for number, one in enumerate(taken) if number % 5 and number < 18))
    rig.grow()
    assert len(series.shared(taken[-1], series.take())) == FILES
    leaving = (f"{host(node)}:/data/{name}" for node, name in rig.bricks[:3])
    removal = ("volume", "remove-brick", "data", *leaving)
    run_to_end(rig, removal)
    # A move that lacks a name counts as failed, until the last name is found. So the leader does the same.
    assert not series.stored(rig.bricks[0])
    rig.gluster(1, *removal, "force")
    del rig.bricks[:3]
    rig.await_bricks()
    check()
    assert len(series.shared(taken[-1], series.take())) == FILES

    for number in range(FILES):
        save(series.files / f"a/{number}", b"changed again")
    request = series.request()

    def is_refused():
        with pytest.raises(Refusal) as refusal:
            provisioner.create(request, 1)
        return NOT_PROMISED in str(refusal.value)

    wait_for("the snapshot is refused", is_refused)
    provisioner.copies.cancel_all()


def test_large_files_of_a_spread_pvc_stay_on_their_sets(tmp_path, monkeypatch):
    with default_stack(tmp_path, sets=2, is_packed=True, disk_size="1G") as rig:
        series = Series(rig)
        for number in range(12):
            save(series.files / str(number), random.randbytes(MIB))
        monkeypatch.setattr(steps.ranges._Writer, "_send", lambda *_: pytest.fail("contents were sent"))
        first = series.take()
        assert with_links(series.path(first)) == with_links(series.files)
        assert len(series.shared(first, series.take())) == 12


def test_a_copy_to_another_home_notices_a_change_of_its_source(tmp_path):
    with default_stack(
        tmp_path, sets=2, options={"cluster.homes": "0"}, is_packed=True, disk_size="1G"
    ) as rig:
        root = rig.provisioner.store.root
        source, draft = root / "pvc-source", root / "pvc-clone"
        for folder, place in zip((source, draft), homes.sets(root), strict=True):
            homes.create(folder, homes.Home(place.name, folder.name))
        (source / "data").mkdir()
        save(source / "data/large", random.randbytes(MIB))
        with closing(TreeCopy(source / "data", draft / "data", draft)) as copy:
            assert any(copy.make_pass(lambda _: None) for _ in range(3))
            save(source / "data/large", b"changed")
            assert any(copy.make_pass(lambda _: None) for _ in range(3))
            copy.finish(lambda _: None)
        assert with_links(draft / "data") == with_links(source / "data")
