"""The recovery of PVCs that share files."""

from dataclasses import replace

import pytest
from gluster_sidecar.backup.catalog import Description
from gluster_sidecar.claims import lending
from gluster_sidecar.claims.records import Record
from gluster_sidecar.contract.claims import State
from gluster_sidecar.csi.controller.service import attributes

from tests.sidecar.recovery.site import GIB, now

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
