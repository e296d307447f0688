"""Whether a backup of live files shows one instant, on a local disk. A scan stands in for restic."""

import os
from unittest.mock import Mock

import pytest
from gluster_sidecar.operations.backup import instant, save
from gluster_sidecar.operations.backup.catalog import INSTANT, Backup, Description
from gluster_sidecar.operations.backup.repository import Saved
from gluster_sidecar.operations.backup.save import Source
from gluster_sidecar.operations.changes.entries import scan

from tests.integration.claims.provisioned import now

pytestmark = pytest.mark.linux


@pytest.fixture
def is_instant(tmp_path, monkeypatch):
    for number in range(4 * instant.LISTERS):
        (folder := tmp_path / f"{number % 3}/{number}").mkdir(parents=True)
        (folder / "file").touch()
    (tmp_path / "link").symlink_to("0")
    (tmp_path / "hidden").mkdir()
    saved = [*scan(tmp_path, skipped={("hidden",)})]
    monkeypatch.setattr(instant, "entries_of", lambda *_: saved)
    monkeypatch.setattr(instant, "CACHE_SECONDS", 0.0)
    source = Source(Mock(), tmp_path, [tmp_path / "hidden"])
    return lambda: INSTANT in instant.checked(Mock(), source, Saved(), Mock()).tags


def test_a_change_of_what_is_left_out_does_not_matter(tmp_path, is_instant):
    (tmp_path / "hidden/new").touch()
    assert is_instant()


@pytest.mark.parametrize(
    "change",
    [
        lambda folder: (folder / "file").write_text("new"),
        lambda folder: (folder / "file").unlink(),
        lambda folder: (folder / "new").mkdir(),
        lambda folder: folder.chmod(0o701),
        lambda folder: folder.rename(folder.with_name("renamed")),
    ],
)
def test_any_other_change_does(tmp_path, is_instant, change):
    change(tmp_path / "2/29")
    assert not is_instant()


def test_a_folder_that_becomes_a_link_under_the_scan_is_not_followed(tmp_path, is_instant, monkeypatch):
    def swap_and_open(top, names, *flags, **base):
        if names == ("2",):
            os.rename(tmp_path / "2", tmp_path / "hidden/2")
            (tmp_path / "2").symlink_to("hidden/2")
        return open_directory(top, names, *flags, **base)

    open_directory = instant.open_directory
    monkeypatch.setattr(instant, "open_directory", swap_and_open)
    assert not is_instant()


@pytest.mark.parametrize(
    ("was_instant", "moves", "is_instant"), [(True, False, True), (False, False, False), (True, True, False)]
)
def test_only_the_repetition_of_an_earlier_instant_needs_no_comparison(
    tmp_path, monkeypatch, was_instant, moves, is_instant
):
    """Files that may have moved are read twice, and the second pass repeats only the first."""
    monkeypatch.setattr(instant, "entries_of", lambda *_: ())  # any comparison finds a difference
    monkeypatch.setattr(instant, "CACHE_SECONDS", 0.0)
    repository = Mock(save=lambda *given: Saved("id", repeats=given[3]), removed=lambda *_: ())
    source = Source(Description("a/b"), tmp_path, may_have_moved=lambda: moves)
    parent = Backup("parent", now(), source.claim, is_complete=True, is_instant=was_instant)
    saved = save.save(repository, source, "storage", now(), parent)
    assert (INSTANT in instant.checked(repository, source, saved, now()).tags) == is_instant
