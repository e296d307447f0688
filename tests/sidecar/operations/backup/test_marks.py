"""A run beside commands that change PVCs. tests/integration/backup/test_marks.py has the real restic."""

from contextlib import contextmanager
from unittest.mock import Mock, patch

import pytest
from gluster_sidecar import contract
from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.common.formats.recovery import Phase, Recovery
from gluster_sidecar.contract.backup_settings import BackupSettings
from gluster_sidecar.contract.claims import directory
from gluster_sidecar.errors import Conflict
from gluster_sidecar.operations.backup import instant, run
from gluster_sidecar.operations.backup.catalog import INSTANT
from gluster_sidecar.operations.backup.cluster import Cluster
from gluster_sidecar.operations.backup.repository import Saved
from gluster_sidecar.operations.backup.restic import Failed

from tests.integration.claims.provisioned import now
from tests.sidecar.status.samples import volume

pytestmark = pytest.mark.linux
FOLDERS = {
    **{name: directory(f"pvc-{name}") for name in ("app", "db", "logs")},
    **{"site": "site", "site-images": "site/images", "site2": "site2", "whole": ""},
}


class Kubernetes:
    def __init__(self):
        self.pvcs, self.volumes, self.status = {}, [], {"uid": "storage"}

    def add(self, name, folder):
        spec = volume("a", name, directory=folder)["spec"] | {"capacity": {"storage": "1Gi"}}
        self.volumes.append({"metadata": {"name": name}, "spec": spec})
        self.pvcs[name] = {
            "metadata": {
                "namespace": "a",
                "name": name,
                "uid": name,
                "resourceVersion": "1",
                "annotations": {},
            },
            "spec": {"volumeName": name, "accessModes": []},
            "status": {"phase": "Bound"},
        }

    def annotations(self, name):
        return self.pvcs[name]["metadata"]["annotations"]

    def get(self, path, query=None):
        lists = {
            "persistentvolumes": self.volumes,
            "persistentvolumeclaims": [*self.pvcs.values()],
            "configmaps": [{"metadata": self.status}],
        }
        name = path.rpartition("/")[2]
        return {"metadata": {}, "items": lists[name]} if name in lists else self.pvcs[name]

    def merge(self, path, change):
        meta = self.get(path)["metadata"]
        if change["metadata"].get("resourceVersion") not in (None, meta["resourceVersion"]):
            raise Conflict("the object has been modified", 409)
        merged = meta["annotations"] | change["metadata"]["annotations"]
        meta["annotations"] = {key: value for key, value in merged.items() if value is not None}


class Site:
    def __init__(self, root):
        self.root, self.api, self.lines = root, Kubernetes(), []
        self.cluster = Cluster(self.api, "default", "data")
        self.cluster.require_no_loss = self.cluster.doubt = self.cluster.placement = lambda *_: ""
        for name, folder in FOLDERS.items():
            self.api.add(name, folder)
            (root / folder).mkdir(parents=True, exist_ok=True)
        self.api.annotations("db")[contract.BACKUP_ANNOTATION] = "snapshot"

    def mark(self, name, text):
        self.cluster.mark(run.named(self.cluster.claims(), name), text, "job")

    def not_backed_up(self, moment="", action=None):
        """Runs a backup, with the action at that moment. Returns the PVCs without a complete backup."""

        def save(folder, title, *_):
            if moment == f"reading {title}":
                action()
            return Saved(title.removeprefix("a/"))

        def unchanged(_repository, _source, saved, _now):
            return Saved(saved.id, tags=(INSTANT,))

        @contextmanager
        def snapshot_of(claim):
            if moment == "snapshot":
                action()
            yield claim.folder

        repository = Mock(save=save, open=list, say=self.lines.append, restic=Mock(settings=BackupSettings()))
        repository.confirm.return_value, repository.expire.return_value = "id", 0
        try:
            with patch.object(instant, "checked", unchanged):
                run.Run(repository, Volume(self.root), self.cluster, Mock(of=snapshot_of), now).back_up(
                    had_repository=True
                )
        except Failed as error:
            self.lines.append(str(error))
        missing = {*FOLDERS} - {call.args[0] for call in repository.confirm.call_args_list}
        # A recorded run would make them look deleted, to `restore --all` and to the retention.
        assert repository.end_run.called == (not missing)
        return missing


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.setattr(run, "require_intact", Mock())
    return Site(tmp_path)


@pytest.mark.parametrize(
    ("marked", "others"),
    [
        ("app", ()),
        ("db", ()),
        ("site", ("site-images", "whole")),
        ("whole", ("site", "site-images", "site2")),
    ],
)
def test_a_mark_stops_the_backups_of_those_files_and_no_others(site, marked, others):
    site.mark(marked, "import of pvc/old")
    assert site.not_backed_up() == {marked, *others}
    assert f"kubectl annotate pvc -n a {marked} {contract.RESTORING_ANNOTATION}-" in site.lines[-1]
    site.mark(marked, "")
    assert not site.not_backed_up()


@pytest.mark.parametrize(
    ("moment", "changed", "mark", "missing"),
    [
        ("reading a/app", "app", "revert", {"app"}),
        ("reading a/app", "app", "", {"app"}),
        ("reading a/app", "logs", "revert", {"logs"}),
        ("reading a/app", "logs", "", set()),
        ("reading a/logs", "app", "revert", set()),
        ("snapshot", "db", "", {"db"}),
        ("reading a/whole", "site", "", {"whole"}),
        ("reading a/whole", "app", "", set()),
        ("reading a/site2", "site", "", set()),
    ],
)
def test_a_change_during_a_run_spoils_only_the_backups_that_may_have_seen_it(
    site, moment, changed, mark, missing
):
    assert site.not_backed_up(moment, lambda: site.mark(changed, mark)) == missing


def test_a_pvc_whose_mark_goes_before_its_turn_is_backed_up(site):
    site.mark("logs", "revert")
    assert not site.not_backed_up("reading a/app", lambda: site.mark("logs", ""))


def test_a_static_pvc_that_is_created_and_filled_meanwhile_counts_too(site):
    def restore():
        site.api.add("new", "new")
        site.mark("new", "")

    assert site.not_backed_up("reading a/whole", restore) == {"whole"}
    assert "a command changed its files through a/new" in site.lines[-1]


@pytest.mark.parametrize(
    ("mark", "advice"),
    [
        ("0a1b2c3d", "its restore from 0a1b2c3d has not ended: finish it"),
        ("recovery", "damaged (recovery): run `kubectl gluster backup restore a/app`"),
        ("0a1b2c3d --overwrite", "(0a1b2c3d --overwrite): let that command finish, repeat it"),
    ],
)
def test_each_kind_of_mark_has_its_way_out(site, mark, advice):
    site.mark("app", mark)
    site.not_backed_up()
    assert advice in site.lines[-1]


def test_a_backup_records_no_annotation_of_a_command(site):
    site.mark("app", "import")
    keys = (contract.IMPORTED_ANNOTATION, contract.IMPORTED_FILES_ANNOTATION, "owner")
    site.api.annotations("app").update(dict.fromkeys(keys, "x"))
    assert site.cluster.claims()[0].description.annotations == {"owner": "x"}


def test_a_new_pvc_of_the_same_name_is_not_marked(site):
    claim = site.cluster.claims()[0]
    site.api.pvcs["app"]["metadata"]["uid"] = "another"
    with pytest.raises(Failed, match="a/app has been deleted"):
        site.cluster.mark(claim, "revert", "job")
    assert not site.api.annotations("app")


@pytest.mark.parametrize("is_racing", [False, True])
def test_a_restore_that_was_taken_for_dead_leaves_the_mark_of_its_successor(site, is_racing):
    claim, merge = site.cluster.claims()[0], site.api.merge
    site.cluster.mark(claim, "0a1b2c3d", "restore")

    def revert(*request):
        site.api.merge = merge
        site.mark("app", "revert")
        site.api.pvcs["app"]["metadata"]["resourceVersion"] += "1"
        return request and merge(*request)

    site.api.merge = revert
    if not is_racing:
        revert()
    with pytest.raises(Failed, match="another command has changed a/app"):
        site.cluster.mark(claim, "", "restore")
    assert site.cluster.claims()[0].restoring == "revert"


def test_the_recovery_is_read_afresh(site):
    assert site.cluster.recovery() is None
    recovery = Recovery(now(), Phase.FILES)
    site.api.status["annotations"] = {contract.RECOVERY_ANNOTATION: recovery.text()}
    assert site.cluster.recovery() == recovery
