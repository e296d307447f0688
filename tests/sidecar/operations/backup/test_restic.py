"""The credentials, and what a backup is said to lack. tests/integration has the real restic."""

import json
import os
from functools import partial

import pytest
from gluster_sidecar.contract.backup_settings import BackupSettings
from gluster_sidecar.operations.backup import save
from gluster_sidecar.operations.backup.catalog import Description
from gluster_sidecar.operations.backup.repository import CRASHES, Repository, Saved
from gluster_sidecar.operations.backup.restic import Failed, Restic, credentials

from tests.integration.claims.provisioned import now


def test_a_secret_is_read_as_editors_save_it_and_never_repeated(tmp_path):
    (tmp_path / "..data").mkdir()
    (tmp_path / "ca.crt").write_text("certificate")
    (tmp_path / "AWS_SECRET_ACCESS_KEY").write_bytes(b"a+b/c\r\n")
    with pytest.raises(Failed, match=r"Secret keys is missing .* or has no key RESTIC_PASSWORD"):
        credentials(tmp_path, "keys")
    (tmp_path / "RESTIC_PASSWORD").write_text("\ufefftwo words\n")
    found = credentials(tmp_path, "keys")
    assert found == {
        "AWS_SECRET_ACCESS_KEY": "a+b/c",
        "RESTIC_PASSWORD": "two words",
        "RESTIC_CACERT": str(tmp_path / "ca.crt"),
    }
    restic = Restic(BackupSettings(), found)
    assert restic.hide("key 'a+b/c'\n is not two words") == "key '[hidden]' is not [hidden]"
    assert "two words" not in repr(restic)


@pytest.mark.parametrize(
    ("errors", "passes", "lacks"),
    [
        ({"deleted": "open: no such file or directory"}, 1, ""),
        ({"there": "open: no such file or directory"}, 3, "/there (no such file or directory): they kept"),
        ({"there": "read: stale file handle"}, 3, "they kept changing"),
        ({"deleted": "lstat: input/output error"}, 1, "/deleted (input/output error): `kubectl gluster"),
        ({"not-\ufffd": "open: no such file or directory"}, 3, "it lacks /not-"),
    ],
)
def test_only_a_file_that_is_gone_may_be_missing(tmp_path, errors, passes, lacks):
    (tmp_path / "there").touch()
    parents = []

    class Repository:
        def save(self, folder, title, tags, parent, without):
            parents.append(parent)
            return Saved("id", errors={f"{tmp_path.name}/{name}": why for name, why in errors.items()})

    said = save.describe_missing(
        save.save(Repository(), save.Source(Description("a/b"), tmp_path), "storage", now(), None)
    )
    assert (len(parents), bool(said)) == (passes, bool(lacks))
    assert lacks in said


@pytest.mark.parametrize("password", ['"secret"', "'secret'", "\u201csecret\u201d"])
def test_no_repository_is_made_with_a_password_in_quotes(password):
    restic = Restic(BackupSettings(), {"RESTIC_PASSWORD": password}, program=("true",))
    with pytest.raises(Failed, match="RESTIC_PASSWORD in Secret gluster-backup is in quotes"):
        Repository(restic, print).create()


def test_a_proxy_may_be_in_lower_case_and_a_path_is_no_certificate(tmp_path):
    (tmp_path / "RESTIC_PASSWORD").write_text("secret")
    (tmp_path / "https_proxy").write_text("proxy:3128")
    assert credentials(tmp_path, "keys")["HTTPS_PROXY"] == "proxy:3128"
    (tmp_path / "ca.crt").write_text("./certs/ca.crt\n")
    with pytest.raises(Failed, match="a file's contents, not its path"):
        credentials(tmp_path, "keys")


@pytest.mark.parametrize(("secret", "cores"), [({}, "4"), ({"GOMAXPROCS": "8"}, "8")])
def test_restic_uses_few_cores_of_a_large_machine(monkeypatch, secret, cores):
    monkeypatch.setattr("os.cpu_count", lambda: 96)
    assert Restic(BackupSettings(), secret, ("/bin/sh", "-c", "echo $GOMAXPROCS")).run() == [cores]


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("Remove(<snapshot/25a7>) failed: client.RemoveObject: Access Denied.", "backup.appendOnly true"),
        ("Remove(<data/25a7>) returned error, retrying after 1s: googleapi: Error 403", "appendOnly true"),
        ("Remove(<lock/25a7>) failed: client.RemoveObject: Access Denied.", "delete below locks/"),
    ],
)
def test_a_refused_deletion_fails_although_restic_does_not(line, advice):
    with pytest.raises(Failed, match=advice):
        Restic(BackupSettings(), {"LINE": line}, ("/bin/sh", "-c", 'echo "$LINE"')).run()


@pytest.mark.parametrize("crashes", [CRASHES, CRASHES + 1])
def test_a_backup_starts_again_after_a_crash_but_not_for_ever(tmp_path, crashes):
    counts = dict.fromkeys(("data_added_packed", "total_files_processed", "total_bytes_processed"), 1)
    summary = json.dumps({"message_type": "summary", "snapshot_id": "saved", **counts})
    script = f"echo >> runs; [ $(wc -l < runs) -gt {crashes} ] || exit 2; echo '{summary}'"
    repository = Repository(Restic(BackupSettings(), {"PATH": os.defpath}, ("/bin/sh", "-c", script)), print)
    save = partial(repository.save, tmp_path / "data", "a/b", (), None, ())
    if crashes > CRASHES:
        with pytest.raises(Failed, match="restic has crashed"):
            save()
    else:
        assert save().id == "saved"
