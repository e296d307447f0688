"""What the snapshots of a repository mean. Their format is stored data."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from gluster_sidecar.cli.commands import backup as command
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.operations.backup import catalog, save
from gluster_sidecar.operations.backup.catalog import RUNS, Backup, Description
from hypothesis import given
from hypothesis import strategies as st

START = datetime(2026, 3, 1, 2, tzinfo=UTC)
STORED = {
    "id": "5f3a" * 16,
    "time": "2026-03-01T02:00:07.123456789Z",
    "hostname": "team-a/site",
    "paths": ["/volume/data/sites/www"],
    "tags": [
        *(
            "gluster-stack",
            "storage=0b1c",
            "read=2026-02-27T02:00:05+00:00",
            "size=5Gi",
            "mode=ReadWriteMany",
        ),
        *("static=/sites/www", "option=acl", "label:app=web", "annotation:note=one%2C%20two=2", "complete"),
        "of-a-later-release=1",
    ],
    "summary": {"total_files_processed": 3, "total_bytes_processed": 70, "dirs_new": 1, "dirs_changed": 1},
}


def day(number):
    return START + timedelta(days=number)


def made(title, number, is_complete=True):
    at = day(number) + timedelta(minutes=title != RUNS)
    return Backup(f"{number:04x}{title}", at, Description(title), is_complete, read_at=day(0))


def test_a_backup_of_0_2_0_is_read():
    claim = Description(
        "team-a/site",
        "5Gi",
        "",
        ("ReadWriteMany",),
        {"app": "web"},
        {"note": "one, two=2"},
        "sites/www",
        ("acl",),
    )
    at, read_at = START + timedelta(seconds=7.123456), datetime(2026, 2, 27, 2, 0, 5, tzinfo=UTC)
    assert catalog.backup_of(STORED) == Backup(
        "5f3a" * 16, at, claim, True, "0b1c", read_at, "www", 3, 2, 70, is_instant=False
    )
    assert catalog.tags(claim, "0b1c", read_at) == STORED["tags"][:-2]


@given(st.text(), st.sampled_from([None, "", "a,b/ c"]))
def test_any_text_survives_the_tags(text, static):
    claim = Description("a/b", "1Gi", "shared", annotations={"example.com/key": text}, static=static)
    tags = catalog.tags(claim, "storage", START)
    assert all("," not in tag and tag == tag.strip() for tag in tags)
    found = catalog.backup_of({**STORED, "hostname": "a/b", "tags": tags})
    assert (found.claim, found.is_complete) == (claim, False)


HISTORY = [
    *(made(title, 0) for title in (RUNS, "a/stays", "a/deleted", "a/fails")),
    *(made(title, 1) for title in (RUNS, "a/stays", "a/fails")),
    *(made("a/stays", 2), made("a/fails", 2, False), made("a/new", 2, False)),
]


def everything(until):
    backups, missing = command.select_all_backups(catalog.overview(HISTORY, until), until)
    return {title: (one.at - START).days for title, one in backups.items()}, missing


def test_everything_is_each_claim_of_the_last_run_and_names_what_it_lacks():
    assert everything(None) == ({"a/stays": 2, "a/fails": 1}, ("a/new",))
    assert everything(command.origin_of("2026-03-01")[1])[0] == {"a/stays": 0, "a/deleted": 0, "a/fails": 0}
    with pytest.raises(Unavailable, match="no complete backup from that time"):
        everything(day(-1))


def test_an_incomplete_backup_is_restored_only_by_its_id():
    listed = [one for one in HISTORY if one.claim.title == "a/fails"]
    assert catalog.chosen(listed, "", None) == made("a/fails", 1)
    assert catalog.chosen(listed, "0002", None) == made("a/fails", 2, False)
    with pytest.raises(Unavailable, match="several backups whose ID begins with 000"):
        catalog.chosen(listed, "000", None)


def test_a_repeated_restore_keeps_its_backup_although_a_newer_has_come():
    newest = made("a/stays", 2)
    assert catalog.resumed(newest, "0001", HISTORY) == made("a/stays", 1)
    assert catalog.resumed(newest, "", HISTORY) == catalog.resumed(newest, "0001a/f", HISTORY) == newest


def test_a_repeated_restore_does_not_go_on_with_an_incomplete_backup():
    complete, incomplete = made("a/fails", 1), made("a/fails", 2, False)
    assert catalog.resumed(complete, incomplete.id, HISTORY) == complete


def test_only_what_a_better_backup_or_the_retention_has_passed_is_obsolete():
    assert catalog.obsolete(HISTORY) == []
    later = [*HISTORY[1:], made("a/fails", 3)]  # the first run has expired
    assert catalog.obsolete(later) == [made("a/deleted", 0), made("a/fails", 2, False)]


@pytest.mark.parametrize(("days", "is_used"), [(1, True), (6, True), (6.99, False), (-1, False)])
def test_all_files_are_read_again_each_week(days, is_used):
    parent = made("a/b", 0)
    assert (save.usable_parent(parent, day(days), 7) == parent) is is_used


@pytest.mark.parametrize(
    ("text", "until"),
    [
        ("2026-03-01T14:05:06Z", "2026-03-01 14:05:06"),
        ("2026-03-01 14:05", "2026-03-01 14:05:59"),
        ("2026-03-01t16:05+02:00", "2026-03-01 14:05:59"),
    ],
)
def test_a_time_is_read_as_people_write_it(text, until):
    assert f"{command.origin_of(text)[1].astimezone(UTC):%Y-%m-%d %H:%M:%S}" == until


def test_everything_includes_a_marked_pvc_that_runs_have_passed_over():
    backups, _ = command.select_all_backups(catalog.overview(HISTORY, marked={"a/deleted"}), None)
    assert backups["a/deleted"] == made("a/deleted", 0)


def test_only_an_incomplete_twin_is_hidden_also_in_a_copy_of_the_repository():
    good, twin, failed = made("a/b", 0), made("a/b", 1, False), made("a/b", 2, False)
    confirmed = replace(twin, id="confirmed", is_complete=True, original=twin.id)
    copied_twin, forged = replace(twin, id="copy", original=twin.id), replace(good, id="x", original=good.id)
    shown = [good, forged, confirmed, failed]
    assert catalog.without_twins([twin, copied_twin, *shown]) == shown


def test_a_pvc_from_a_backup_of_0_3_0_does_not_pass_for_an_import():
    stored = {**STORED, "tags": ["annotation:gluster-stack.dev/imported-from=pvc/old"]}
    assert not catalog.backup_of(stored).claim.annotations
