"""What `kubectl gluster` says and refuses about PVCs that share files."""

import json
from dataclasses import replace
from unittest.mock import Mock

import pytest
from gluster_sidecar.cli.__main__ import main
from gluster_sidecar.cli.commands import imports
from gluster_sidecar.cli.commands.claims import changes
from gluster_sidecar.codec import encode
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import WITHDRAWN_ANNOTATION
from gluster_sidecar.contract.claims import Entry, SetAside, State, directory
from gluster_sidecar.csi.controller.report import samples
from gluster_sidecar.operations.imports import Measured
from gluster_sidecar.operations.jobs.writers import bound_claims, writers

from tests.integration.claims.provisioned import MIB, controller
from tests.sidecar.claims.namespaces import CONSENT, OWNER, READER, WRITER, Namespaces

pytestmark = pytest.mark.linux


class Reporting(Namespaces):
    def share(self):
        self.owner, *borrowers = super().share(4 * MIB)
        return self.owner, *borrowers

    def get(self, path, query=None):
        if not path.endswith("/configmaps"):
            return super().get(path, query)
        aside = Entry("pvc-aside-1", State.READY, OWNER, aside=SetAside("import", directory(self.owner)))
        whole = self.report({self.owner: MIB})
        whole = replace(whole, set_aside=(replace(aside, created=whole.at),))
        return {
            "items": [{"metadata": {"name": "gluster-claims"}, "data": {"report": json.dumps(encode(whole))}}]
        }

    def run_pod(self, title):
        namespace, name = title.split("/")
        spec = {
            "containers": [{"volumeMounts": [{"name": "files"}]}],
            "volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": name}}],
        }
        self.pods.append({"metadata": {"namespace": namespace, "name": "app"}, "spec": spec, "status": {}})


@pytest.fixture
def teams(tmp_path):
    (teams := Reporting(controller(tmp_path))).share()
    return teams


@pytest.fixture
def claims(teams, monkeypatch, capsys):
    def run(*words, code=0):
        assert main(["claims", *words]) == code
        return [" ".join(line.split()) for line in "".join(capsys.readouterr()).splitlines()]

    monkeypatch.setattr("gluster_sidecar.cli.common.source", lambda *_: teams)
    monkeypatch.setattr(changes, "Template", Mock())
    return run


def test_the_list_and_the_summary_show_who_shares(claims):
    lines = claims()
    assert lines[1:4] == [
        "ci/uploads 4 MiB 1 MiB (25 %) spread - - borrows from shop/files",
        "shop/files 4 MiB 1 MiB (25 %) spread - - shared with ci/uploads, web/images (read-only)",
        "web/images 4 MiB 1 MiB (25 %) spread - - borrows from shop/files (read-only)",
    ]
    assert "Provisioned: 3 PVCs, 4 MiB requested, 1 MiB used" in lines
    assert "Shared: shop/files with ci/uploads, web/images (read-only)" in lines


def test_a_deleted_owner_is_no_orphan_and_is_not_taken_for_its_namesake(teams, claims):
    teams.delete(OWNER)
    teams.add(OWNER, CONSENT)
    teams.run_pod(OWNER)
    kept, lines = "the deleted shop/files, kept for ci/uploads, web/images (read-only)", claims()
    assert f"{teams.owner} 4 MiB 1 MiB (25 %) spread - - {kept}" in lines
    assert "shop/files 1 MiB ? spread app -" in lines
    assert claims("orphans") == ["There are no orphans"]
    assert claims("trash")[1] == f"{teams.owner} shop/files 1 MiB {kept}"
    assert "when all borrowers are deleted" in claims("discard", OWNER, "--yes", code=2)[0]
    assert samples(teams.report({}))["gluster_claim_size_bytes", "shop", "files"] == MIB


def test_a_change_of_the_owner_minds_the_pods_of_writers_in_all_namespaces(teams):
    owner = [claim for claim in bound_claims(teams) if claim.title == OWNER]
    teams.run_pod(READER)
    assert not writers(teams, owner)
    teams.run_pod(WRITER)
    assert writers(teams, owner) == {OWNER: "pod ci/app"}


def test_a_volume_is_read_only_by_its_mode_and_not_by_a_field_that_the_kubelet_ignores(teams):
    teams.run_pod(OWNER)
    spec = teams.volumes[teams.pvcs[OWNER]["spec"]["volumeName"]]["spec"]
    spec["csi"]["readOnly"] = True
    assert writers(teams, [claim for claim in bound_claims(teams) if claim.title == OWNER])
    spec["accessModes"] = ["ReadOnlyMany"]
    assert not writers(teams, [claim for claim in bound_claims(teams) if claim.title == OWNER])


@pytest.mark.parametrize("borrower", [WRITER, READER])
def test_no_revert_import_or_undo_goes_through_a_borrower(teams, claims, borrower):
    namespace, name = borrower.split("/")
    into = imports.Import(teams, Mock(namespace=namespace), Mock(claim=name), Mock())
    assert "only borrows the files of shop/files: name that PVC" in claims("revert", borrower, "a", code=2)[0]
    with pytest.raises(Unavailable, match="only borrows the files of shop/files"):
        into._prepare(Mock(spec=Measured), dry_run=False)
    teams.delete(OWNER)
    assert f"claims restore {teams.owner} --as" in claims("undo", "pvc-aside-1", code=2)[0]


def test_an_import_with_acls_keeps_the_mount_options_of_all_sharers_equal(teams):
    teams.add("shop/other")
    teams.merge = Mock()
    into = imports.Import(teams, Mock(namespace="shop"), Mock(claim="files"), Mock())
    into._prepare(Mock(usage=0, has_acls=True), dry_run=False)
    assert {call.args[0] for call in teams.merge.call_args_list} == {
        teams.pvcs[title]["spec"]["volumeName"] for title in (OWNER, WRITER, READER)
    }


def test_the_list_names_the_pods_that_still_mount_a_withdrawn_share(teams, claims):
    volume = teams.volumes[teams.pvcs[READER]["spec"]["volumeName"]]
    volume["metadata"]["annotations"] = {WITHDRAWN_ANNOTATION: "withdrawn"}
    teams.run_pod(READER)
    waiting = {"metadata": {"namespace": "web", "name": "new"}, "status": {"phase": "Pending"}}
    teams.pods.append(teams.pods[0] | waiting)
    on_host = teams.pods[0]["spec"] | {"hostNetwork": True}
    for name, has_sandbox in (("refused", "False"), ("init", "True")):
        conditions = [{"type": "PodReadyToStartContainers", "status": has_sandbox}]
        status = {"phase": "Pending", "podIP": "10.0.0.1", "conditions": conditions}
        teams.pods.append({"metadata": {"namespace": "web", "name": name}, "spec": on_host, "status": status})
    (line,) = (line for line in claims() if "withdrawn" in line)
    assert line.startswith(READER)
    assert "the share is withdrawn, but still mounted by app, init;" in line
