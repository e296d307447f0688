"""The copy of an import, with the real rsync on local folders.

tests/e2e/imports/test_import.py has the Jobs.
"""

import os
import shutil

import pytest
from gluster_sidecar.cli.commands.imports.jobs import ImportJobs
from gluster_sidecar.operations.changes.errors import ChangeFailed
from gluster_sidecar.operations.importer.copy import Copy
from gluster_sidecar.operations.importer.measure import measure
from gluster_sidecar.operations.imports import Kind, Measured, Share, parse_share

from tests.sidecar.operations.changes.trees import put

pytestmark = pytest.mark.linux

RSYNC = shutil.which("rsync")


@pytest.fixture
def copy(tmp_path):
    if RSYNC is None:
        pytest.skip("this machine has no rsync")
    for name in ("source/folder", "target"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "source/folder/--delete $(name)\n").write_text("new")
    (tmp_path / "target/extra").write_text("only here")
    return Copy(tmp_path / "source", tmp_path / "target", print)


@pytest.fixture
def wrap(tmp_path, monkeypatch):
    """Puts a command before rsync."""

    def wrap(prefix):
        (script := tmp_path / "rsync").write_text(f'#!/bin/sh\n{prefix} {RSYNC} "$@"\n')
        script.chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    return wrap


def test_only_the_final_run_deletes_and_finds_a_change_that_keeps_size_and_time(copy, capsys):
    copy.update()
    assert (copy.target / "extra").exists()
    (file,) = (copy.source / "folder").iterdir()
    before = file.stat()
    file.write_text("NEW")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    copy.finish()
    assert [path.read_text() for path in copy.target.glob("folder/*")] == ["NEW"]
    assert not (copy.target / "extra").exists()
    assert "Copied 1 file (3 B), and deleted 1\n" in capsys.readouterr().out


@pytest.mark.parametrize("make", [put, lambda path: put(path / "file")], ids=["file", "folder"])
def test_nothing_is_deleted_if_the_source_is_not_read_whole(copy, wrap, make):
    wrap("setpriv --bounding-set=-dac_override,-dac_read_search" if os.geteuid() == 0 else "")
    make(secret := copy.source / "secret")
    secret.chmod(0)
    with pytest.raises(ChangeFailed, match=r"^cannot read .*secret.*no_root_squash"):
        copy.finish()
    assert (copy.target / "extra").exists()


def test_an_empty_source_deletes_nothing(copy):
    shutil.rmtree(copy.source / "folder")
    with pytest.raises(ChangeFailed, match="the source is empty"):
        copy.finish()
    assert (copy.target / "extra").exists()


def test_a_source_that_is_still_written_is_not_called_equal(copy, wrap):
    wrap(f"echo more >> {copy.source}/log;")
    with pytest.raises(ChangeFailed, match="'/log' differs again: stop all that write"):
        copy.finish()


def test_the_size_is_counted_as_a_claim_counts_it(tmp_path):
    (tmp_path / "holes").touch()
    os.truncate(tmp_path / "holes", 10**9)
    os.link(tmp_path / "holes", tmp_path / "second")
    (tmp_path / "link").symlink_to("/usr")
    assert measure(tmp_path, print) == Measured(3, 10**9 + 3 * 4096)


@pytest.mark.parametrize(
    ("text", "share"),
    [
        (" pvc/old", Share(Kind.CLAIM, "old")),
        ("shop/old", Share(Kind.CLAIM, "shop/old")),
        ("NFS://nas.example/", Share(Kind.NFS, "/", "nas.example")),
        ("gluster://one:24008/home/a/b", Share(Kind.GLUSTERFS, "home", "one", "24008", "a/b")),
        ("glusterfs://one:home", Share(Kind.GLUSTERFS, "home", "one")),
    ],
)
def test_sources_as_people_type_them(text, share):
    assert parse_share(text) == share


@pytest.mark.parametrize(
    "text", ["", "nas:/srv", "glusterfs://one/", "nfs://-o/x", "nfs://a/../b", "nfs://a:1/b"]
)
def test_a_wrong_source_is_named(text):
    with pytest.raises(ValueError, match=f"^SOURCE '{text}' "):
        parse_share(text)


def test_an_export_is_mounted_read_only_and_its_path_stays_text():
    client = {"containers": [{"image": "ours", "imagePullPolicy": "Never"}]}
    pod = ImportJobs("nfs://nas/$(HOME)", "new", client).measurement()["spec"]["template"]["spec"]
    assert pod["volumes"][0]["nfs"] == {"server": "nas", "path": "/$(HOME)", "readOnly": True}
    assert pod["containers"][0]["args"][-1] == "nfs://nas/$$(HOME)"
    assert not pod["containers"][0]["securityContext"]["privileged"]
