"""The retention and the rehearsal, beside PVCs that commands have changed."""

import os
from dataclasses import replace
from datetime import timedelta

import pytest
from gluster_sidecar.operations.backup.restic import Failed

from tests.integration.backup.rest_store import add_backup, add_pvc, backups_in
from tests.integration.claims.provisioned import now

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture
def backups(tmp_path):
    with backups_in(tmp_path, keep={"last": 1}) as made:
        yield made


def test_the_retention_keeps_what_a_marked_pvc_needs_although_runs_leave_it_out(backups):
    backups.repository.create()
    files, damaged, copy = (add_pvc(backups, name)[0] for name in ("files", "damaged", "copy"))
    source, expired, last_good, of_deleted = (
        add_backup(backups, title, now() - timedelta(days=400))
        for title in (files.title, files.title, damaged.title, "team-a/deleted")
    )
    backups.cluster.present[1:] = [
        replace(damaged, wish="false", restoring="recovery"),
        replace(copy, wish="false", restoring=f"{source[:8]} --overwrite"),
    ]
    backups.run()
    left = {backup.id for backup in backups.repository.backups()}
    assert left & {source, expired, last_good, of_deleted} == {source, last_good}
    assert backups.said[-1] == "Removed 2 old backups"


def test_a_rehearsal_compares_neither_a_folder_that_was_renamed_into_place_nor_a_marked_pvc(
    backups, tmp_path
):
    claim, folder = add_pvc(backups, "files")
    for top, text in ((folder / "db", "new"), (tmp_path / "set-aside", "old")):
        (top / "tables").mkdir(parents=True)
        (top / "tables/users").write_text(text)
        os.utime(top / "tables/users", (1, 1))
    backups.run()
    (folder / "db").rename(tmp_path / "displaced")
    (tmp_path / "set-aside").rename(folder / "db")
    assert backups.rehearse()
    assert "; 1 unchanged since" in backups.said[-1]

    backups.cluster.present[0] = replace(claim, restoring="revert to monday")
    with pytest.raises(Failed, match="revert to monday"):
        backups.run()
    assert backups.rehearse()
    assert "; 0 unchanged since" in backups.said[-1]
