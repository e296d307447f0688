"""Marking after a power cut finishes on large and hostile bricks, and survives a restart of the daemon."""

from __future__ import annotations

import os
import uuid
from pathlib import Path

import pytest
from gluster_sidecar.common.gluster.gfid import handle_of
from gluster_sidecar.common.gluster.pending_index import INDEX
from gluster_sidecar.storage_node.daemon import blame, checkpoint, dirty_marking
from gluster_sidecar.storage_node.daemon.checkpoint import Checkpointer


@pytest.mark.linux
def test_the_index_entries_are_not_all_links_of_one_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """ext4 allows 65,000 links to a file."""
    monkeypatch.setattr(os, "getxattr", lambda *_, follow_symlinks: uuid.uuid4().bytes)
    for _ in range(1000):
        blame.blame(str(tmp_path), "/file", dirty_marking.FILE, [])
    listed = [entry for entry in (tmp_path / INDEX).iterdir() if not entry.name.startswith("xattrop-")]
    assert len(listed) == 1000
    assert max(entry.stat().st_nlink for entry in listed) < 50


def test_folders_that_are_nested_too_deeply_hide_no_others(tmp_path: Path) -> None:
    name = 200 * "x"
    (tmp_path / name).mkdir()
    for _ in range(21):
        (tmp_path / "outer").mkdir()
        (tmp_path / name).rename(tmp_path / "outer" / name)
        (tmp_path / "outer").rename(tmp_path / name)
    (tmp_path / "file").touch()
    assert ("/file", dirty_marking.FILE) in list(dirty_marking.changed_since(str(tmp_path), 0))


def test_its_own_marks_do_not_make_a_copy_the_newest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checkpoint, "sync", lambda disk: None)
    Checkpointer(tmp_path, "first").note()
    assert Checkpointer(tmp_path, "second").latest_before_cut(5) == 5
    again = Checkpointer(tmp_path, "third", tmp_path / "ranked")
    assert again.unclean()
    assert again.latest_before_cut(9) == 5
    again.ranked_file.touch()
    again.note()
    assert Checkpointer(tmp_path, "fourth").latest_before_cut(12) == 12


@pytest.mark.linux
def test_the_folder_where_a_heal_sets_entries_aside_is_not_marked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No heal clears a mark there, so the set would stay out of sync for ever."""
    gfid, name = uuid.uuid4(), ".glusterfs-anonymous-inode-6098a4ea"
    (tmp_path / name).mkdir()
    monkeypatch.setattr(os, "getxattr", lambda *_, follow_symlinks: gfid.bytes)
    root = str(uuid.UUID(int=1))
    for one, target in ((root, "../../.."), (str(gfid), f"../../00/00/{root}/{name}")):
        handle = Path(handle_of(str(tmp_path), one))
        handle.parent.mkdir(parents=True, exist_ok=True)
        handle.symlink_to(target)
    assert list(dirty_marking.changed_by_handle(str(tmp_path), 0)) == []
    assert list(dirty_marking.changed_since(str(tmp_path), 0)) == [("", dirty_marking.FOLDER)]
