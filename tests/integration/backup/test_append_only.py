"""Backups into `rest-server --append-only`, and the commands of their how-to."""

import os
import re
import subprocess
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from gluster_sidecar.contract.backup_settings import APPEND_ONLY_GUIDE
from gluster_sidecar.operations.backup import catalog
from gluster_sidecar.operations.backup.restic import DeletionRefused, Locked

from lab.tools import apt
from tests.integration.backup.backups import PASSWORD
from tests.integration.backup.rest_store import add_backup, add_pvc, backups_in
from tests.integration.claims.provisioned import now
from tests.integration.commands import wait_for

pytestmark = pytest.mark.lab
GUIDE = (Path(__file__).parents[3] / APPEND_ONLY_GUIDE).read_text()
EXPIRE, REMOVE_PVC, AFTER_THEFT = re.findall(r"```bash\n(.*?)```", GUIDE, re.DOTALL)


@pytest.fixture
def backups(tmp_path):
    with backups_in(tmp_path, "--append-only", append_only=True, keep={"last": 1}) as made:
        yield made


def environment(backups):
    return {**backups.restic.variables, "RESTIC_REPOSITORY": backups.restic.settings.repository}


def shell(backups, script, folder, **variables):
    variables = environment(backups) | variables
    return subprocess.run(["bash", "-ec", script], cwd=folder, env=variables, capture_output=True, text=True)


def stored(store):
    return {file: file.read_bytes() for file in store.rglob("*") if file.is_file()}


def snapshot_ids(store):
    return {file.name for file in (store / "snapshots").iterdir()}


def test_the_secret_makes_and_restores_a_backup_but_cannot_remove_it(backups, tmp_path):
    claim, folder = add_pvc(backups, "files")
    backups.run()
    (backup,) = backups.of(claim)
    assert backup.is_complete
    assert f"backup {backup.short} has 1 file" in backups.said[-1]
    assert backup.original in snapshot_ids(tmp_path / "store")
    before = stored(tmp_path / "store")
    assert not any((tmp_path / "store/locks").iterdir())
    assert "403" in shell(backups, f"{REMOVE_PVC.strip()} --prune", tmp_path).stderr
    assert before.items() <= stored(tmp_path / "store").items()
    (folder / "file").unlink()
    backups.restore(backup, claim)
    assert (folder / "file").read_text() == "files"


@pytest.mark.thorough
def test_runs_and_rehearsals_go_on_after_a_killed_job(backups, tmp_path):
    claim, folder = add_pvc(backups, "files")
    backups.run()
    # One Job has died before it confirmed its backup, and the next dies while restic holds a lock.
    backups.repository.save(folder, claim.title, catalog.tags(claim.description, "first", now()), None, ())
    in_pod = ["unshare", "--uts", "sh", "-c", "hostname killed-pod && exec restic backup --stdin"]
    with subprocess.Popen(in_pod, env=environment(backups), stdin=subprocess.PIPE) as job:
        wait_for("it has a lock", lambda: any((tmp_path / "store/locks").glob("?" * 64)), 60)
        job.kill()
    with pytest.raises(Locked, match="killed-pod"):
        backups.repository.check()
    replace(backups, ended=("killed-pod",)).run()
    assert "Removed the stale lock of killed-pod" in backups.said
    assert [backup.is_complete for backup in backups.of(claim)] == [True, False, True]
    assert backups.rehearse()
    assert "1 unchanged since" in backups.said[-1]


@pytest.mark.thorough
def test_without_the_setting_the_backup_is_made_and_the_failure_names_the_setting(tmp_path):
    with backups_in(tmp_path, "--append-only") as backups:
        claim, _ = add_pvc(backups, "files")
        with pytest.raises(DeletionRefused, match=r"refuses deletions \(.*403.*backup\.appendOnly true"):
            backups.run()
        assert [backup.is_complete for backup in backups.of(claim)] == [True]


@pytest.mark.thorough
def test_a_store_that_protects_nothing_gets_a_warning(tmp_path):
    with backups_in(tmp_path, append_only=True) as backups:
        add_pvc(backups, "files")
        backups.run()
        assert "the store lets the keys in Secret gluster-backup delete backups" in backups.said[-1]


@pytest.mark.thorough
def test_the_guide_expires_old_backups_and_survives_forged_ones(backups, tmp_path):
    apt.ensure(print, {"jq": ("jq",)})
    store, long_ago = tmp_path / "store", now().replace(hour=1) - timedelta(days=400)

    def outside(script, repository=store, **variables):
        done = shell(backups, script, tmp_path, RESTIC_REPOSITORY=str(repository), **variables)
        assert done.returncode == 0, done.stderr
        return snapshot_ids(repository)

    def let_pass(days):
        for plan in (tmp_path / "plans").iterdir():
            os.utime(plan, (plan.stat().st_mtime - days * 86400,) * 2)

    claim, _ = add_pvc(backups, "files")
    backups.run()
    twin = backups.of(claim)[0].original
    old = [add_backup(backups, claim.title, long_ago + timedelta(hours=hour)) for hour in range(5)]
    last_good = add_backup(backups, "team-a/failing", long_ago)
    for title in ("team-a/failing", "team-a/never-complete"):
        add_backup(backups, title, now() - timedelta(days=100), "incomplete")
    real = snapshot_ids(store)
    assert outside(EXPIRE) == real
    (trusted,) = (tmp_path / "seen").iterdir()

    let_pass(days=2)
    forged = {add_backup(backups, "team-a/failing", now()) for _ in range(5)}
    assert outside(EXPIRE) == real | forged
    assert last_good in max((tmp_path / "plans").iterdir()).read_text()  # a plain `forget` would remove it
    let_pass(days=29)
    real -= {twin, old[0]}
    assert outside(EXPIRE) == real | forged

    expected = [(b.claim, b.at, b.is_complete) for b in backups.repository.backups() if b.id in real]
    source = {"RESTIC_FROM_REPOSITORY": str(store), "RESTIC_FROM_PASSWORD": PASSWORD}
    outside(AFTER_THEFT, store / "new", TRUSTED=str(trusted), RESTIC_PASSWORD="new", **source)
    assert not (tmp_path / "plans").exists()
    settings = replace(backups.restic.settings, repository=f"{backups.restic.settings.repository}new")
    moved = replace(backups, restic=replace(backups.restic, settings=settings)).using(RESTIC_PASSWORD="new")
    copies = [(b.claim, b.at, b.is_complete) for b in moved.repository.backups()]
    assert sorted(copies, key=repr) == sorted(expected, key=repr)
    moved.run(had_repository=True)

    of_pvc = {backup.id for backup in backups.of(claim)}
    assert outside(REMOVE_PVC) == (real | forged) - of_pvc
