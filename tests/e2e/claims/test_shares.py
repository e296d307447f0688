"""One PVC's files in two namespaces, with Kubernetes' own provisioner and kubelet."""

import pytest
from gluster_sidecar.contract import BORROW_ANNOTATION, READERS_ANNOTATION, WRITERS_ANNOTATION

from tests.e2e.backup.backups import backup, give_secret, switched_on
from tests.e2e.claims.teams import claim, snapshot
from tests.e2e.harness import wait_for

pytestmark = pytest.mark.lab


def borrower(name, mode, owner):
    pvc = claim(name, "1Mi", mode)
    pvc["metadata"]["annotations"] = {BORROW_ANNOTATION: owner}
    return pvc


def test_a_borrower_binds_on_consent_and_keeps_the_files_of_its_deleted_owner(team, other_team):
    owner = f"{team.namespace}/files"
    team.apply(claim("files"))
    other_team.apply(borrower("writer", "ReadWriteMany", owner), borrower("reader", "ReadOnlyMany", owner))
    other_team.await_event(f"lists namespace {other_team.namespace} in its annotation {READERS_ANNOTATION}")
    team.kubectl("annotate", "pvc/files", f"{WRITERS_ANNOTATION}={other_team.namespace}")
    identity = team.bound("files")
    other_team.run("app", "writer", "reader", fsGroup=2000)
    assert "Disk quota exceeded" in other_team.refusal("app", "head -c 70M /dev/zero > /writer/big")
    assert "Read-only file system" in other_team.refusal("app", "rm -f /reader/big")

    team.kubectl("delete", "pvc/files")
    wait_for("it is kept", lambda: "kept for" in team.listed().get(identity, {}).get("note", ""))
    assert other_team.shell("app", "rm /writer/big; echo kept > /writer/file; cat /reader/file") == "kept"
    other_team.kubectl("delete", "pod/app", "pvc/writer", "pvc/reader")
    wait_for("it is in the trash", lambda: team.listed("trash")[identity]["state"] == "trashed")


@pytest.mark.thorough
def test_commands_mind_all_sharers_and_a_restore_brings_them_back(team, other_team, tmp_path):
    stack, owner = team.stack, f"{team.namespace}/files"
    team.apply(claim("files"))
    team.kubectl("annotate", "pvc/files", f"{WRITERS_ANNOTATION}={other_team.namespace}")
    other_team.apply(borrower("writer", "ReadWriteMany", owner), borrower("reader", "ReadOnlyMany", owner))
    other_team.run("app", "writer")
    other_team.shell("app", "echo shared > /writer/file")
    team.apply(snapshot("monday", "files"))
    team.await_snapshot("monday")
    assert f"pod {other_team.namespace}/app" in stack.checked("claims", "revert", owner, "monday", code=2)

    with switched_on(stack, tmp_path):
        stack.up()
        give_secret(stack)
        assert f"also the backup of {other_team.namespace}/reader" in backup(stack, "now")
        other_team.kubectl("delete", "pod/app", "pvc/writer", "pvc/reader")
        team.kubectl("delete", "volumesnapshot/monday", "pvc/files")
        backup(stack, "restore", "--all")
    other_team.run("app", "writer", "reader")
    assert other_team.shell("app", "echo again >> /writer/file; cat /reader/file") == "shared\nagain"
    stack.up()
