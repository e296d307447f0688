"""One PVC's files in two namespaces, with Kubernetes' own provisioner and kubelet."""

from functools import partial

import pytest
from gluster_sidecar.contract import BORROW_ANNOTATION, READERS_ANNOTATION, WRITERS_ANNOTATION

from tests.e2e.backup.backups import backup, give_secret, switched_on
from tests.e2e.claims.teams import claim, pod, snapshot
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
def test_a_withdrawn_share_stops_new_pods_and_copies_also_after_the_owner_is_deleted(team, other_team):
    grant, title = f"{WRITERS_ANNOTATION}={other_team.namespace}", f"{other_team.namespace}/writer"
    team.apply(claim("files"))
    team.kubectl("annotate", "pvc/files", grant)
    other_team.apply(borrower("writer", "ReadWriteMany", f"{team.namespace}/files"))
    other_team.run("old", "writer")

    def is_refused(name):
        other_team.apply(pod(name, "writer"))
        events = f"events --field-selector=involvedObject.name={name}"
        wait_for("it says why", lambda: "has withdrawn" in other_team.field(events, ".items[*].message"))
        return other_team.field(f"pod/{name}", ".status.phase") == "Pending"

    team.kubectl("annotate", "pvc/files", f"{WRITERS_ANNOTATION}-")
    assert is_refused("new")
    wait_for("`claims` names the old pod", lambda: team.listed()[title]["withdrawnFrom"] == ["old"])
    assert other_team.shell("old", "echo still > /writer/file; cat /writer/file") == "still"
    other_team.apply(snapshot("copy", "writer"))
    error = partial(other_team.field, "volumesnapshot/copy", ".status.error.message")
    wait_for("the snapshot is refused", lambda: "has withdrawn" in error())
    other_team.kubectl("delete", "volumesnapshot/copy", "--wait=false")

    team.kubectl("annotate", "pvc/files", grant)
    other_team.kubectl("wait", "--for=condition=Ready", "pod/new", "--timeout=300s")
    wait_for("`claims` has noticed", lambda: team.listed()[title]["withdrawnFrom"] is None)

    team.kubectl("annotate", "pvc/files", f"{WRITERS_ANNOTATION}-")
    team.kubectl("delete", "pvc/files")
    wait_for("`claims` names both", lambda: team.listed()[title]["withdrawnFrom"] == ["new", "old"])
    assert is_refused("late")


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
