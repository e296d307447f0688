"""A repository that is set up wrongly, or fails: each gives one line, and costs no backup."""

import os
import random
import signal
import subprocess
from contextlib import contextmanager
from dataclasses import replace

import pytest
from gluster_sidecar.operations.backup.restic import Failed

from lab import s3
from tests.integration.backup.backups import PASSWORD, site_on
from tests.integration.commands import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with site_on(tmp_path_factory.mktemp("backup"), "1x3") as made:
        yield made


@pytest.fixture
def backups(site):
    """They have one good backup, which is still there after the test."""
    made = site.backups(keep={"last": 9})
    made.restic = replace(made.restic, patience=3)
    claim, made.files = made.claim("files")
    (made.files / "file").write_text("kept")
    made.run()
    (good,) = made.of(claim)
    yield made
    new, restored = made.claim("new")
    made.restore(good, new)
    assert (restored / "file").read_text() == "kept"


def refusal(backups, **request):
    with pytest.raises(Failed) as failure:
        backups.run(**request)
    line = str(failure.value)
    assert "\n" not in line
    assert not [secret for secret in (PASSWORD, "wrong-secret", *s3.KEYS.values()) if secret in line]
    return line


def at(backups, repository):
    settings = replace(backups.restic.settings, repository=repository)
    return replace(backups, restic=replace(backups.restic, settings=settings))


@contextmanager
def slow_backup(backups, host):
    """Yields a restic that holds a lock, as a job in a pod of that name."""
    (backups.files / "large").write_bytes(random.randbytes(20 << 20))
    variables = {**backups.restic.variables, "RESTIC_REPOSITORY": backups.restic.settings.repository}
    named = ("unshare", "--uts", "sh", "-c", f'hostname {host} && exec "$@"', "-")
    command = [*named, *backups.restic.program, "backup", "--limit-upload=10", "--quiet", backups.files]
    with subprocess.Popen(command, env=variables) as process:
        try:
            wait_for("it has its lock", lambda: backups.restic.run("list", "locks", "--no-lock"))
            yield process
        finally:
            process.kill()


def test_wrong_settings(site, backups):
    assert "RESTIC_PASSWORD in Secret gluster-backup does not open" in refusal(
        backups.using(RESTIC_PASSWORD="wrong-secret")
    )
    assert "access key ID you provided does not exist" in refusal(
        backups.using(AWS_ACCESS_KEY_ID="wrong-secret")
    )
    assert "the keys in Secret gluster-backup" in refusal(backups.using(AWS_SECRET_ACCESS_KEY="wrong-secret"))
    missing = refusal(at(backups, site.server.repository("path", bucket="absent")))
    assert "/absent/path cannot be used" in missing
    assert "that the bucket exists" in missing
    assert "connection refused" in refusal(at(backups, f"s3:http://{site.server.address}:1/backups"))
    assert "has vanished" in refusal(at(backups, site.server.repository("emptied")), had_repository=True)


def test_another_storage_adds_nothing_until_it_takes_over(backups):
    before, backups.cluster.storage = backups.repository.backups(), "second"
    assert "another storage cluster has backed up into" in refusal(backups)
    assert backups.repository.backups() == before
    backups.run(take_over=True)
    backups.run()


def test_a_store_that_hangs(site, backups, monkeypatch):
    monkeypatch.setattr("gluster_sidecar.operations.backup.repository.CONTACT_SECONDS", 3)
    os.kill(site.server.process.pid, signal.SIGSTOP)
    try:
        assert "cannot be used: it does not answer" in refusal(backups)
    finally:
        os.kill(site.server.process.pid, signal.SIGCONT)
        monkeypatch.undo()


def test_a_full_store_takes_no_backup_and_gives_them_back(site, backups):
    (backups.files / "large").write_bytes(random.randbytes(3 << 20))
    backups.run()
    for command in (f"quota -name={s3.BUCKET} -op=set -sizeMB=1", "quota.enforce -apply"):
        site.server.shell(f"lock\ns3.bucket.{command}\nunlock")
    try:
        wait_for("it refuses", lambda: "has room" in refusal_or_nothing(backups))
        new, restored = backups.claim("restored")
        backups.restore(backups.of(backups.cluster.present[0])[-1], new)
        assert (restored / "large").stat().st_size == 3 << 20
    finally:
        for command in (f"quota -name={s3.BUCKET} -op=set -sizeMB=10000", "quota.enforce -apply"):
            site.server.shell(f"lock\ns3.bucket.{command}\nunlock")
    wait_for("it takes them again", lambda: not refusal_or_nothing(backups))


def refusal_or_nothing(backups):
    try:
        backups.run()
    except Failed as failure:
        return str(failure)
    return ""


def test_only_the_lock_of_a_job_that_has_ended_is_removed(backups):
    with slow_backup(backups, "laptop"):
        assert "already locked by PID" in refusal(replace(backups, ended=("killed-pod",)))
    assert "on laptop" in refusal(backups)
    replace(backups, ended=("laptop",)).run()
    assert "Removed the stale lock of laptop" in backups.said


def test_a_rehearsal_finds_what_the_store_has_lost(site):
    backups = site.backups()
    _, files = backups.claim("files")
    (files / "file").write_text("lost")
    backups.run()
    assert backups.rehearse()
    path = backups.restic.settings.repository.partition(f":{s3.PORT}")[2]
    site.server.shell(f"fs.rm -r /buckets{path}/data")
    with pytest.raises(Failed, match="the repository is damaged: "):
        backups.rehearse()
