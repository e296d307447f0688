"""Deleted claims, which the bricks remove by themselves."""

import errno
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from unittest.mock import patch

import pytest
from gluster_sidecar.claims import housekeeping, removal
from gluster_sidecar.claims.removal import Removals
from gluster_sidecar.claims.store.bricks import Bricks
from gluster_sidecar.contract.claims import DATA, FOLDER, OnDelete, Parameters

from tests.integration.bare import bricks_away, heal
from tests.integration.claims.provisioned import MIB, A, claims_on, controller, fill_set, fill_tree
from tests.integration.commands import wait_for

pytestmark = pytest.mark.lab
NODES = (1, 2, 3, 4)
HANDLES = "find /data/brick/.glusterfs/?? -mindepth 2 ! -type d ! -lname '*/.glusterfs-anonymous-inode-*'"
"""Leaves out the folder that the heal daemon creates for itself, some time after its start."""


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("removal"), "2x2", disk_size="1G") as made:
        yield made


@pytest.fixture
def unlinks():
    """Counts the files that go by ordinary requests."""
    with patch.object(os, "unlink", wraps=os.unlink) as unlink:
        yield lambda: sum("dir_fd" in call.kwargs for call in unlink.call_args_list)


def filled(claims, count, in_a_folder=10):
    record = claims.new(1 << 40, parameters=Parameters(on_delete=OnDelete.REMOVE))
    fill_tree(data := claims.provisioner.store.folder(record.id) / DATA, count, in_a_folder)
    return record, data


def remove(claims, record, until=lambda removed: False):
    """Works as a new leader. Returns each state of the progress."""
    provisioner, seen = controller(claims.provisioner.store.root), []
    provisioner.delete(record.id, is_snapshot=False)
    housekeeping.start_removals(provisioner, 0, (removals := Removals(provisioner.store)).start)

    def has_ended():
        while removed := removals.progress().get(record.id):
            if seen[-1:] != [removed]:
                seen.append(removed)
            if until(removed):
                return True
            removals.round()
            if removed.obstacle:
                return False
        return True

    wait_for("it is removed", has_ended)
    claims.provisioner.store.refresh(record.id)
    return seen


def handles(claims):
    return [set(claims.pool.shell(node, HANDLES).split()) for node in NODES]


def on_bricks(claims, record, nodes=NODES):
    return [path for node in nodes for path in claims.pool.files(node).glob(f"data/*/{FOLDER}/{record.id}")]


def test_the_bricks_remove_all_of_a_deleted_claim_and_nothing_else(claims, unlinks):
    other, kept = filled(claims, 10)
    before = handles(claims)
    record, data = filled(claims, 200)
    (data / "link").symlink_to(f"../../{other.id}/data")
    (data / "hard").hardlink_to(kept / "0/0/file-0.txt")
    (data / "twin").hardlink_to(data / "0/0/file-0.txt")
    os.mkfifo(data / "0/pipe")
    for number in range(10):  # leaves link files
        (data / f"1/1/file-{number}.txt").rename(data / f"renamed-{number}")
    brick = Bricks(data.parent).sets()[0][0]
    (data / ".record.removing").touch()
    for folder in (data, data.parent, data.parent.parent):
        with pytest.raises(PermissionError):
            Bricks(folder).remove(brick)
    claims.provisioner.delete(record.id, is_snapshot=False)
    for name in (f"system.gluster.remove/{brick}", "glusterfs.bulk-remove"):
        with pytest.raises(OSError, match=r"not supported|No data"):
            os.getxattr(claims.path(record).parent, name)
    with patch.object(removal, "TURN_SECONDS", -1.0):  # shows each step
        assert 205 in {removed.total for removed in remove(claims, record)}
    assert (on_bricks(claims, record), handles(claims), unlinks()) == ([], before, 0)
    assert [len(path.read_bytes()) for path in kept.glob("0/0/*")] == [4096] * 10
    (copy, _) = (path for top in on_bricks(claims, other) for path in top.glob("data/0/0/file-0.txt"))
    assert sum(name.startswith("trusted.gfid2path") for name in os.listxattr(copy)) == 1


@pytest.mark.thorough
def test_a_copy_that_has_missed_a_move_out_of_the_claim_keeps_those_files(claims):
    (record, data), (other, kept) = filled(claims, 200), filled(claims, 0)
    claims.pool.gluster(1, "volume", "set", "data", "cluster.self-heal-daemon", "off")
    with bricks_away(claims.pool, A, (2,), "brick"):
        (data / "3/3").rename(kept / "moved")
    claims.await_bricks()
    with patch.object(Bricks, "remove", side_effect=AssertionError("the copies differ")):
        remove(claims, record, until=lambda removed: removed.files > 20)
    claims.pool.gluster(1, "volume", "set", "data", "cluster.self-heal-daemon", "on")
    remove(claims, record)
    heal(claims.pool, *NODES)
    assert sum(len(os.listdir(top / "data/moved")) for top in on_bricks(claims, other)) == 20


@pytest.mark.thorough
def test_a_removal_that_begins_with_a_brick_down_uses_ordinary_requests(claims, unlinks):
    record, _ = filled(claims, 100)
    with bricks_away(claims.pool, A, (3,), "brick"):
        assert remove(claims, record)[-1].total == unlinks() == 100
    claims.await_bricks()
    heal(claims.pool, *NODES)
    assert on_bricks(claims, record) == []


@pytest.mark.thorough
def test_a_removal_waits_for_a_set_that_is_down(claims):
    record, _ = filled(claims, 100)
    claims.provisioner.delete(record.id, is_snapshot=False)
    housekeeping.start_removals(claims.provisioner, 0, (removals := Removals(claims.provisioner.store)).start)
    with bricks_away(claims.pool, A, (3, 4), "brick"):
        wait_for("it says why", lambda: removals.round() or removals.progress()[record.id].obstacle)
    claims.await_bricks()
    wait_for("it is removed", lambda: removals.round() or not removals.progress())
    assert on_bricks(claims, record) == []


@pytest.mark.thorough
def test_two_leaders_remove_a_claim_from_full_disks(claims, unlinks):
    record, data = filled(claims, 500)
    for path in [fill_set(data, index, MIB) for index in (0, 1)]:
        for step in (64 * MIB, MIB, 4096):
            with suppress(OSError), path.open("ab") as file:
                while True:
                    os.posix_fallocate(file.fileno(), file.seek(0, os.SEEK_END), step)
    with pytest.raises(OSError, match=os.strerror(errno.ENOSPC)):
        (data / "more").mkdir()
    claims.provisioner.delete(record.id, is_snapshot=False)
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda _: remove(claims, record), range(2)))
    assert (on_bricks(claims, record), unlinks()) == ([], 0)
    assert min(room.free for room in Bricks(claims.provisioner.store.root).rooms()) > 500 * MIB


@pytest.mark.thorough
def test_a_large_removal_counts_up_and_goes_on_after_a_restart_with_a_brick_down(claims, unlinks):
    before = handles(claims)
    record, _ = filled(claims, 400)
    for top in on_bricks(claims, record):  # through a mount, enough for several turns would take minutes
        for folder in top.glob("data/*/*"):
            (folder / "bare").touch()
            for number in range(1999):
                (folder / str(number)).hardlink_to(folder / "bare")
    first = remove(claims, record, until=lambda removed: removed.files)[-1]
    assert 0 < first.files < first.total == 160_400
    assert first.seconds_left is None, "one turn says too little"
    with bricks_away(claims.pool, A, (2,), "brick"):
        later = [removed for removed in remove(claims, record) if removed.files]
    assert [removed.files for removed in later] == sorted(removed.files for removed in later)
    assert (later[0].files >= first.files, later[0].total, unlinks()) == (True, 160_400, 0)
    claims.await_bricks()
    heal(claims.pool, *NODES)
    wait_for("the heal has emptied the brick", lambda: not (handles(claims)[1] - handles(claims)[0]))
    assert (on_bricks(claims, record), handles(claims)[3]) == ([], before[3])
    assert handles(claims)[2] <= before[2]  # an earlier heal may have parked folders there for a while
