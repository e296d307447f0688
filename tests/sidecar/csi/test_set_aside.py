"""The controller follows, reports and shows set-aside files, and leaves them as they are."""

import json
import os
import threading
from dataclasses import replace
from unittest.mock import Mock

import pytest
from gluster_sidecar.claims.set_aside_watcher import LIST_ROUNDS, REREAD, SetAsideWatcher
from gluster_sidecar.claims.store import folder_notes, records
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.usage.recount import Recount
from gluster_sidecar.cli.__main__ import main
from gluster_sidecar.cli.page import lists
from gluster_sidecar.cli.page.html import html
from gluster_sidecar.codec import encode
from gluster_sidecar.contract import BACKUP_ANNOTATION, RESTORING_ANNOTATION
from gluster_sidecar.contract.claims import OWNER_ATTRIBUTE, READ_ONLY_ATTRIBUTE, directory
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.csi.controller import report
from gluster_sidecar.csi.controller.cluster import Cluster
from gluster_sidecar.csi.controller.leader import Leader, Options
from gluster_sidecar.operations.backup.snapshots import require_intact
from gluster_sidecar.status.claims import provisioned, summary
from gluster_sidecar.status.reader import Reader

from tests.integration.claims.provisioned import MIB, controller, created, now, wanted
from tests.integration.commands import wait_for
from tests.sidecar.claims.expiry import remove_expired
from tests.sidecar.claims.samples import asked, finish, set_aside
from tests.sidecar.status.samples import volume

pytestmark = pytest.mark.linux


def reported(provisioner, volumes=None):
    recount = Recount(provisioner.store)
    recount.round()
    return report.report(report.Sources(provisioner, recount.used, 7, volumes, None))


def marked(namespace, mark):
    metadata = {"namespace": namespace, "name": "files", "annotations": {RESTORING_ANNOTATION: mark}}
    return {
        "metadata": {**metadata, "uid": namespace, "creationTimestamp": "2026-03-01T00:00:00Z"},
        "spec": {},
    }


class Kubernetes:
    """Stores objects, and passes `exec` on to the controller's own code."""

    namespace = "default"

    def __init__(self, root):
        self.leader = Leader(self, self.namespace, "pod", root, Options("shared", 7, 0, 100, False))
        self.leader.leadership.is_ready = lambda: True
        self.provisioner = self.leader.provisioner
        self.provisioner.store.load()
        self.volumes = [{**volume("web", "files"), "metadata": {"name": "static"}}]
        self.volumes[0]["spec"]["csi"]["volumeHandle"] = "web/files"
        self.claims = [marked("web", "revert to monday"), marked("foreign", "other")]

    def get(self, path, query):
        data = {"report": json.dumps(encode(reported(self.provisioner)))}
        items = {
            "configmaps": [{"metadata": {"name": "gluster-claims"}, "data": data}],
            "persistentvolumes": self.volumes,
            "persistentvolumeclaims": self.claims,
            "pods": [{"metadata": {"name": "pod"}}] if query else [],
        }.get(path.rpartition("/")[2], [])
        name = query.get("fieldSelector", "").partition("metadata.name=")[2]
        items = [item for item in items if name in ("", item["metadata"]["name"])]
        return {"items": items, "metadata": {"resourceVersion": "1"}}

    def watch(self, path, query):
        threading.Event().wait()

    def create(self, path, body):
        (self.volumes if body["kind"] == "PersistentVolume" else self.claims).append(body)

    def execute(self, pod, container, command, seconds):
        return json.dumps({"result": self.leader.operator_methods()[command[-2]](**json.loads(command[-1]))})


@pytest.fixture
def entry(tmp_path):
    return finish(tmp_path, set_aside(tmp_path))


@pytest.fixture
def kubernetes(tmp_path, entry):
    return Kubernetes(tmp_path)


@pytest.fixture
def run(kubernetes, monkeypatch, capsys):
    def output(*words, code=0):
        assert main(["claims", *words]) == code
        return " ".join("".join(capsys.readouterr()).split())

    monkeypatch.setattr("gluster_sidecar.cli.common.source", lambda *_: kubernetes)
    return output


def test_one_round_notices_each_step_of_a_job(tmp_path):
    provisioner = controller(tmp_path)
    watcher = SetAsideWatcher(provisioner.store)

    def usage():
        watcher.round()
        return [entry.used for entry in reported(provisioner).set_aside]

    os.utime(tmp_path, (1, 1))
    assert [usage() for _ in range(3)] == [[]] * 3
    entry = set_aside(tmp_path)
    assert usage() == [None]
    finish(tmp_path, entry)
    assert usage() == [3 * MIB]
    (tmp_path / entry.id).rename(tmp_path / ".discarded")
    assert usage() == []


def test_an_idle_round_is_cheap_and_still_nothing_is_missed(tmp_path, monkeypatch):
    entries = [finish(tmp_path, set_aside(tmp_path, f"pvc-aside-{number}")) for number in range(3 * REREAD)]
    watcher = SetAsideWatcher(store := controller(tmp_path).store)
    os.utime(tmp_path, (1, 1))
    watcher.round()
    watcher.round()
    listed, listdir = [], os.listdir
    monkeypatch.setattr(os, "listdir", lambda path: listed.append(path) or listdir(path))
    watcher.round()
    assert len(listed) == REREAD
    assert tmp_path not in listed
    changed = {finish(tmp_path, entries[-1], used=1), set_aside(tmp_path, "pvc-aside-new")}
    os.utime(tmp_path, (1, 1))
    for _ in range(LIST_ROUNDS):
        watcher.round()
    assert changed <= set(store.all())


def test_the_controller_neither_changes_nor_counts_an_entry(tmp_path, entry, kubernetes):
    provisioner, terms = controller(tmp_path), Meter(tmp_path / entry.id).terms()
    provisioner.delete(entry.id, is_snapshot=False)
    provisioner.purge(entry.id)
    with pytest.raises(Refusal, match="there is no PVC"):
        provisioner.expand(entry.id, 9 * MIB)
    with pytest.raises(Refusal, match="neither an orphan"):
        kubernetes.leader.operator_methods()["discard"](entry.id)
    remove_expired(provisioner, 0, 0)
    whole = reported(provisioner, volumes={})
    assert (whole.entries, whole.promised, whole.used, whole.trashed) == ((), 0, 0, 0)
    assert report.samples(whole)[("gluster_claims_set_aside_bytes",)] == 3 * MIB
    assert (records.read(tmp_path / entry.id), Meter(tmp_path / entry.id).terms()) == (entry, terms)


def test_a_view_can_be_cloned_backed_up_and_deleted(tmp_path, entry):
    provisioner = controller(tmp_path)
    view = provisioner.restore(entry.id, "web/before")
    clone = provisioner.create(wanted(view.size, source=view.id), 60)
    require_intact(tmp_path / view.shown / "data", is_view=True)
    provisioner.delete(view.id, is_snapshot=False)
    remove_expired(provisioner, 7)
    assert {path.name: (path / "data/file").read_text() for path in tmp_path.iterdir()} == {
        entry.id: "displaced",
        clone.id: "displaced",
    }
    assert records.read(tmp_path / entry.id) == entry


def test_restore_makes_one_read_only_pvc_also_right_after_its_deletion(run, kubernetes, entry):
    for _ in ("first", "while the deleted view waits for its removal"):
        for what in (entry.id, "files", "web/files"):
            assert "as read-only PVC web/before" in run("restore", what, "--as", "before")
        assert "shown by PVC web/before To put" in run("set-aside")
        csi, claim = kubernetes.volumes.pop()["spec"]["csi"], kubernetes.claims.pop()["spec"]
        assert (len(kubernetes.volumes), len(kubernetes.claims)) == (1, 2)
        assert csi["volumeAttributes"] == {"directory": directory(entry.id), READ_ONLY_ATTRIBUTE: "true"}
        assert (claim["accessModes"], claim["volumeName"]) == (["ReadOnlyMany"], csi["volumeHandle"])
        assert kubernetes.provisioner.ready(csi["volumeHandle"], is_snapshot=False).is_view
        kubernetes.provisioner.delete(csi["volumeHandle"], is_snapshot=False)


def test_a_name_means_the_trash_first(run, kubernetes):
    deleted = created(kubernetes.provisioner, replace(asked(), title="web/files"))
    kubernetes.provisioner.delete(deleted.id, is_snapshot=False)
    assert f"Restored {deleted.id} as PVC" in run("restore", "files", "--as", "before")


@pytest.mark.parametrize(
    ("words", "why"),
    [
        (["restore", "pvc-aside-1"], "add --as NAME"),
        (["restore", "pvc-aside-1", "--as", "files"], "PVC web/files exists"),
        (["discard", "web/files", "--yes"], "is neither in"),
    ],
)
def test_a_doubtful_command_changes_nothing(run, kubernetes, entry, words, why):
    assert why in run(*words, code=2)
    assert kubernetes.provisioner.store.all() == [entry]


def test_the_lists_and_the_page_show_entries_and_marks(run, kubernetes, entry):
    for output in (run(), run("set-aside")):
        assert f"pvc-aside-1 web/files 3 MiB {entry.created:%F %R} revert to monday" in output
        assert "claims undo ID -n default" in output
    assert "half changed or damaged (revert to monday)" in run()
    assert "Set aside: 3 MiB from 1 change" in run()
    document = json.loads(run("-o", "json"))
    assert document["setAside"] == json.loads(run("set-aside", "-o", "json"))
    assert document["setAside"][0]["aside"]["purpose"] == document["claims"][0]["mark"] == "revert to monday"
    reader = Reader(kubernetes)
    page = "".join(map(html, lists.claims(lists.Use(*reader.users(), *reader.provisioned()), 1)))
    assert entry.id in page
    assert "claims discard ID" in page


def test_status_has_the_marks_of_our_pvcs_among_others_of_the_same_name(kubernetes):
    cluster = Cluster(kubernetes, "default")
    wait_for("the PVCs are listed", lambda: cluster.marks() == {"web/files": "revert to monday"})
    whole = replace(reported(kubernetes.provisioner), marks=cluster.marks())
    assert "not backed up: PVC web/files." in " ".join(summary(provisioned(whole, now())))


def test_a_pvc_that_borrows_nothing_is_not_withdrawn_by_one_of_another_driver(kubernetes):
    foreign = {**volume("foreign", "files"), "metadata": {"name": "disk"}}
    foreign["spec"]["csi"]["driver"] = "pd.csi.storage.gke.io"
    kubernetes.volumes.append(foreign)
    for item, name in zip(kubernetes.claims, ("static", "disk"), strict=True):
        item["spec"]["volumeName"] = name
    kubernetes.merge = Mock()
    cluster = Cluster(kubernetes, "default")
    wait_for("the PVCs are listed", cluster.marks_by_handle)
    cluster.note_withdrawals()
    kubernetes.merge.assert_not_called()


def test_an_owner_that_is_deleted_right_after_its_withdrawal_has_the_last_word(kubernetes):
    kubernetes.volumes[0]["spec"]["csi"]["volumeAttributes"] = {OWNER_ATTRIBUTE: "pvc-owner"}
    owner = marked("shop", "") | {"spec": {"volumeName": "pvc-owner"}, "status": {"phase": "Bound"}}
    owner["metadata"] |= {"deletionTimestamp": "2026-03-02T00:00:00Z", "resourceVersion": "2"}
    stranger = owner | {"metadata": owner["metadata"] | {"namespace": "mine"}, "status": {"phase": "Pending"}}
    is_gone = threading.Event()

    def watch(path, query):
        if path.endswith("claims"):
            for claim in (owner, stranger):
                yield from ({"type": kind, "object": claim} for kind in ("MODIFIED", "DELETED"))
            is_gone.set()
        threading.Event().wait()

    kubernetes.watch, kubernetes.merge = watch, Mock()
    cluster = Cluster(kubernetes, "default")
    wait_for("the owner is gone", lambda: cluster.marks() and is_gone.is_set())
    cluster.note_withdrawals()
    assert "PVC shop/files has withdrawn" in str(kubernetes.merge.call_args)


@pytest.mark.parametrize(("noted", "mark"), [("", "revert to monday"), ("recovery of 2026-03-01", "")])
def test_a_pvc_returns_from_the_trash_with_its_last_mark(kubernetes, run, noted, mark):
    leader, claim = kubernetes.leader, created(kubernetes.provisioner, wanted(MIB, title="web/files"))
    folder_notes.set_mark(kubernetes.provisioner.store.folder(claim.id), noted)
    kubernetes.volumes[0]["spec"]["csi"]["volumeHandle"] = claim.id
    kubernetes.claims = [marked("web", mark), marked("foreign", "other")]
    for item in kubernetes.claims:
        item["spec"]["volumeName"] = "static"
    wait_for("the PVCs are listed", leader._cluster.marks_by_handle)
    leader._notes.note_marks(leader._cluster, None)
    kubernetes.provisioner.delete(claim.id, is_snapshot=False)
    run("restore", claim.id, "--as", "again")
    assert kubernetes.claims[-1]["metadata"].get("annotations", {}).get(RESTORING_ANNOTATION, "") == mark


def test_a_new_pvc_of_a_retained_volume_gets_the_mark_and_can_drop_it(kubernetes):
    record = created(kubernetes.provisioner, wanted(MIB, title="web/files"))
    kubernetes.volumes[0]["spec"]["csi"]["volumeHandle"] = record.id
    leader, kubernetes.merge = kubernetes.leader, Mock()

    def bind(uid, mark):
        kubernetes.claims = [{"metadata": marked("web", mark)["metadata"] | {"uid": uid}, "spec": bound}]
        leader._cluster = Cluster(kubernetes, "default")
        wait_for("the PVCs are listed", leader._cluster.marks_by_handle)
        leader._notes.note_marks(leader._cluster, None)
        return folder_notes.mark(kubernetes.provisioner.store.folder(record.id))

    bound, mark = {"volumeName": "static"}, "revert to monday"
    assert [bind("old", mark), bind("new", ""), bind("new", mark), bind("new", "")] == [mark, mark, mark, ""]
    kubernetes.merge.assert_called_once_with(
        "/api/v1/namespaces/web/persistentvolumeclaims/files",
        {"metadata": {"uid": "new", "annotations": {RESTORING_ANNOTATION: mark}}},
    )


@pytest.mark.parametrize(("name", "own"), [("files", {"team": "shop"}), ("again", {})])
def test_a_pvc_returns_from_the_trash_with_its_labels_and_annotations(kubernetes, run, name, own):
    leader, claim = kubernetes.leader, created(kubernetes.provisioner, wanted(MIB, title="web/files"))
    kubernetes.volumes[0]["spec"]["csi"]["volumeHandle"] = claim.id
    annotations = {BACKUP_ANNOTATION: "snapshot", "team": "shop", "pv.kubernetes.io/bind-completed": "yes"}
    metadata = marked("web", "")["metadata"] | {"labels": {"app": "shop"}, "annotations": annotations}
    kubernetes.claims = [{"metadata": metadata, "spec": {"volumeName": "static"}}]
    wait_for("the PVCs are listed", leader._cluster.metadata_by_handle)
    leader._notes.note_metadata(leader._cluster)
    kubernetes.claims.clear()
    kubernetes.provisioner.delete(claim.id, is_snapshot=False)
    run("restore", claim.id, "--as", name)
    restored = kubernetes.claims[-1]["metadata"]
    assert restored["labels"] == {"app": "shop"}
    assert restored["annotations"] == {BACKUP_ANNOTATION: "snapshot", **own}


def test_a_volume_that_has_moved_to_another_namespace_is_in_the_trash_under_its_last_name(kubernetes):
    """Or `claims discard 'ci/*'` would take the files of web/files."""
    leader, claim = kubernetes.leader, created(kubernetes.provisioner, wanted(MIB, title="ci/seed"))
    kubernetes.volumes[0]["spec"]["csi"]["volumeHandle"] = claim.id
    kubernetes.claims = [{"metadata": marked("web", "")["metadata"], "spec": {"volumeName": "static"}}]
    wait_for("the PVCs are listed", leader._cluster.metadata_by_handle)
    leader._notes.note_metadata(leader._cluster)
    kubernetes.provisioner.delete(claim.id, is_snapshot=False)
    titles = {entry.id: entry.title for entry in reported(kubernetes.provisioner, {}).entries}
    assert titles[claim.id] == "web/files"


def test_the_report_stays_small_and_counts_what_it_leaves_out(kubernetes):
    whole = reported(kubernetes.provisioner)
    marks = {f"web/{number}": "x" * 10_000 for number in range(5000)}
    short = report.shortened(replace(whole, set_aside=whole.set_aside * 5000, marks=marks))
    assert len(json.dumps(encode(short))) < MIB // 4
    assert provisioned(short, now()).set_aside_entries == 5000
