"""A brick records each entry before it changes it, so the search after a power cut can skip all others.

The tests fail without patches/posix-written-entries.patch. The volume has one copy: with more, AFR's
own marks would record an entry that the request itself forgot.
"""

from __future__ import annotations

import os
import shutil
import stat
import struct
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from gluster_sidecar.common.gluster.gfid import gfid_at
from gluster_sidecar.storage_node.daemon import change_log

from tests.integration.bare import bare, mount, power_on
from tests.integration.commands import wait_for
from tests.integration.pool import Pool
from tests.integration.writer import writer
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab]

SERVER, CLIENT = 1, 2
OLD = "mkdir -p a/empty b && echo text > a/file && echo text > b/file && ln b/file b/link"
OPEN = "python3 -c \"import os; file = os.open('a/file', os.O_RDWR); {}\""
CHANGES = {
    "create": "touch a/new",
    "mknod": "mkfifo a/new",
    "mkdir": "mkdir a/new",
    "symlink": "ln -s file a/new",
    "link": "ln a/file b/new",
    "unlink": "rm b/link",
    "rmdir": "rmdir a/empty",
    "rename over a file with two names": "mv a/file b/link",
    "rename a folder": "mv a/empty b/",
    "write": "echo more >> a/file",
    "open and truncate": ": > a/file",
    "truncate": "python3 -c \"import os; os.truncate('a/file', 1)\"",
    "ftruncate": OPEN.format("os.ftruncate(file, 1)"),
    "fallocate": OPEN.format("os.posix_fallocate(file, 0, 8192)"),
    "discard": "fallocate --punch-hole --length 2 a/file",
    "chmod": "chmod 600 a/file",
    "chmod of a folder": "chmod 700 a/empty",
    "setxattr": "setfattr -n user.new -v 1 a/file",
    "removexattr": "setfattr -x user.old a/file",
}
MOST_LINKS = 65_000
"""To one file on ext4."""


@pytest.fixture(scope="module", params=["ext4", pytest.param("xfs", marks=pytest.mark.thorough)])
def pool(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    with bare(tmp_path_factory.mktemp(request.param), SERVER, CLIENT, file_system=request.param) as pool:
        pool.gluster(SERVER, "volume", "create", "data", f"{host(SERVER)}:/data/brick")
        # With these, a client answers some changes before the brick has them, and a brick stores times.
        for option in ("performance.write-behind", "features.ctime"):
            pool.gluster(SERVER, "volume", "set", "data", option, "off")
        pool.gluster(SERVER, "volume", "start", "data")
        mount(pool, CLIENT, bricks=1)
        yield pool


def brick(pool: Pool) -> Path:
    return pool.files(SERVER) / "data/brick"


def recorded(pool: Pool) -> set[str]:
    """Returns the GFIDs in the record. Raises IncompleteError unless it goes back to the brick's creation."""
    return set(change_log.gfids_since(str(brick(pool)), change_log.REQUEST_SECONDS))


def empty_the_record(pool: Pool) -> None:
    for minute in (brick(pool) / change_log.RECORD).glob("[0-9]*"):
        shutil.rmtree(minute)


def change_times(folder: Path) -> dict[str, int]:
    """By GFID."""
    return {gfid_at(str(path)): path.lstat().st_ctime_ns for path in (folder, *folder.rglob("*"))}


@pytest.mark.parametrize("pool", ["ext4"], indirect=True)
@pytest.mark.parametrize("change", CHANGES)
def test_a_request_records_every_entry_that_it_changes(pool: Pool, change: str) -> None:
    name = change.replace(" ", "-")
    pool.shell(CLIENT, f"mkdir /m/{name} && cd /m/{name} && {OLD} && setfattr -n user.old -v 1 a/file")
    empty_the_record(pool)
    before = change_times(brick(pool) / name)
    pool.shell(CLIENT, f"cd /m/{name} && {CHANGES[change]}")
    changed = {gfid for gfid, at in change_times(brick(pool) / name).items() if at != before.get(gfid)}
    assert changed
    assert changed <= recorded(pool)


def test_a_mkdir_that_moves_a_folder_records_the_parent_that_it_leaves(pool: Pool) -> None:
    """A heal moves a folder by creating it with the GFID that it has (posix-renamed-folders.patch)."""
    pool.shell(CLIENT, "mkdir -p /m/old/moved /m/new /by-gfid")
    pool.shell(CLIENT, f"mount -t glusterfs -o aux-gfid-mount {host(SERVER)}:/data /by-gfid")
    gfid = gfid_at(str(brick(pool) / "old/moved")).encode()
    # Owner, group, GFID, type, name, mode and umask: `ga_newfile_parse_args` in gfid-access.c.
    request = struct.pack(">2I37sI6s2I", 0, 0, gfid, stat.S_IFDIR | 0o755, b"moved", 0o755, 0)
    empty_the_record(pool)
    pool.shell(CLIENT, f"setfattr -n glusterfs.gfid.newfile -v 0x{request.hex()} /by-gfid/new")
    assert os.listdir(brick(pool) / "old") == []
    assert gfid_at(str(brick(pool) / "old")) in recorded(pool)


def test_reading_records_nothing(pool: Pool) -> None:
    pool.shell(CLIENT, f"mkdir /m/read && cd /m/read && {OLD}")
    empty_the_record(pool)
    pool.shell(CLIENT, "ls -lR /m/read && cat /m/read/a/file")
    assert recorded(pool) == set()


def test_a_minute_takes_more_names_than_a_file_takes_links(pool: Pool) -> None:
    now = int(time.time()) // 60  # noqa: TID251
    pool.shell(CLIENT, "touch /m/busy")
    (filler := brick(pool).parent / "filler").mkdir()
    (full := filler / "0").touch()
    for number in range(1, MOST_LINKS - 60):
        (filler / str(number)).hardlink_to(full)
    empty_the_record(pool)
    for minute in range(now, now + 60):  # whenever the request comes, its minute's file is full
        (brick(pool) / change_log.RECORD / str(minute)).mkdir()
        (brick(pool) / change_log.RECORD / str(minute) / "0").hardlink_to(full)
    assert full.stat().st_nlink == MOST_LINKS
    pool.shell(CLIENT, "chmod 600 /m/busy")
    assert gfid_at(str(brick(pool) / "busy")) in recorded(pool)


def test_a_power_cut_leaves_no_change_without_its_record(pool: Pool) -> None:
    empty_the_record(pool)
    with writer(pool, CLIENT, "/m/cut", 1) as writes:
        writes.go_on()
        pool.shell(SERVER, "sync -f /data")
        writes.go_on()
        pool.cut_power(SERVER)
    power_on(pool, SERVER)
    wait_for("the brick serves", lambda: pool.shell(CLIENT, "ls -d /m/cut || true") == "/m/cut\n")
    left = set(change_times(brick(pool) / "cut")) - {""}
    assert len(left) > 1
    assert left <= recorded(pool)


def test_a_full_disk_allows_a_deletion_and_the_record_admits_its_gap(pool: Pool) -> None:
    """Comes last: the record no longer goes back to the brick's creation."""
    pool.shell(CLIENT, "touch /m/unwanted")
    empty_the_record(pool)
    # Folders take the blocks that a file cannot get.
    fill = "cat /dev/zero > file; number=0; while mkdir $number; do number=$((number + 1)); done"
    pool.shell(SERVER, f"mkdir /data/full && cd /data/full && {{ {fill}; }} 2>/dev/null")
    pool.shell(CLIENT, "rm /m/unwanted")
    assert not os.path.exists(brick(pool) / change_log.COMPLETE)
    pool.shell(SERVER, "rm -r /data/full")
    freed = brick(pool).parent.stat().st_ctime
    empty_the_record(pool)
    wait_for(
        "the brick sees the room", lambda: pool.shell(CLIENT, "touch /m/again && echo yes || true") != ""
    )
    assert (brick(pool) / change_log.COMPLETE).stat().st_mtime >= freed
