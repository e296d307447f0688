"""What becomes of the trash, snapshots, set-aside files and meters."""

import pytest
from gluster_sidecar.claims.space.volume import NO_LIMIT
from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.cli.commands.claims import undelete
from gluster_sidecar.common.formats.recovery import Phase, Recovery
from gluster_sidecar.contract import RECOVERY_ANNOTATION, RESTORING_ANNOTATION
from gluster_sidecar.contract.changes import SetAside
from gluster_sidecar.contract.claims import READ_ONLY_ATTRIBUTE, State, directory
from gluster_sidecar.csi.controller.leader import Leader, Options

from tests.sidecar.claims.expiry import remove_expired
from tests.sidecar.operations.recovery.site import GIB, Kubernetes, now

pytestmark = pytest.mark.linux


def deleted(site, identity):
    data = site.folder(identity)
    site.provisioner.delete(identity, is_snapshot=False)
    return data


def kept_aside(site):
    """Returns the titles of the entries that still have their file after a round with trashDays 0."""
    site.store.load()
    remove_expired(site.provisioner, 0)
    entries = site.publish().set_aside
    for entry in entries:
        assert (site.root / directory(entry.id) / "table").read_text() == "old"
        assert entry.aside.is_damaged
        assert Meter(site.store.folder(entry.id)).terms().limit == NO_LIMIT
    return sorted(entry.title for entry in entries)


def test_deleted_pvcs_keep_name_and_expiry_and_promise_nothing(site):
    deleted(site, "pvc-gone")
    site.folder("pvc-orphan")
    before = site.publish()
    site.lose_records()
    site.recover("--yes")
    after = site.publish()
    assert (after.entries, after.promised) == (before.entries, GIB)


def test_only_a_pvc_that_lacks_files_comes_back_from_the_trash_with_a_mark(site, monkeypatch):
    deleted(site, "pvc-before")
    for name in ("whole", "lacking"):
        site.folder(f"pvc-{name}")
        site.declare(name)
    site.back_up("whole", "aaaa")
    site.recover("--yes")
    site.objects.clear()
    source, created = Kubernetes(site), {}
    source.create = lambda _, body: created.update({body["metadata"]["name"]: body["metadata"]})
    leader = Leader(None, "default", "pod", site.store.root, Options("shared", 7, 0, 100, False))
    leader.may_answer = lambda: True
    restore = leader.operator_methods()["restore"]
    monkeypatch.setattr(undelete, "call_controller", lambda *_, **words: restore(**words))
    for entry in site.publish().entries:
        site.provisioner.delete(entry.id, is_snapshot=False)
        undelete.restore(source, entry, "")
    marked = {
        name for name, metadata in created.items() if RESTORING_ANNOTATION in metadata.get("annotations", ())
    }
    assert marked == {"before", "lacking"}


@pytest.mark.parametrize("since", ["undeleted", "written", "bound", "bound read-only"])
def test_a_stale_report_puts_nothing_into_the_trash(site, since):
    file = deleted(site, "pvc-db") / "table"
    reported = site.publish().at
    if since == "undeleted":
        site.provisioner.restore("pvc-db", "shop/db")
    elif since == "bound":
        site.declare("db")
    elif since == "bound read-only":
        site.declare("view", {"directory": directory("pvc-db"), READ_ONLY_ATTRIBUTE: "true"})
    while since == "written" and file.stat().st_ctime <= reported.timestamp():
        file.write_text("new")
    site.lose_records()
    site.recover("--yes")
    assert [(entry.title, entry.state) for entry in site.publish().entries] == [("shop/db", State.READY)]


@pytest.mark.parametrize("lost", ["nothing", "records", "records and report"])
def test_set_aside_files_and_remains_of_snapshots_stay(site, lost):
    site.folder("pvc-aside-db", aside=SetAside("revert to monday", "team"))
    site.folder("snapshot-monday", is_snapshot=True)
    if "report" not in lost:
        site.publish()
    if "records" in lost:
        site.lose_records()
    site.recover("--yes")
    assert kept_aside(site) == (["", ""] if "report" in lost else ["shop/db", "shop/monday"])
    assert site.provisioner.promised() == 0


@pytest.mark.parametrize("phase", [Phase.BRICKS, Phase.FILES])
def test_what_0_3_0_has_rolled_back_leaves_the_trash(site, phase):
    deleted(site, "pvc-remains-db")
    site.annotations[RECOVERY_ANNOTATION] = Recovery(now(), phase, frozenset("b"), (2,)).text()
    site.recover()
    assert kept_aside(site) == ["shop/db"]


def test_the_meters_need_no_correction(site):
    data = site.folder("pvc-db")
    site.declare("db")
    site.back_up("db", "aaaa")
    site.lose_records()
    site.before["restore"] = lambda: (data / "restored").write_text("from the backup")
    site.recover("--yes")
    assert Meter(data.parent).used() == tree.usage(data)
