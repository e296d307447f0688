"""Schedules and `kubectl gluster file` on a real API server, with tokens that have only the stack's roles.

The test plays the kubelet: it runs a Job's program as its pod's user, on the folders of its pod's PVCs.
"""

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from datetime import timedelta

import pytest
from gluster_sidecar.contract import CONTROLLER, EXPIRES_ANNOTATION, SCHEDULED_LABEL, SNAPSHOTS_ANNOTATION
from gluster_sidecar.contract.claims import SNAPSHOTS_API
from gluster_sidecar.contract.file_versions import POD_CONDITION, PREFIX, Question
from gluster_sidecar.errors import ApiError

from gluster_stack.resources.csi_controller import ONLY_SCHEDULED
from tests.engine.paper_machines import network_of
from tests.engine.provisioning import ENVIRONMENT, STORAGE, awaited, provisioning_on
from tests.standins.workbench import ROOT
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

HOUR, APP = timedelta(hours=1), 1000
PROGRAM = """
import sys
from gluster_sidecar.operations.file_restore import main
main.SNAPSHOT_FOLDER, main.CLAIM_FOLDER = (sys.argv.pop(1) for _ in range(2))
sys.exit(main.main(*sys.argv[1:]))
"""


@pytest.fixture(scope="module")
def storage(plane, tmp_path_factory):
    with provisioning_on(plane, tmp_path_factory.mktemp("storage")) as made:
        yield made


class Team:
    def __init__(self, storage, namespace, level):
        self.storage, self.namespace, kubectl = storage, namespace, storage.plane.kubectl
        storage.namespace(namespace)
        kubectl("label", "namespace", namespace, f"pod-security.kubernetes.io/enforce={level}")
        (binding,) = re.findall(
            "kubectl (create rolebinding .*-team .*)", (ROOT / "docs/how-to/teams.md").read_text()
        )
        binding = binding.replace("-n shop", f"-n {namespace}").replace("=gluster-", f"={STORAGE}-")
        kubectl(*shlex.split(binding.replace("--group=shop", f"--serviceaccount={namespace}:default")))
        self.login, self.files = storage.login(namespace), storage.claim(namespace, "files")
        (self.files / "reports").mkdir()
        (self.files / "reports/march.pdf").write_text(f"first of {namespace}")
        for path in ("reports", "reports/march.pdf"):
            os.chown(self.files / path, APP, APP)

    def file(self, *words, code=0):
        """Returns what the command and its Job have said."""
        flags = () if "-n" in words else ("-n", self.namespace)
        command = (
            sys.executable,
            "-m",
            "gluster_sidecar.cli",
            "file",
            *words,
            *flags,
            f"--kubeconfig={self.login}",
        )
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        with subprocess.Popen(self.storage.plane.inside(*command), env=ENVIRONMENT, **output) as process:
            try:
                wait_for("it ends, or has a pod", lambda: process.poll() is not None or self._pending())
                log = "".join(map(self._run, self._pending()))
                said = process.communicate(timeout=120)[0] + log
            finally:
                process.kill()
        assert process.returncode == code, said
        return said

    def _pending(self):
        pods = self.storage.items(self.namespace, "pods").values()
        return [pod for pod in pods if pod["status"]["phase"] == "Pending"]

    def _run(self, pod):
        name, (container,) = pod["metadata"]["name"], pod["spec"]["containers"]
        security, view = container["securityContext"], self.storage.files(self.namespace, f"{name}-snapshot")
        capabilities = "".join(f",+{one.lower()}" for one in security["capabilities"].get("add", ()))
        user = (f"--reuid={security['runAsUser']}", f"--regid={security['runAsGroup']}", "--clear-groups")
        with tempfile.TemporaryDirectory() as top:
            os.chmod(top, 0o755)
            mounts = (
                f"mkdir {top}/s {top}/p; mount -o bind,ro {view} {top}/s; mount --bind {self.files} {top}/p"
            )
            program = (sys.executable, "-c", PROGRAM, f"{top}/s", f"{top}/p", *container["args"][3:])
            as_pod = ("setpriv", *user, f"--bounding-set=-all{capabilities}", *program)
            command = ["unshare", "--mount", "sh", "-ec", f'{mounts}; exec "$@"', "sh", *as_pod]
            done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, cwd="/")
        state = {"name": container["name"], "state": {"terminated": {"exitCode": done.returncode}}}
        status = {
            "status": {"phase": "Failed" if done.returncode else "Succeeded", "containerStatuses": [state]}
        }
        patch = ("patch", "pod", name, "--subresource=status", "--type=merge", "-p", json.dumps(status))
        self.storage.plane.kubectl("-n", self.namespace, *patch)
        return done.stdout + done.stderr


@pytest.fixture(scope="module")
def teams(storage):
    shop, bank = Team(storage, "shop", "restricted"), Team(storage, "bank", "baseline")
    (shop.files / "out").symlink_to(bank.files)
    (shop.files / "up").symlink_to(f"../../{bank.files.parent.name}/data")
    (shop.files / "of-root").write_text("root's")
    storage.snapshot("bank", "secret", "files")
    storage.snapshot("shop", "monday", "files")
    storage.snapshot("shop", "tuesday", "files")
    (shop.files / "reports/march.pdf").write_text("second")
    storage.snapshot("shop", "wednesday", "files")
    return shop, bank


def test_a_team_lists_versions_and_gets_a_file_back_under_the_level_restricted(storage, teams):
    shop, _ = teams
    rows = [
        line.split() for line in shop.file("versions", "pvc/files", "/reports/march.pdf").splitlines()[1:]
    ]
    # Snapshots in a plain folder share no files.
    assert [(row[0], row[3]) for row in rows] == [("wednesday", "6"), ("tuesday", "13"), ("monday", "13")]
    march, restore = shop.files / "reports/march.pdf", ("restore", "files", "reports/march.pdf")
    march.unlink()
    assert f"as user {APP}" in shop.file(*restore)
    assert (march.read_text(), march.stat().st_uid, os.listdir(march.parent)) == ("second", APP, [march.name])
    assert "add --overwrite" in shop.file(*restore, "--from=monday", code=1)
    assert march.read_text() == "second"
    place = re.search(r"replaced is in /(\S+)", shop.file(*restore, "--from=monday", "--overwrite"))[1]
    assert (march.read_text(), (shop.files / place / march.name).read_text()) == ("first of shop", "second")
    assert "forbids root: name the application's user" in shop.file("restore", "files", "of-root", code=2)
    shop.file("restore", "files", "of-root", "--user=1000", "--into=old")
    assert (shop.files / "old/of-root").read_text() == "root's"
    wait_for("the Jobs' PVCs are gone", lambda: [*storage.items("shop", "pvc")] == ["files"])
    assert not any(PREFIX in key for key in storage.items("shop", "pvc")["files"]["metadata"]["annotations"])


def test_root_restores_a_folder_with_its_owners_where_that_is_allowed(teams):
    _, bank = teams
    assert "as user 0" in bank.file("restore", "files", "reports", "--into=old")
    assert (bank.files / "old/reports/march.pdf").stat().st_uid == APP


def test_a_token_reaches_nothing_of_another_namespace(storage, teams):
    shop, bank = teams
    assert "forbidden" in shop.file("versions", "files", "reports", "-n", "bank", code=2)
    assert "has no snapshot 'secret'" in shop.file(
        "restore", "files", "reports", "--from=bank/secret", code=2
    )
    for link in ("out", "up"):
        assert "no snapshot of PVC files has" in shop.file("versions", "files", f"{link}/reports", code=2)
    question = Question(f"../../{bank.files.parent.name}/data/reports").text()
    storage.plane.kubectl(
        f"--kubeconfig={shop.login}", "annotate", "-n", "shop", "pvc/files", f"{PREFIX}a={question}"
    )

    def answer():
        return Question.parse(
            storage.items("shop", "pvc")["files"]["metadata"]["annotations"][f"{PREFIX}a"]
        ).answer

    assert "have no `..`" in awaited("the controller answers", answer).refusal


def test_the_image_of_a_restore_comes_from_where_a_team_cannot_write(storage, teams):
    shop, _ = teams
    kubectl, resizing = storage.plane.kubectl, {"type": "Resizing", "status": "False"}
    change = json.dumps({"status": {"conditions": [resizing]}})
    kubectl("patch", "-n", "shop", "pvc/files", "--subresource=status", "--type=merge", "-p", change)
    shop.file("versions", "files", "reports")
    conditions = {one["type"]: one for one in storage.items("shop", "pvc")["files"]["status"]["conditions"]}
    assert conditions.keys() == {"Resizing", POD_CONDITION}
    (container,) = json.loads(conditions[POD_CONDITION]["message"])["containers"]
    assert container["image"] == storage.items(STORAGE, "pods")[CONTROLLER]["spec"]["containers"][0]["image"]
    rights = kubectl(f"--kubeconfig={shop.login}", "auth", "can-i", "--list", "-n", "shop")
    assert "persistentvolumeclaims " in rights
    assert "persistentvolumeclaims/status" not in rights


def test_the_controller_may_create_and_delete_only_scheduled_snapshots(storage, teams):
    path, api = f"{SNAPSHOTS_API}/namespaces/shop/volumesnapshots", storage.api
    with network_of(storage.plane):
        monday = api.get(f"{path}/monday")
        labeled = {**monday, "metadata": {**monday["metadata"], "labels": {SCHEDULED_LABEL: STORAGE}}}
        for request in (
            lambda: api.delete(f"{path}/monday", {}),
            lambda: api.replace(f"{path}/monday", labeled),
            lambda: api.create(path, {**monday, "metadata": {"name": "other"}}),
        ):
            with pytest.raises(ApiError, match=ONLY_SCHEDULED):
                request()


def test_a_schedule_through_a_restart_a_view_a_typo_and_a_deletion(storage):
    def await_new(*staying):
        def is_settled():
            names = sorted(storage.items("blog", "volumesnapshots"))
            return (
                len(new := set(names) - seen) == 1
                and {*names} == {*staying, *new}
                and names == storage.ready("blog")
                and new
            )

        (name,) = awaited(f"there is a new snapshot beside {staying}", is_settled)
        seen.add(name)
        return name

    seen, kubectl = {"mine"}, storage.plane.kubectl
    storage.namespace("blog")
    storage.claim("blog", "files", "1 Hourly")
    first = await_new()
    storage.snapshot("blog", "mine", "files")
    shown = {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": first}
    storage.claim("blog", "view", accessModes=["ReadOnlyMany"], dataSource=shown)
    storage.kill_controller()
    storage.pass_time(72 * HOUR)
    storage.start_controller()
    await_new(first, "mine")
    storage.pass_time(HOUR)
    await_new(first, "mine")
    kubectl("delete", "-n", "blog", "pvc/view")
    storage.pass_time(HOUR)
    last = await_new("mine")
    kubectl("annotate", "-n", "blog", "pvc/files", "--overwrite", f"{SNAPSHOTS_ANNOTATION}=hourly")
    (said,) = awaited("there is an Event", lambda: storage.events("blog", "SnapshotScheduleInvalid"))
    assert "'hourly' must say how many" in said
    kubectl("delete", "-n", "blog", "pvc/files")
    wait_for(
        "it has an expiry",
        lambda: (
            EXPIRES_ANNOTATION in storage.items("blog", "volumesnapshots")[last]["metadata"]["annotations"]
        ),
    )
    storage.pass_time(7 * 24 * HOUR)
    wait_for("only the team's own is left", lambda: [*storage.items("blog", "volumesnapshots")] == ["mine"])
