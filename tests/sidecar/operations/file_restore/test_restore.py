"""The Job of `kubectl gluster file restore` on two folders, with the real rsync."""

import os
import shutil
from types import SimpleNamespace

import pytest
from gluster_sidecar.claims.space.room import Available
from gluster_sidecar.contract.file_versions import names_in
from gluster_sidecar.operations.changes.aside import Aside
from gluster_sidecar.operations.changes.errors import Refused
from gluster_sidecar.operations.changes.job import Gate
from gluster_sidecar.operations.file_restore import main
from gluster_sidecar.operations.file_restore.order import FileOrder
from gluster_sidecar.operations.file_restore.site import REPLACED_PREFIX, WORK_FOLDER, FolderSite
from gluster_sidecar.operations.orders import Terms

pytestmark = [pytest.mark.linux, pytest.mark.skipif(not shutil.which("rsync"), reason="needs rsync")]

FILES = {"a/b/one": "1", "a/b/two *$(x)\n": "2", "a/other": "3", "top": "4"}


def write(top, files):
    for path, text in files.items():
        (top / path).parent.mkdir(parents=True, exist_ok=True)
        (top / path).write_text(text)


def read(top):
    paths = (path for path in top.rglob("*") if path.is_file() and not path.is_symlink())
    return {str(path.relative_to(top)): path.read_text() for path in paths}


@pytest.fixture
def site(tmp_path):
    def restore(path, into="", overwrite=False, **terms):
        order = FileOrder("shop/files", "monday", names_in(path), names_in(into), overwrite)
        main.restore(snapshot, claim, order, Gate(Terms(**terms)))
        return read(claim)

    write(snapshot := tmp_path / "snapshot", FILES)
    (claim := tmp_path / "pvc").mkdir()
    return SimpleNamespace(snapshot=snapshot, claim=claim, restore=restore)


@pytest.mark.parametrize("path", ["/", "a", "a/b/", *FILES])
def test_only_the_path_comes_back_with_the_folders_above_it(site, path):
    (site.snapshot / "a").chmod(0o750)
    wanted = {name: text for name, text in FILES.items() if name.startswith(path.strip("/"))}
    assert site.restore(path) == site.restore(path) == wanted
    assert path == "top" or (site.claim / "a").stat().st_mode & 0o777 == 0o750
    assert not [*site.claim.rglob(".gluster*")]


def test_nothing_is_overwritten_unless_asked_and_then_it_is_kept(site, capsys):
    write(site.claim, newer := {"a/b/one": "newer", "a/b/new": "new"})
    with pytest.raises(Refused, match="/a/b/one exists, and differs from snapshot monday: add --overwrite"):
        site.restore("a/b/one")
    with pytest.raises(Refused, match="pod app can write"):
        site.restore("a", overwrite=True, writers={"shop/files": "pod app"})
    assert site.restore("a", overwrite=True, dry_run=True) == newer
    assert site.restore("/", writers={"shop/files": "pod app"}) == FILES | newer
    assert "kept 1 file unlike the snapshot's" in capsys.readouterr().out
    restored = site.restore("a", overwrite=True).items()
    assert restored >= (FILES | {"a/b/new": "new"}).items()
    (replaced,) = site.claim.glob(f"{REPLACED_PREFIX}*")
    assert read(replaced / "data") == {"a/b/one": "newer"}


def test_a_folder_is_never_replaced_by_a_file(site):
    write(site.claim, {"top/work": "new"})
    with pytest.raises(Refused, match="a folder is never replaced"):
        site.restore("top", overwrite=True)
    assert site.restore("top", into="old/er") == {"top/work": "new", "old/er/top": "4"}


def test_no_link_is_followed(site, tmp_path):
    write(outside := tmp_path / "outside", {"b/one": "theirs"})
    (site.claim / "a").symlink_to(outside)
    (site.snapshot / "link").symlink_to(outside)
    for path, into in (("a/b/one", ""), ("top", "a"), ("top", "a/new")):
        with pytest.raises(Refused, match="/a in shop/files is no folder"):
            site.restore(path, into, overwrite=True)
    with pytest.raises(Refused, match="has no /link/b"):
        site.restore("link/b")
    site.restore("/", overwrite=True)
    assert (read(outside), (site.claim / "link").readlink()) == ({"b/one": "theirs"}, outside)


def test_a_full_pvc_is_left_as_it_is(site, monkeypatch):
    monkeypatch.setattr(FolderSite, "room", lambda _: Available(0, 0))
    with pytest.raises(Refused, match="enlarge the PVC"):
        site.restore("a")
    assert not os.listdir(site.claim)


def test_a_second_job_is_refused_and_one_after_a_kill_tidies_up(site):
    with (
        FolderSite(site.claim, Aside(site.claim, site.claim)).scratch(),
        pytest.raises(Refused, match="another"),
    ):
        site.restore("top")
    write(site.claim / WORK_FOLDER, {"lock": "", "scratch/portion/half": "x"})
    assert site.restore("top") == {"top": "4"}
