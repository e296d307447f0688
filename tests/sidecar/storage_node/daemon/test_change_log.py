"""The search after a power cut reads what the brick has recorded, or everything if it cannot rely on that."""

from __future__ import annotations

import json
import os
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from gluster_sidecar.common.gluster.gfid import handle_of
from gluster_sidecar.storage_node.daemon import change_log, checkpoint, crash_cleanup, dirty_marking
from gluster_sidecar.storage_node.daemon.checkpoint import Checkpointer

NOW = 30_000_000
"""The minute of the power cut."""
SINCE = 60 * NOW


@dataclass
class Brick:
    """A brick's files. GFIDs and change times are kept here, because only root could set them on the disk."""

    root: Path
    gfids: dict[int, str] = field(default_factory=dict)
    recent: set[int] = field(default_factory=set)
    """The inodes that changed after `SINCE`."""

    def gfid(self, place: str | Path) -> str:
        return self.gfids.get(os.lstat(place).st_ino, "") if os.path.lexists(place) else ""

    def handle(self, path: str) -> Path:
        return Path(handle_of(str(self.root), self.gfid(self.root / path)))

    def add(self, path: str) -> None:
        """Creates an old entry with its handle. A folder's path ends with a slash."""
        place = self.root / path
        place.mkdir() if path.endswith("/") else place.touch()
        self.gfids[place.stat().st_ino] = str(uuid.uuid4())
        self.handle(path).parent.mkdir(parents=True, exist_ok=True)
        if path.endswith("/"):
            self.handle(path).symlink_to(f"../../{self._below_handles(place.parent)}/{place.name}")
        else:
            self.handle(path).hardlink_to(place)

    def _below_handles(self, folder: Path) -> Path:
        return self.handle(str(folder)).relative_to(self.root / ".glusterfs")

    def change(self, path: str, minute: int | None = NOW) -> None:
        """Gives the entry a recent change time, and records it in that minute."""
        self.recent.add((self.root / path).lstat().st_ino)
        if minute is not None:
            self.record(self.gfid(self.root / path), minute)

    def record(self, gfid: str, minute: int) -> None:
        folder = self.root / change_log.RECORD / str(minute)
        folder.mkdir(exist_ok=True)
        (folder / gfid).touch()

    def complete_since(self, time: int) -> None:
        os.utime(self.root / change_log.COMPLETE, (time, time))

    def found(self, search: Callable[[str, float], Iterator[tuple[str, object]]]) -> set[str]:
        """Returns the names of the entries that a search finds, be it by name or by handle."""
        inodes = {os.lstat(f"{self.root}{path}").st_ino for path, _ in search(str(self.root), SINCE)}
        named = (path for path in self.root.rglob("*") if ".glusterfs" not in path.parts)
        return {str(path.relative_to(self.root)) for path in named if path.lstat().st_ino in inodes}


@pytest.fixture
def brick(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Brick:
    made = Brick(tmp_path / "brick")
    (made.root / change_log.RECORD).mkdir(parents=True)
    (made.root / change_log.COMPLETE).touch()
    made.complete_since(0)
    made.gfids[made.root.stat().st_ino] = str(uuid.UUID(int=1))
    made.handle("").parent.mkdir(parents=True)
    made.handle("").symlink_to("../../..")
    for path in ("a/", "a/file", "a/b/", "a/b/file", "a/b/c/", "quiet/", "quiet/inner/", "quiet/inner/file"):
        made.add(path)
    monkeypatch.setattr(dirty_marking, "changed_at", lambda seen: SINCE if seen.st_ino in made.recent else 0)
    monkeypatch.setattr(crash_cleanup, "changed_at", dirty_marking.changed_at)
    for module in (dirty_marking, crash_cleanup):
        monkeypatch.setattr(module, "gfid_at", made.gfid)
    return made


SEARCHES = pytest.mark.parametrize("search", [dirty_marking.changed_since, dirty_marking.changed_by_handle])


@SEARCHES
def test_the_search_reads_only_what_is_recorded(
    brick: Brick, search: Callable[..., Iterator[tuple[str, object]]]
) -> None:
    brick.change("a/b/c")
    brick.change("a/file", NOW - 2)  # the request was slow
    brick.record(brick.gfid(brick.root / "a/b/file"), NOW)  # the request failed
    brick.record(str(uuid.uuid4()), NOW)  # the entry was deleted
    brick.change("quiet/inner/file", minute=None)  # only a search of everything would find these two
    brick.change("quiet", NOW - 3)
    assert brick.found(search) == {"a/b/c", "a/file"}


DAMAGES: dict[str, Callable[[Brick], object]] = {
    "the brick could not write it": lambda brick: (brick.root / change_log.COMPLETE).unlink(),
    "it begins too late": lambda brick: brick.complete_since(SINCE - change_log.REQUEST_SECONDS + 1),
    "a minute is unreadable": lambda brick: (brick.root / change_log.RECORD / str(NOW + 1)).touch(),
    "a parent lacks its handle": lambda brick: brick.handle("a").unlink(),
    "another release ran": lambda brick: change_log.mark_incomplete(brick.root.parent),
}


@pytest.mark.parametrize("damage", DAMAGES)
def test_the_search_reads_everything_if_the_record_is_incomplete(
    brick: Brick, damage: str, caplog: pytest.LogCaptureFixture
) -> None:
    brick.change("a/b")
    brick.change("quiet/inner/file", minute=None)
    DAMAGES[damage](brick)
    assert brick.found(dirty_marking.changed_since) == {"a/b", "quiet/inner/file"}
    assert "quiet/inner/file" in brick.found(dirty_marking.changed_by_handle)
    assert f"all of {brick.root} is searched" in caplog.text


def test_a_symlink_that_looks_like_a_handle_causes_no_search_of_everything(brick: Brick) -> None:
    (link := brick.root / "a/link").symlink_to("../../..")
    brick.gfids[link.lstat().st_ino] = gfid = str(uuid.uuid4())
    brick.handle("a/link").parent.mkdir(parents=True, exist_ok=True)
    os.link(link, brick.handle("a/link"), follow_symlinks=False)
    brick.record(gfid, NOW)
    brick.change("a/link", minute=None)
    brick.change("quiet/inner/file", minute=None)
    assert brick.found(dirty_marking.changed_since) == {"a/link"}


def test_a_half_created_entry_in_the_root_is_found(brick: Brick) -> None:
    (brick.root / "half").touch()
    brick.change("half", minute=None)
    brick.change("")
    assert brick.found(dirty_marking.changed_since) == {"half"}


def test_a_folder_that_lost_its_handle_in_a_rename_is_found_through_its_parent(brick: Brick) -> None:
    brick.change("a/b")
    brick.change("a/b/file", minute=None)
    brick.record(brick.gfid(brick.root / "a"), NOW)  # the cut came before the rename changed the parent
    brick.handle("a/b").unlink()
    assert brick.found(dirty_marking.changed_since) == {"a/b", "a/b/file"}


def test_a_half_created_entry_is_found_through_its_folder(brick: Brick) -> None:
    (brick.root / "a/b/half").touch()
    brick.change("a/b/half", minute=None)
    brick.change("a/b")
    crash_cleanup.remove_half_made(brick.root.parent, SINCE)
    assert sorted(os.listdir(brick.root / "a/b")) == ["c", "file"]


def minutes(brick: Brick) -> list[int]:
    return sorted(int(path.name) for path in (brick.root / change_log.RECORD).glob("[0-9]*"))


@pytest.mark.parametrize(("room", "kept"), [(40, 30), (20, 20), (1, change_log.LEAST_MINUTES)])
def test_trimming_keeps_the_latest_minutes_and_admits_the_loss_of_the_others(
    brick: Brick, monkeypatch: pytest.MonkeyPatch, room: int, kept: int
) -> None:
    monkeypatch.setattr(change_log, "MOST_BYTES", room * change_log.BLOCK_BYTES)
    for minute in range(NOW - 30, NOW):
        brick.record(str(uuid.uuid4()), minute)
    change_log.trim(str(brick.root))
    assert minutes(brick) == list(range(NOW - kept, NOW))
    earliest = 60 * (NOW - kept) + change_log.REQUEST_SECONDS
    assert len(list(change_log.gfids_since(str(brick.root), earliest))) == kept
    if kept < 30:
        with pytest.raises(change_log.IncompleteError, match="begins 1 s too late"):
            list(change_log.gfids_since(str(brick.root), earliest - 1))


def test_trimming_does_not_hide_a_later_gap(brick: Brick, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(change_log, "MOST_BYTES", 0)
    for minute in range(NOW - 30, NOW):
        brick.record(str(uuid.uuid4()), minute)
    brick.complete_since(SINCE)
    change_log.trim(str(brick.root))
    assert (brick.root / change_log.COMPLETE).stat().st_mtime == SINCE


def test_a_reader_notices_a_gap_that_opens_while_it_reads(brick: Brick) -> None:
    brick.change("a/file")
    reader = change_log.gfids_since(str(brick.root), SINCE)
    next(reader)
    brick.complete_since(SINCE)
    with pytest.raises(change_log.IncompleteError):
        next(reader)


def test_the_note_of_an_earlier_release_does_not_vouch_for_the_record(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(checkpoint, "sync", lambda disk: None)
    daemon = Checkpointer(tmp_path, "life")
    (tmp_path / checkpoint.NOTE).write_text(json.dumps({"life": "life", "until": 1, "clean": False}))
    assert not daemon.kept_a_record()
    daemon.note()
    assert daemon.kept_a_record()
    daemon.latest_before_cut(1)  # an earlier release does this too, and then leaves the note alone
    assert not daemon.kept_a_record()
