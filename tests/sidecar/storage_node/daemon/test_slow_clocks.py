"""A disk remembers that its clock was behind, because the changes keep their times."""

import time

import pytest
from gluster_sidecar.common.system import clock_skew
from gluster_sidecar.storage_node.daemon import change_log, checkpoint
from gluster_sidecar.storage_node.daemon.checkpoint import SLOW_CLOCK_NOTE, Checkpointer, seconds_behind

NOW = int(time.time())  # noqa: TID251
DAY = 86400


@pytest.fixture
def disk(tmp_path, monkeypatch):
    monkeypatch.setattr(checkpoint, "sync", lambda disk: None)
    return tmp_path


def live(disk, life, seconds_ahead):
    clock_skew.record(seconds_ahead, disk / life)
    Checkpointer(disk, life, skew_file=disk / life).note()


def test_the_largest_error_outlasts_its_pod(disk):
    for life, seconds_ahead in (("first", -600), ("second", -100), ("third", 0)):
        live(disk, life, seconds_ahead)
    assert seconds_behind(disk, disk / "third", NOW) == 600


def test_an_error_widens_no_search_for_much_later_changes(disk):
    live(disk, "first", -600)
    assert seconds_behind(disk, disk / "second", NOW + DAY) == 0


def test_a_damaged_note_makes_all_changes_recent(disk):
    (disk / SLOW_CLOCK_NOTE).write_text("{")
    assert seconds_behind(disk, disk / "first", NOW) == NOW


def test_a_jump_that_the_sidecar_has_not_seen_dates_no_sync_too_late(disk, monkeypatch):
    checkpointer = Checkpointer(disk, "first", skew_file=disk / "skew")
    for now in (NOW, NOW + DAY):
        monkeypatch.setattr(time, "time", lambda now=now: now)
        checkpointer.note()
    assert NOW <= Checkpointer(disk, "second").unclean().since < NOW + DAY / 2


def test_a_jump_back_counts_until_it_is_long_past(disk):
    def since():
        return Checkpointer(disk, "next").unclean().since

    first = Checkpointer(disk, "first", skew_file=disk / "skew")
    first.note()
    (jumps := disk / "brick" / change_log.JUMPS).mkdir(parents=True)
    (jumps / str(NOW - DAY)).touch()
    Checkpointer(disk, "unranked", disk / "ranked", disk / "skew").note()
    assert since() == NOW - DAY
    for _ in range(checkpoint.JUMP_NOTES):
        first.note()
        assert since() < NOW - DAY / 2
    first.note()
    assert since() > NOW - DAY / 2
