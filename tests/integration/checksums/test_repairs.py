"""A copy that fails its checksums is repaired from one that passes them, and only then."""

from __future__ import annotations

import os

import pytest
from gluster_sidecar.storage_node.daemon.checksums.findings import State

from tests.integration import bare
from tests.integration.checksums.sealed import CLIENT, LARGE, SMALL, running
from tests.integration.commands import wait_for

pytestmark = [pytest.mark.lab]
thorough = pytest.mark.thorough


@pytest.fixture(
    scope="module",
    params=[
        ("arbiter", "ext4"),
        pytest.param(("two copies", "ext4"), marks=thorough),
        pytest.param(("three copies", "xfs"), marks=thorough),
    ],
    ids=lambda shape: shape[0],
)
def volume(request, tmp_path_factory):
    with running(tmp_path_factory.mktemp("checksums"), *request.param) as volume:
        yield volume


def test_a_byte_that_the_disk_has_flipped_is_repaired(volume):
    right = volume.sealed("photo")
    with volume.path("photo").open("rb"):
        wrong = volume.rot(1, "photo", 1_500_000)
        assert wrong != right
        volume.await_repair(1, "photo")
    assert set(volume.versions("photo")) == {right}
    assert volume.set_aside("photo") == [wrong]
    assert volume.damage(1).files == 0


@thorough
@pytest.mark.parametrize("change", ["overwritten", "truncated", "extended", "renamed"])
def test_a_change_on_the_brick_is_undone(volume, change):
    right = volume.sealed(change, SMALL)
    if change in ("truncated", "extended"):
        os.truncate(volume.brick(2) / change, 10 if change == "truncated" else 2 * SMALL)
    else:
        volume.overwrite(2, change, 7)
    if change == "renamed":
        volume.path(change).rename(volume.path(change := "other name"))
    volume.await_repair(2, change)
    assert set(volume.versions(change)) == {right}


@thorough
def test_without_a_verified_copy_nothing_is_overwritten(volume):
    volume.sealed("twice")
    wrong = [volume.rot(node, "twice", node) for node in volume.copies]
    volume.await_state(1, "twice", State.STUCK)
    wait_for("it is reported", lambda: volume.damage(1).paths == ("/twice",))
    volume.heal()
    assert volume.versions("twice") == wrong
    volume.path("twice").unlink()
    volume.sealed("next", SMALL), volume.rot(1, "next", 0)
    volume.await_repair(1, "next")
    assert volume.damage(1).stuck == 0


@thorough
@pytest.mark.parametrize("absent", [(), (2,)], ids=["all copies get it", "one copy misses it"])
def test_a_write_that_restores_the_mtime_is_kept(volume, absent):
    name = f"rewritten-{len(absent)}"
    wanted = b"new" + volume.sealed(name)[3:]
    before = volume.path(name).stat()
    with bare.bricks_away(volume.pool, CLIENT, absent, "brick"):
        with volume.path(name).open("r+b") as file:
            file.write(b"new")
        os.utime(volume.path(name), ns=(before.st_atime_ns, before.st_mtime_ns))
        volume.verify(1, name)
    volume.heal()
    for node in volume.copies:
        volume.await_seal(node, name)
    assert (set(volume.versions(name)), volume.set_aside(name)) == ({wanted}, [])


@thorough
def test_a_copy_that_has_lost_a_write_repairs_no_other(volume):
    """Its disk is back at an earlier instant, with the sealed contents and without a mark."""
    old, stale = volume.sealed("lost", SMALL), volume.brick(2) / "lost"
    times, before = os.getxattr(stale, "trusted.glusterfs.mdata"), volume.path("lost").stat()
    with volume.path("lost").open("r+b") as file:
        file.write(b"new")
    os.utime(volume.path("lost"), ns=(before.st_atime_ns, before.st_mtime_ns))
    with stale.open("r+b") as file:
        file.write(old)
    os.setxattr(stale, "trusted.glusterfs.mdata", times)
    volume.await_verdict(1, "lost")
    volume.heal()
    assert (volume.versions("lost")[0][:3], volume.set_aside("lost")) == (b"new", [])
    volume.path("lost").unlink()


@thorough
def test_a_write_that_a_power_cut_has_left_no_trace_of_is_kept(volume):
    """The overwritten blocks are on all disks, but the journal with the file's times is lost."""
    volume.sealed("cut")
    for node in volume.copies:
        volume.pool.shell(node, "sync -f /data")
        wanted = volume.rot(node, "cut", LARGE - 1)
    volume.pool.cut_power(*volume.copies)
    volume.start(*volume.copies)
    for node in volume.copies:
        volume.await_verdict(node, "cut")
        assert volume.state(node, "cut") is None
    assert (set(volume.versions("cut")), volume.set_aside("cut")) == ({wanted}, [])


@thorough
def test_a_power_cut_among_writes_causes_no_repair(volume):
    names = [f"busy-{number}" for number in range(6)]
    wanted = [b"new" + volume.sealed(name, SMALL)[3:] for name in names]
    volume.pool.stop_syncs(1)
    for name in names:
        with volume.path(name).open("r+b", buffering=0) as file:
            file.write(b"new")
            os.fdatasync(file.fileno())
    volume.pool.cut_power(1)
    volume.start(1)
    volume.heal()
    for name, contents in zip(names, wanted, strict=True):
        for node in volume.copies:
            volume.await_seal(node, name)
        assert (set(volume.versions(name)), volume.set_aside(name)) == ({contents}, [])


@thorough
def test_the_daemon_seals_a_new_file_by_itself(volume):
    volume.write("new")
    volume.heal()  # the client may not yet be back on a brick that an earlier test has restarted
    wait_for("it is sealed", lambda: all(volume.seal(node, "new") for node in volume.copies))


@thorough
def test_damage_that_a_write_runs_into_is_set_aside_and_reported(volume):
    """The write fails on the bad copy, so an ordinary heal repairs that."""
    wanted = b"new" + volume.sealed("beside")[3:]
    volume.pool.gluster(1, "volume", "heal", "data", "disable")
    try:
        wrong = volume.rot(1, "beside", 100)
        with volume.path("beside").open("r+b", buffering=0) as file:
            file.write(b"new")
            os.fsync(file.fileno())
        wait_for("it is examined", lambda: volume.state(1, "beside") not in (None, State.NEW))
    finally:
        volume.pool.gluster(1, "volume", "heal", "data", "enable")
    assert volume.set_aside("beside") == [wrong]
    volume.await_repair(1, "beside")
    assert set(volume.versions("beside")) == {wanted}
