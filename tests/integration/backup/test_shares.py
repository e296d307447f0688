"""PVCs of several namespaces that share one quota and one backup, on a real volume with the real restic."""

import errno
import os
from dataclasses import replace
from functools import partial

import pytest
from gluster_sidecar.claims.store import folder_notes
from gluster_sidecar.cli.commands.backup import select_all_backups
from gluster_sidecar.cli.commands.backup.claims import Targets
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import BACKUP_ANNOTATION, RESTORING_ANNOTATION
from gluster_sidecar.contract.claims import OWNER_ATTRIBUTE, READ_ONLY_ATTRIBUTE, State
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.operations.backup import catalog, run
from gluster_sidecar.operations.backup.cluster import Cluster
from gluster_sidecar.operations.backup.restic import Failed
from gluster_sidecar.operations.backup.restore import Item, Restore

from tests.integration.backup.backups import site_on
from tests.integration.claims.provisioned import MIB, A, B
from tests.integration.commands import wait_for
from tests.sidecar.claims.namespaces import CONSENT, OWNER, READER, WRITER, Namespaces

pytestmark = pytest.mark.lab
SIZE = 16 * MIB


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with site_on(tmp_path_factory.mktemp("shares"), "2x2") as made:
        yield made


@pytest.fixture
def teams(site):
    return Namespaces(site.claims.provisioner)


@pytest.fixture
def backups(site, teams):
    cluster = Cluster(teams, "default", "data")
    cluster.require_no_loss = cluster.doubt = cluster.placement = cluster.remove_leftovers = lambda *_: ""
    cluster.identity = lambda: "first"
    return replace(site.backups(), cluster=cluster)


@pytest.fixture
def top(site, teams):
    def of(title, client=A):
        folder = teams.attributes(teams.pvcs[title]["spec"]["volumeName"])["directory"]
        return site.claims.pool.files(client) / "pods" / folder

    return of


def restore_all(backups, teams):
    """Does what `backup restore --all` does after a disaster, and returns the titles that had backups."""
    teams.pvcs.clear()
    teams.volumes.clear()
    newest, missing = select_all_backups(catalog.overview(backups.repository.backups()), None)
    (targets := Targets(teams, backups.said.append)).ensure(newest)
    items = [Item(backup, run.named(backups.cluster.claims(), title)) for title, backup in newest.items()]
    Restore(backups.repository, backups.site.volume, mark=partial(backups.cluster.mark, job="job")).run(items)
    targets.ensure_borrowers(newest)
    for title in teams.pvcs.keys() - newest.keys():
        teams.bind(title)
    assert not missing
    return {*newest}


@pytest.mark.thorough
@pytest.mark.parametrize("order", [(OWNER, READER, WRITER), (WRITER, READER, OWNER)])
def test_two_namespaces_fill_one_quota_which_holds_until_both_are_deleted(site, teams, top, order):
    owner, _, _ = teams.share(SIZE)
    first, last = top(order[0], A), top(order[-1], B)
    (first / "first").write_bytes(b"x" * 10 * MIB)
    wait_for("the other machine knows", lambda: (df := os.statvfs(last)).f_bfree * df.f_frsize < 6 * MIB)
    for title in order[:-1]:
        with pytest.raises(OSError, match=os.strerror(errno.EDQUOT)), (last / "last").open("wb", 0) as file:
            [file.write(b"x" * MIB) for _ in range(7)]
        teams.delete(title)
        assert teams.tidy(trash_days=0)[owner] is State.READY
    assert 14 * MIB < site.claims.recount()[owner] <= SIZE
    assert (last / "first").read_bytes() == b"x" * 10 * MIB
    teams.delete(order[-1])
    assert teams.tidy()[owner] is State.TRASHED
    assert owner not in teams.tidy(trash_days=0)


@pytest.mark.thorough
def test_a_writers_clone_has_the_files_also_after_the_owner_has_gone(teams, top):
    _, writer, _ = teams.share(SIZE)
    (top(OWNER) / "file").write_text("shared")
    teams.delete(OWNER)
    teams.declare("ci/clone", size=SIZE)
    wait_for("it is copied", lambda: _binds(teams, "ci/clone", writer))
    (top(WRITER) / "file").write_text("changed")
    assert (top("ci/clone", B) / "file").read_text() == "shared"


def _binds(teams, title, source):
    try:
        return teams.bind(title, clone_of=source)
    except Refusal as refusal:
        if refusal.code is not Code.ABORTED:
            raise
        return False


def test_shared_files_are_saved_once_and_come_back_shared(backups, teams, top):
    owner, _, _ = teams.share(SIZE)
    (top(WRITER, B) / "file").write_text("shared")
    teams.annotations(WRITER)["team"] = "a, b"
    teams.annotations(READER).update({f"long-{number}": "é" * 4000 for number in range(30)})
    teams.annotations(READER).update({BACKUP_ANNOTATION: "nonsense", RESTORING_ANNOTATION: "by a reader"})
    backups.run()
    with pytest.raises(Unavailable, match="web/images shares the files of shop/files"):
        catalog.refuse_borrower("images", backups.repository.backups())
    backup = catalog.newest(backups.repository.backups())[OWNER]
    for title in (WRITER, READER):
        with pytest.raises(Failed, match="only borrows the files of shop/files"):
            backups.restore(backup, run.named(backups.cluster.claims(), title), overwrite=True)

    assert restore_all(backups, teams) == {OWNER}
    assert top(OWNER) == top(WRITER) == top(READER)
    assert owner not in top(OWNER).parts
    assert (top(READER, B) / "file").read_text() == "shared"
    assert teams.annotations(WRITER)["team"] == "a, b"
    assert READ_ONLY_ATTRIBUTE in teams.attributes(teams.pvcs[READER]["spec"]["volumeName"])


@pytest.mark.thorough
def test_a_borrower_takes_the_place_of_a_deleted_owner_in_backups(backups, teams, top):
    owner, _, _ = teams.share()
    teams.call("ControllerExpandVolume", volume_id=owner, capacity_range={"required_bytes": SIZE})
    backups.run()
    teams.delete(OWNER)
    teams.add(OWNER, CONSENT)
    (top(WRITER, B) / "file").write_text("later")
    backups.run()

    assert restore_all(backups, teams) == {OWNER, WRITER}
    assert top(WRITER) == top(READER) != top(OWNER)
    assert (top(READER, B) / "file").read_text() == "later"
    heir = teams.pvcs[WRITER]["spec"]["volumeName"]
    assert OWNER_ATTRIBUTE not in teams.attributes(heir)
    assert teams.provisioner.ready(heir, is_snapshot=False).size == SIZE


@pytest.mark.thorough
def test_only_a_recovery_restores_into_the_reader_that_is_left(backups, teams, top):
    teams.share(SIZE)
    (file := top(OWNER) / "file").write_text("shared")
    teams.delete(OWNER)
    teams.delete(WRITER)
    teams.annotations(READER)[BACKUP_ANNOTATION] = "snapshot"
    backups.run(claim=READER)
    file.unlink()
    (reader,) = backups.cluster.claims()
    with pytest.raises(Failed, match="only borrows the files of a deleted PVC"):
        backups.restore(*backups.of(reader), reader)
    backups.restore(*backups.of(reader), reader, is_recovery=True)
    assert (top(READER, B) / "file").read_text() == "shared"


@pytest.mark.thorough
def test_half_changed_files_get_no_backup_under_another_name(backups, teams):
    owner, _, _ = teams.share()
    teams.annotations(OWNER)[RESTORING_ANNOTATION] = "revert to monday"
    with pytest.raises(Failed, match="revert to monday"):
        backups.run(claim=READER)
    folder_notes.set_mark(teams.provisioner.store.folder(owner), "revert to monday")
    teams.delete(OWNER)
    backups.site.mount()
    with pytest.raises(Failed, match=r"its deleted owner was half changed \(revert to monday\)"):
        backups.run()


@pytest.mark.thorough
def test_a_run_is_not_complete_if_the_owner_is_deleted_under_it(backups, teams, monkeypatch):
    def delete_and_save(*words):
        teams.delete(OWNER)
        return save(*words)

    teams.share()
    save = run.save.save
    monkeypatch.setattr(run.save, "save", delete_and_save)
    with pytest.raises(Failed, match="other PVCs still share its files"):
        backups.run()
