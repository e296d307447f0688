"""The marks on a brick's disk, and the daemon's report of them."""

from __future__ import annotations

import errno
import os
import time
from collections.abc import Mapping
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from gluster_sidecar.common.gluster import gfid as entries
from gluster_sidecar.common.gluster import pending_index
from gluster_sidecar.common.gluster.pending_index import BlameReport, Scan, parse_report, scan
from gluster_sidecar.common.kube import parse
from gluster_sidecar.common.model import Cluster
from gluster_sidecar.contract import MemberKey
from gluster_sidecar.storage_node import report
from gluster_sidecar.storage_node.daemon import blame_reporter
from gluster_sidecar.storage_node.daemon.blame_reporter import BlameReporter
from gluster_sidecar.storage_node.report import trouble

from tests.sidecar.common.kube.fakes import config_map
from tests.sidecar.storage_node.planner.worlds import formed

CLEAR, MARKED = bytes(12), bytes(11) + b"\1"


def indexed(brick: Path, *gfids: str) -> None:
    index = brick / pending_index.INDEX
    index.mkdir(parents=True, exist_ok=True)
    for name in ("xattrop-base", *gfids):
        (index / name).touch()


def reading(marks: Mapping[str, Mapping[str, bytes] | OSError]) -> pending_index.GetAttributes:
    def read(path: str) -> Mapping[str, bytes]:
        found = marks[os.path.basename(path)]
        if isinstance(found, OSError):
            raise found
        return found

    return read


def test_a_scan_lists_the_bricks_that_index_entries_blame(tmp_path: Path) -> None:
    indexed(tmp_path, "aa11", "bb22", "cc33")
    marks: dict[str, Mapping[str, bytes] | OSError] = {
        "aa11": {"trusted.afr.data-client-1": MARKED, "trusted.afr.data-client-2": CLEAR},
        "bb22": {"trusted.afr.data-client-1": MARKED},
        "cc33": OSError(errno.ENOENT, "deleted since"),
    }
    assert scan(str(tmp_path), reading(marks)) == Scan(
        frozenset({"data-client-1"}), frozenset({"aa11", "bb22"})
    )


@pytest.mark.linux
def test_the_handle_of_a_symbolic_link_is_not_followed_and_that_of_a_directory_is(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Otherwise a user's symbolic link could make a brick clear another one that lacks writes."""
    mark = "trusted.afr.data-client-1"
    found = {
        ("link", False): {"trusted.gfid": b"x", mark: MARKED},
        ("link", True): {},  # the link's target
        ("folder", False): {},
        ("folder", True): {"trusted.gfid": b"x", mark: MARKED, "trusted.afr.dirty": MARKED},
        ("file", False): {"trusted.gfid": b"x", mark: CLEAR},
    }

    def names(path: str, *, follow_symlinks: bool = True) -> list[str]:
        return list(found[path, follow_symlinks])

    def value(path: str, name: str, *, follow_symlinks: bool = True) -> bytes:
        return found[path, follow_symlinks][name]

    monkeypatch.setattr(os, "listxattr", names)
    monkeypatch.setattr(os, "getxattr", value)
    assert pending_index.attributes("link") == {mark: MARKED}
    assert pending_index.attributes("folder") == {mark: MARKED}
    assert pending_index.attributes("file") == {mark: CLEAR}


def test_an_incomplete_scan_is_unknown(tmp_path: Path) -> None:
    assert scan(str(tmp_path)) is None, "no index"
    indexed(tmp_path, "aa11")
    assert scan(str(tmp_path), reading({"aa11": OSError(errno.EIO, "the disk")})) is None


@pytest.mark.parametrize(
    ("seconds", "mark", "blamed"),
    [(1, MARKED, False), (60, MARKED, True), (60, CLEAR, False)],
    ids=["at work", "left", "healed"],
)
@pytest.mark.linux
def test_an_entry_left_dirty_by_a_dead_client_blames_any_brick(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seconds: int, mark: bytes, blamed: bool
) -> None:
    """No client is left to record which copies have its last write. `heal info` counts it, too."""
    indexed(tmp_path)
    dirty, handle = tmp_path / pending_index.DIRTY_INDEX, tmp_path / ".glusterfs/aa/11/aa11"
    dirty.mkdir()
    for name in ("dirty-base", "aa11", "gone"):
        (dirty / name).touch()
    handle.parent.mkdir(parents=True)
    handle.touch()
    changed = handle.stat().st_ctime
    monkeypatch.setattr(time, "time", lambda: changed + seconds)
    monkeypatch.setattr(os, "getxattr", lambda path, name, follow_symlinks: mark)
    assert scan(str(tmp_path)) == Scan(frozenset({pending_index.ANYBODY} if blamed else ()))


def test_a_brick_that_never_ran_blames_nobody(tmp_path: Path) -> None:
    (tmp_path / ".glusterfs").mkdir()
    assert scan(str(tmp_path)) == Scan()


def test_the_daemons_report_is_parsed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The report omits a brick that cannot be scanned. Its time is the start of the scan."""
    found = {"/data/brick": Scan(frozenset({"data-client-1"})), "/data/a brick": Scan(), "/broken": None}
    times = iter((5.0, 6.0))
    monkeypatch.setattr(blame_reporter, "scan", found.get)
    file = tmp_path / "run" / "blames"
    BlameReporter(lambda: [f"7.1 {path}" for path in found], file, lambda: next(times)).report()
    told = parse_report(file.read_text())
    blamed = {
        "/data/brick": ("7.1", frozenset({"data-client-1"})),
        "/data/a brick": ("7.1", frozenset[str]()),
    }
    assert told == BlameReport(5.0, blamed, {"/data/brick": (), "/data/a brick": ()})
    assert parse_report("") is None


def test_entries_that_blame_others_for_long_are_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    now, entries, file = [0.0], {"a", "b"}, tmp_path / "blames"
    monkeypatch.setattr(blame_reporter, "scan", lambda path: Scan(frozenset({"c"}), frozenset(entries)))
    monkeypatch.setattr(blame_reporter, "path_of", lambda brick, gfid: f"/{gfid}")
    reporter = BlameReporter(lambda: ["7.1 /data/brick"], file, lambda: now[0])

    def named() -> tuple[str, ...]:
        reporter.report()
        told = parse_report(file.read_text())
        assert told
        assert told.oldest == now[0], "the first entry is there all the time"
        return told.unhealed["/data/brick"]

    assert named() == ()
    now[0] = blame_reporter.LASTING_SECONDS
    entries.remove("b")
    entries |= {"new", "newer"}
    assert named() == ("/a",)
    now[0] += blame_reporter.LASTING_SECONDS
    entries.add("b")
    assert named() == ("/a", "/new", "/newer"), "one that was healed between begins again"
    entries |= {f"more{k}" for k in range(9)}
    now[0] += blame_reporter.LASTING_SECONDS
    assert len(named()) == blame_reporter.NAMED
    entries.clear()
    reporter.report()
    assert (told := parse_report(file.read_text()))
    assert told.oldest is None


@pytest.mark.linux
def test_an_entry_is_named_by_its_path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A directory's handle is a symlink through its parent's handle; a file's is a hard link."""
    handles = tmp_path / ".glusterfs"
    for folder in ("00/00", "dd/11", "ff/22", "ee/33"):
        (handles / folder).mkdir(parents=True)
    (tmp_path / "some" / "folder").mkdir(parents=True)
    (handles / "00/00/0000root").symlink_to("../../..")
    (handles / "dd/11/dd11").symlink_to("../../00/00/0000root/some/folder")
    (handles / "ff/22/ff22").touch()
    (handles / "ee/33/ee33").touch()
    monkeypatch.setattr(
        os, "listxattr", lambda p, follow_symlinks: ["trusted.gfid2path.1"] if "ff22" in p else []
    )
    monkeypatch.setattr(os, "getxattr", lambda p, name, follow_symlinks: b"dd11/a file")
    brick = str(tmp_path)
    assert entries.path_of(brick, "dd11") == "/some/folder"
    assert entries.path_of(brick, "ff22") == "/some/folder/a file"
    assert entries.path_of(brick, "0000root") == "/"
    assert entries.path_of(brick, "ee33") == "<gfid:ee33>"


@pytest.mark.parametrize(("minutes", "told"), [(4, False), (5, True)])
def test_unhealable_entries_are_reported_with_their_paths(minutes: int, told: bool) -> None:
    cluster = formed(1, 2, 3, 4).cluster(1)
    since = cluster.at - timedelta(minutes=minutes)
    member = replace(cluster.members[2], unhealed=("/a file",))
    assert cluster.pool
    assert cluster.pool.volume
    volume = replace(cluster.pool.volume, pending={b.id: 1 for b in cluster.pool.volume.bricks})
    waiting = replace(
        cluster,
        members={**cluster.members, 2: member},
        own=replace(cluster.own, heals_wait_since=since),
        pool=replace(cluster.pool, volume=volume),
    )

    def named(cluster: Cluster) -> bool:
        return any("/a file has waited for minutes" in line for line in trouble.troubles(cluster))

    assert named(waiting) is told
    down = tuple(replace(b, online=False) if b.node == 1 else b for b in volume.bricks)
    away = replace(cluster.pool, volume=replace(volume, bricks=down))
    assert not named(replace(waiting, pool=away)), "it waits for the one that is away"


def test_a_name_with_a_line_end_in_it_is_one_line() -> None:
    cluster = formed(1, 2).cluster(1)
    named = replace(cluster, own=replace(cluster.own, unhealed=("/a\nb", "/ü\udcff\x1b")))
    data = report.own_member(named, report.readiness(named, 0), (), 0, None)
    assert data[MemberKey.UNHEALED] == "/a\\nb\n/ü\\udcff\\x1b"
    known = parse.member(config_map("gluster-member-2", {**data, MemberKey.NODE: "2"}))
    assert known
    assert known.unhealed == ("/a\\nb", "/ü\\udcff\\x1b")
