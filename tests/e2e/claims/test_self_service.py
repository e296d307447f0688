"""docs/how-to/teams.md, with tokens that have no other rights."""

import json
import re
import shlex

import pytest
import yaml

from tests.e2e.backup.backups import backup, give_secret, switched_on
from tests.e2e.claims.teams import claim, snapshot
from tests.e2e.harness import ROOT, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def login(team, folder):
    """Returns the flag for a kubeconfig with the token of the team's default account."""
    config = yaml.safe_load(team.stack.lab.paths.kubeconfig.read_text())
    for user in config["users"]:
        user["user"] = {"token": team.kubectl("create", "token", "default").strip()}
    (file := folder / "kubeconfig").write_text(json.dumps(config))
    return f"--kubeconfig={file}"


def test_a_namespaces_admin_sees_its_own_pvcs_and_no_others(team, other_team, tmp_path):
    stack, account = team.stack, f"--serviceaccount={team.namespace}:default"
    team.kubectl("label", "namespace", team.namespace, "pod-security.kubernetes.io/enforce=restricted")
    team.kubectl("create", "rolebinding", "admin", "--clusterrole=admin", account)
    token = login(team, tmp_path)
    other_team.apply(claim("secrets"))
    team.kubectl(token, "apply", "-f", str(ROOT / "examples/claim.yaml"))
    team.kubectl(token, "rollout", "status", "deployment/files", "--timeout=300s")
    team.shell("deployment/files", "head -c 8M /dev/zero > /data/big")
    team.apply(snapshot("monday", "files"))
    with switched_on(stack, tmp_path):
        stack.up()
        give_secret(stack)
        backup(stack, "now")

        def is_complete():
            shown = json.loads(stack.command("usage", token, "-n", team.namespace, "-o", "json"))
            assert shown.keys() == {"files"}
            files = shown["files"] or {}
            return (
                (files.get("used") or 0) >= 8 << 20
                and files["snapshots"] == ["monday"]
                and files["lastBackup"]
            )

        wait_for("it shows the usage, the snapshot and the backup", is_complete)
        assert re.search(
            r"files +1 GiB +8.* MiB +monday \(8.* MiB\) +8.* MiB +20",
            stack.checked("usage", token, "-n", team.namespace),
        )
    assert "forbidden" in stack.checked("usage", token, "-n", other_team.namespace, code=2)
    assert "`kubectl gluster usage`" in stack.checked("claims", token, code=2)
    stack.up()


@pytest.mark.parametrize(("level", "user"), [("baseline", 0), ("restricted", 1000)])
def test_a_team_gets_a_file_back_from_a_scheduled_snapshot(team, tmp_path, level, user):
    team.apply(claim("files"))
    team.run("app", "files")
    team.shell("app", "mkdir /files/reports; echo first > /files/reports/march; sync /files/reports/march")
    team.kubectl("label", "namespace", team.namespace, f"pod-security.kubernetes.io/enforce={level}")
    account = f"--serviceaccount={team.namespace}:default"
    team.kubectl("create", "rolebinding", "snapshots", "--clusterrole=gluster-gluster-team", account)
    token = login(team, tmp_path)
    team.kubectl(token, "annotate", "pvc", "files", "gluster-stack.dev/snapshots=daily=2")
    wait_for("one is ready", lambda: "true" in team.field("volumesnapshots", "..readyToUse"), 300)
    team.shell("app", "rm -r /files/reports")
    path = ("files", "reports/march", token, "-n", team.namespace)
    assert "auto-files-" in team.stack.checked("file", "versions", *path)
    assert f"as user {user}" in team.stack.checked("file", "restore", *path)
    assert team.shell("app", "cd /files/reports; cat march; stat -c %u march").split() == ["first", "1000"]
    team.kubectl("annotate", "pvc", "files", "gluster-stack.dev/snapshots-")


def test_a_viewer_gets_all_that_an_administrator_does(team, tmp_path):
    stack, page = team.stack, (ROOT / "docs/how-to/teams.md").read_text()
    for command in re.findall("kubectl (create .* storage-viewers .*)", page):
        stack.kubectl(*shlex.split(command.replace("on-call", f"system:serviceaccounts:{team.namespace}")))
    token = login(team, tmp_path)
    team.apply(claim("files"))
    team.run("app", "files")
    wait_for("the storage is healthy", lambda: stack.status()["exitCode"] == 0)

    def is_measured():
        """A node has no figures in the interval after its plugin or its client has started."""
        shown = stack.command("top", token)
        return f"{team.namespace}/files" in shown and not re.search("traffic of .* not known", shown)

    wait_for("`top` has the PVC and all nodes", is_measured, 300)
    for words in (["status"], ["claims"], ["claims", "trash"], ["top"], ["explain"], ["explain", "files"]):
        assert not re.search("forbidden|not known", stack.checked(*words, token))
    assert "forbidden" in stack.checked("scrub", token, code=2)
    stack.kubectl("delete", "rolebinding,clusterrolebinding", "storage-viewers")
