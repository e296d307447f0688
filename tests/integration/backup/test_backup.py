"""Backups, restores and rehearsals of claims."""

import contextlib
import os
import shutil
import subprocess
from dataclasses import replace
from datetime import timedelta

import pytest
from gluster_sidecar.operations.backup import catalog, portions
from gluster_sidecar.operations.backup.cluster import LiveClaim
from gluster_sidecar.operations.backup.restic import Failed, Restic
from gluster_sidecar.operations.changes import merge

from tests.files import ODD_NAMES, described, fill
from tests.integration.backup.backups import site_on
from tests.integration.bare import bricks_away
from tests.integration.claims.provisioned import A, B, now
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import requests

pytestmark = pytest.mark.lab

FILES = 200


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with site_on(tmp_path_factory.mktemp("backup"), "2x2") as made:
        yield made


@pytest.fixture
def backups(site):
    return site.backups()


def await_alike(top, expected):
    """Another machine's client may show old attributes for a second."""
    with contextlib.suppress(AssertionError):
        wait_for("it is as expected", lambda: described(top) == expected, 30)
    assert described(top) == expected


def test_everything_survives_and_plain_restic_reads_it(backups, tmp_path):
    (claim, files), (empty, _) = backups.claim("files"), backups.claim("empty")
    fill(files)
    os.chown(files, 5, 6)
    files.chmod(0o2750)
    expected = backups.described(claim)
    assert expected["holes"][-2]
    backups.run()
    assert [one.is_complete for one in backups.of(empty)] == [True]
    new, restored = backups.claim("new")
    backups.restore(*backups.of(claim), new)
    await_alike(restored, expected)
    assert os.listdir(backups.site.volume.scratch) == ["meter"]

    plain = ("restore", "latest", "--host=team/files", "--tag=complete", "--sparse", f"--target={tmp_path}")
    variables = {**backups.restic.variables, "RESTIC_REPOSITORY": backups.restic.settings.repository}
    subprocess.run([*backups.restic.program, *plain], env=variables, check=True)
    assert described(tmp_path / "data") == expected
    assert backups.rehearse()
    assert any("team/files: restored and verified 8 files" in line for line in backups.said), backups.said


def test_a_set_that_is_down_fails_the_run_and_removes_nothing(site):
    backups = site.backups(keep={"last": 1})
    claim, files = backups.claim("files")
    for number in range(20):
        (files / f"file-{number}").write_text("x")
    backups.run()
    (good,) = backups.of(claim)
    with bricks_away(site.claims.pool, A, (3, 4), "brick"), pytest.raises(Failed) as failure:
        backups.run()
    assert "no complete backup of team/files" in str(failure.value)
    assert "not connected" in str(failure.value)
    assert [one for one in backups.of(claim) if one.is_complete] == [good]
    site.await_bricks()
    backups.run()
    (better,) = backups.of(claim)
    assert (better.files, better.at > good.at) == (20, True)


@pytest.mark.thorough
def test_a_file_that_cannot_be_read_is_named_and_the_rest_is_saved(site):
    backups = site.backups(keep={"last": 1})
    (claim, files), (other, _) = backups.claim("files"), backups.claim("other")
    (files / "good").write_text("good")
    backups.run()
    (earlier,) = backups.of(other)
    (files / "bad").write_text("bad")
    on_brick = f"/data/brick/{claim.folder}/bad"
    for node, other in {1: 1, 2: 0, 3: 4, 4: 3}.items():  # each copy blames the other
        blame = f"setfattr -n trusted.afr.data-client-{other} -v 0x000000010000000000000000 {on_brick}"
        site.claims.pool.shell(node, f"! test -s {on_brick} || {{ {blame}; echo {node} >> {on_brick}; }}")
    with pytest.raises(
        Failed,
        match=r"team/files: it lacks /bad \((input/output error|transport endpoint is not connected)\)",
    ):
        backups.run()
    assert [one.is_complete for one in backups.of(claim)] == [True, False]
    (kept,) = backups.of(other)
    assert kept.is_complete
    assert kept != earlier
    assert catalog.overview(backups.repository.backups())[0].backup == backups.of(claim)[0]


@pytest.mark.thorough
def test_an_overwrite_that_keeps_the_size_and_the_mtime_is_backed_up(backups):
    (claim, files), (new, restored) = backups.claim("files"), backups.claim("new", wish="false")
    (file := files / "file").write_text("before")
    backups.run()
    before = file.stat()
    with file.open("r+") as opened:
        opened.write("after!")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    backups.run()
    backups.restore(backups.of(claim)[-1], new)
    assert (restored / "file").read_text() == "after!"


@pytest.mark.thorough
def test_an_overwrite_that_changes_no_time_is_found_and_read(site, backups):
    claim, files = backups.claim("files")
    (files / "file").write_text("before")
    backups.run()
    # Only a write that bypasses our clients keeps the ctime, which the bricks have in an attribute.
    on_brick = f"/data/brick/{claim.folder}/file"
    for node in (1, 2, 3, 4):
        site.claims.pool.shell(node, f"! test -s {on_brick} || printf after! 1<> {on_brick}")
    site.mount()

    def newest():
        new, restored = backups.claim(f"new-{len(backups.cluster.present)}", wish="false")
        backups.restore(backups.of(claim)[-1], new)
        return (restored / "file").read_text()

    backups.run()
    assert newest() == "before"
    with pytest.raises(Failed, match=r"/file differs from the PVC's file.*--reread"):
        backups.rehearse()
    replace(backups, clock=lambda: now() + timedelta(days=7)).run()
    assert newest() == "after!"


def test_a_restore_in_place_overwrites_only_when_told_and_follows_no_link(backups):
    (claim, files), (_, neighbour) = backups.claim("files"), backups.claim("neighbour", wish="false")
    fill(files)
    backups.run()
    (backup,), expected = backups.of(claim), backups.described(claim)
    for name in ODD_NAMES:
        (files / name).unlink()
    (files / "holes").write_text("newer")
    shutil.rmtree(files / "a/b")
    (files / "a/b").symlink_to(f"../../../{neighbour.parent.name}/data")
    before = described(files)

    backups.restore(backup, claim, path="[a]*?\\")
    wait_for("it is back", (files / "[a]*?\\").exists)
    assert described(files).keys() - before.keys() == {"[a]*?\\"}
    paths = ("a", "a/b/big", "empty", "latin-\udce9", "a/absent", "a/b/bi", "holes/below", "*")
    assert [backups.repository.has(backup, path) for path in paths] == [True] * 4 + [False] * 4

    backups.restore(backup, claim)
    assert "2 of them unlike the backup (/holes, /a/b): --overwrite replaces them" in backups.said[-1]
    assert (files / "holes").read_text() == "newer"
    assert all((files / name).read_bytes() == os.fsencode(name) for name in ODD_NAMES)

    backups.restore(backup, claim, overwrite=True)
    assert not list(neighbour.iterdir())
    backups.site.claims.mount(B)  # a client keeps the latest time that it has seen of a folder
    await_alike(files, expected)


@pytest.mark.thorough
@pytest.mark.parametrize("moves", [0, 3])
def test_an_interrupted_restore_goes_on(backups, monkeypatch, moves):
    (claim, files), (new, restored) = backups.claim("files"), backups.claim("new", wish="false")
    fill(files)
    (files / "a/b/big").write_bytes(os.urandom(9 << 20))  # more than one of restic's parts
    backups.run()
    (backup,), rename, left = backups.of(claim), merge.rename_unless_there, iter(range(moves))

    def dies(*arguments):
        if next(left, None) is None:
            raise KeyboardInterrupt
        rename(*arguments)

    monkeypatch.setattr(merge, "rename_unless_there", dies)
    with pytest.raises(KeyboardInterrupt):
        backups.restore(backup, new)
    monkeypatch.undo()
    assert os.listdir(backups.site.volume.scratch) == ["meter"]
    backups.restore(backup, new)
    await_alike(restored, backups.described(claim))


@pytest.mark.thorough
def test_static_claims_show_no_provisioned_one_and_may_lack_their_folder(site, backups):
    _, secret = backups.claim("secret", wish="false")
    (secret / "secret").touch()
    root = site.claims.pool.files(B) / "m"
    (root / "sites/one").mkdir(parents=True)
    (root / "sites/one/index").write_text("one")
    whole, folder, unused = (
        LiveClaim(catalog.Description(f"static/{name}", static=path), name, path)
        for name, path in (("whole", ""), ("folder", "sites/one"), ("unused", "not/yet"))
    )
    backups.cluster.present += [whole, folder, unused]
    backups.run()
    paths = {entry["path"] for entry in backups.repository.entries(*backups.of(whole))}
    assert "/data/sites/one/index" in paths
    assert not [path for path in paths if "gluster-claims" in path]
    assert [(one.files, one.claim.static) for one in backups.of(unused)] == [(0, "not/yet")]
    backups.restore(*backups.of(folder), replace(folder, folder="other/place"))
    assert (root / "other/place/index").read_text() == "one"


@pytest.mark.thorough
def test_retention_keeps_each_claims_own_and_forgets_a_deleted_claim_last(site):
    backups = site.backups(keep={"last": 2})
    (stays, _), (goes, _) = backups.claim("stays"), backups.claim("goes")
    backups.run()
    backups.cluster.present.remove(goes)
    backups.run()
    listed = catalog.overview(backups.repository.backups())
    assert [(one.backup.claim.title, one.is_current) for one in listed] == [
        ("team/goes", False),
        ("team/stays", True),
    ]
    backups.run()
    assert (len(backups.of(stays)), len(backups.of(goes))) == (2, 0)


@pytest.mark.thorough
def test_a_busy_claim_is_backed_up_with_each_file_that_stays(site, backups):
    claim, files = backups.claim("busy")
    script = (
        "while :; do for n in $(seq 30); do echo x > t$n; echo $n > new; mv new kept$n; done; rm t*; done"
    )
    for number in range(1, 31):
        (files / f"kept{number}").write_text("0")
    with subprocess.Popen(["sh", "-c", script], cwd=files) as writer:
        try:
            for _ in range(4):
                backups.run(reread=True)
        finally:
            writer.kill()
    for backup in backups.of(claim):
        names = {entry["name"] for entry in backups.repository.entries(backup)}
        assert {f"kept{number}" for number in range(1, 31)} <= names


@pytest.mark.thorough
def test_restic_names_what_only_an_earlier_backup_has(backups):
    claim, files = backups.claim("files")
    (files / "folder").mkdir()
    for name in ("stays", "folder/goes ü"):
        (files / name).touch()
    backups.run()
    shutil.rmtree(files / "folder")
    (files / "comes").touch()
    backups.site.mount()
    backups.run()
    removed = backups.repository.removed(*(one.id for one in backups.of(claim)))
    assert sorted(removed) == ["data/folder", "data/folder/goes ü"]


@pytest.mark.parametrize("room", [portions.MOST_BYTES, pytest.param(600_000, marks=pytest.mark.thorough)])
def test_many_small_files_are_restored_in_portions(backups, monkeypatch, room):
    monkeypatch.setattr(portions, "MOST_BYTES", room)
    (claim, files), (new, restored) = backups.claim("files"), backups.claim("new", wish="false")
    fill(files)
    for folder in ("a", "a/b", "empty"):
        for number in range(30):
            for prefix in ("[x]*", "y"):
                (files / folder / f"{prefix}{number}").write_bytes(os.urandom(200 * number))
    (files / "z").hardlink_to(files / "a/y1")
    os.setxattr(files / "empty/y1", "user.empty", b"")
    backups.run()
    backups.restore(*backups.of(claim), new)
    assert ("loading part 3 of" in str(backups.said)) == (room == 600_000)
    await_alike(restored, backups.described(claim))


@pytest.fixture(scope="module")
def profiled(site):
    site.claims.pool.gluster(1, "volume", "profile", "data", "start")


@pytest.mark.usefixtures("profiled")
def test_restic_starts_seldom_and_a_restore_creates_its_files_in_batches(site, backups, monkeypatch):
    def cost(work):
        started.clear()
        site.mount()
        counts = requests(site.claims.pool, work)
        return [*started], counts

    (claim, files), (new, _) = backups.claim("files"), backups.claim("new", wish="false")
    for number in range(FILES):
        (folder := files / str(number % 10)).mkdir(exist_ok=True)
        (folder / str(number)).write_text(str(number))
    started, messages = [], Restic.messages
    monkeypatch.setattr(
        Restic,
        "messages",
        lambda self, *words, **how: started.append(words[0]) or messages(self, *words, **how),
    )
    cost(backups.run)
    commands, counts = cost(backups.run)
    assert commands == ["snapshots", "backup", "tag", "backup", "forget"]
    assert sum(counts.values()) < FILES
    backup = backups.of(claim)[-1]
    commands, counts = cost(lambda: backups.restore(backup, new))
    assert commands == ["ls", "restore"]
    assert counts.get("CREATE", 0) + counts.get("WRITE", 0) < FILES / 20


@pytest.mark.usefixtures("profiled")
def test_a_listing_tells_which_files_have_no_attributes(site, backups):
    claim, files = backups.claim("files")
    for number in range(50):
        (files / str(number)).touch()
    os.setxattr(files / "0", "user.colour", b"blue")
    top, names = site.volume.root / claim.folder, []
    counts = requests(site.claims.pool, lambda: names.extend(map(os.listxattr, top.iterdir())))
    assert [*filter(None, names)] == [["user.colour"]]
    assert counts.get("GETXATTR", 0) < 5
    os.listdir(top)
    os.setxattr(top / "1", "user.colour", b"red")
    assert os.listxattr(top / "1") == ["user.colour"]
