"""The recovery of PVCs that share files."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from gluster_sidecar.claims import lending
from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.claims.store import folder_notes
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.cli.commands.backup.claims import Targets
from gluster_sidecar.contract import driver_name
from gluster_sidecar.contract.claims import State
from gluster_sidecar.csi.controller.claim_notes import ClaimNotes
from gluster_sidecar.csi.controller.service import attributes
from gluster_sidecar.operations.backup import marks, run
from gluster_sidecar.operations.backup.catalog import Backup, Description
from gluster_sidecar.operations.backup.cluster import LiveClaim
from gluster_sidecar.operations.backup.restic import Failed

from tests.sidecar.operations.recovery.site import GIB, Kubernetes, now

pytestmark = pytest.mark.linux
BORROWERS = {"reader": "ReadOnlyMany", "writer": "ReadWriteMany"}


@pytest.fixture
def shared(site):
    site.folder("pvc-db")
    site.declare("db")
    for name, mode in BORROWERS.items():
        wanted = Record(
            f"pvc-{name}", GIB, now(), f"shop/{name}", modes=(mode,), source="pvc-db", is_view=True
        )
        site.declare(name, attributes(site.provisioner.create(wanted, 0)))
        site.objects["persistentvolumes"][f"pvc-{name}"]["spec"]["accessModes"] = [mode]
    site.back_up("db", "aaaa")
    borrowers = tuple(Description(f"shop/{name}") for name in BORROWERS)
    site.backups[0] = replace(site.backups[0], claim=Description("shop/db", borrowers=borrowers))
    return site


def delete_owner(site):
    site.provisioner.delete("pvc-db", is_snapshot=False)
    del site.objects["persistentvolumes"]["pvc-db"], site.objects["persistentvolumeclaims"]["db"]


def note_marks(site, **by_name):
    site.store.load()
    cluster = Mock()
    cluster.marks_by_handle.return_value = {
        f"pvc-{name}": (Mock(uid=name), mark) for name, mark in by_name.items()
    }
    ClaimNotes(site.provisioner.store).note_marks(cluster, None)


def begin_backup(site, borrower):
    heir = LiveClaim(
        Description(f"shop/{borrower}"), "u", ".gluster-claims/pvc-db/data", owner_id="pvc-db", is_shared=True
    )
    marks.require_unmarked(heir, [heir])
    return run.Run(Mock(), Volume(site.root), Mock(), Mock(), now)._described(heir)


def restored(site):
    return [word for words in site.restores for word in words if not word.startswith("--")]


@pytest.mark.parametrize("loses_records", [False, True])
@pytest.mark.parametrize("is_deleted", [False, True])
def test_shared_files_are_restored_once_and_all_records_come_back(shared, is_deleted, loses_records):
    if is_deleted:
        delete_owner(shared)
    before = shared.publish()
    if loses_records:
        shared.lose_records()
    output = shared.recover("--yes")
    assert restored(shared) == ["aaaa=shop/reader" if is_deleted else "aaaa=shop/db"]
    assert "because it shares those files" in output
    assert "Not restored" not in output
    after = shared.publish()
    assert (after.entries, after.promised) == (before.entries, GIB)

    for name in BORROWERS:
        shared.provisioner.delete(f"pvc-{name}", is_snapshot=False)
    lending.settle(shared.provisioner, (), ())
    assert shared.store.refresh("pvc-db").state is (State.TRASHED if is_deleted else State.READY)


def test_a_deleted_owners_files_come_from_its_heirs_backup_and_not_from_a_namesakes(shared):
    delete_owner(shared)
    shared.back_up("writer", "bbbb")
    shared.folder("pvc-new-db")
    shared.back_up("db", "cccc")
    shared.recover("--yes")
    assert restored(shared) == ["bbbb=shop/writer"]


def test_no_borrower_backs_up_the_remains_of_an_owner_that_was_not_restored(shared):
    shared.publish()
    shared.recover("--yes", "--no-restore")
    assert shared.mark("db").startswith("recovery")
    assert not any(map(shared.mark, BORROWERS))
    assert folder_notes.mark(shared.store.folder("pvc-db")).startswith("recovery")
    delete_owner(shared)
    for mark in ("", "a restore of one file", ""):
        note_marks(shared, writer=mark)
        with pytest.raises(Failed, match="recovery"):
            begin_backup(shared, "writer")


def test_the_mark_of_a_deleted_owners_files_outlives_the_borrower_that_had_it(shared):
    delete_owner(shared)
    note_marks(shared, writer="bbbb", reader="")
    shared.provisioner.delete("pvc-writer", is_snapshot=False)
    note_marks(shared, reader="")
    with pytest.raises(Failed, match="half changed"):
        begin_backup(shared, "reader")


def test_a_repair_through_one_borrower_does_not_clear_the_mark_of_another(shared):
    modes = (BORROWERS["writer"],)
    second = Record("pvc-second", GIB, now(), "shop/second", modes=modes, source="pvc-db", is_view=True)
    shared.provisioner.create(second, 0)
    delete_owner(shared)
    note_marks(shared, writer="aaaa", second="")
    note_marks(shared, writer="aaaa", second="bbbb")
    shared.provisioner.delete("pvc-second", is_snapshot=False)
    note_marks(shared, writer="")
    with pytest.raises(Failed, match="bbbb"):
        begin_backup(shared, "writer")


def test_backups_go_on_once_a_borrower_has_repaired_a_deleted_owners_files(shared):
    delete_owner(shared)
    shared.back_up("writer", "bbbb")
    shared.publish()
    assert "backup restore shop/writer" in shared.recover("--yes", "--no-restore")
    for mark in (shared.mark("writer"), "bbbb", ""):
        note_marks(shared, writer=mark, reader="")
    assert begin_backup(shared, "writer").title == "shop/writer"


def test_a_retained_owner_that_was_bound_again_gets_the_newest_backup(shared):
    shared.back_up("writer", "bbbb")
    shared.publish()
    shared.recover("--yes")
    assert restored(shared) == ["bbbb=shop/db"]


@pytest.mark.parametrize("name", ["db", "back"])
def test_an_owner_that_was_brought_back_gets_the_backup_of_its_borrower(shared, name):
    shared.back_up("writer", "bbbb")
    volume = shared.objects["persistentvolumes"]["pvc-db"]
    volume["metadata"]["creationTimestamp"] = now().isoformat()
    volume["spec"]["claimRef"]["name"] = name
    shared.add("persistentvolumeclaims", name)
    shared.publish()
    shared.recover("--yes")
    assert restored(shared) == [f"bbbb=shop/{name}"]


def test_the_class_of_a_borrower_does_not_make_a_recovered_owner_skip_the_trash(shared):
    shared.add("storageclasses", "scratch").update(
        provisioner=driver_name("default"), parameters={"onDelete": "remove"}
    )
    for name in ("reader", "writer"):
        shared.objects["persistentvolumes"][f"pvc-{name}"]["spec"]["storageClassName"] = "scratch"
    delete_owner(shared)
    shared.publish()
    shared.lose_records()
    shared.recover("--yes")
    shared.publish()
    for name in ("reader", "writer"):
        shared.provisioner.delete(f"pvc-{name}", is_snapshot=False)
    lending.settle(shared.provisioner, (), ())
    assert shared.store.refresh("pvc-db").state is State.TRASHED


def test_a_restored_borrower_belongs_to_the_newest_backup_that_names_it(site):
    reader, writer = Description("shop/reader"), Description("shop/writer")
    backups = {
        "shop/db": Backup("aaaa", now(), Description("shop/db", borrowers=(reader, writer)), True),
        "shop/writer": Backup("bbbb", now(), replace(writer, borrowers=(reader,)), True),
    }
    site.declare("db")
    site.declare("writer")
    site.declare("reader", {"directory": ".gluster-claims/pvc-writer/data"})
    lines = []
    Targets(Kubernetes(site), lines.append).ensure_borrowers(backups)
    assert lines == ["shop/writer: has its own backup, which replaces its share of shop/db"]
