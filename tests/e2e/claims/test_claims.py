"""Claims on demand, with Kubernetes' own provisioner, resizer and snapshotter."""

import json

import pytest

from lab.errors import LabError
from tests.e2e.changes.targets import Target, aside_of
from tests.e2e.claims.teams import (
    claim,
    folders,
    from_snapshot,
    pod,
    pod_spec,
    snapshot,
    storage_class,
    workload,
)
from tests.e2e.clients import break_mounts
from tests.e2e.harness import wait_for

pytestmark = pytest.mark.lab
MIB = 1 << 20


def test_a_claim_is_bound_limited_expanded_and_guarded(team, machine):
    team.apply(claim("files"))
    team.run("app", "files", machine=machine)
    assert team.size("app", "files") == 64 * MIB
    assert "Disk quota exceeded" in team.refusal("app", "head -c 70M /dev/zero > /files/big")
    title = f"{team.namespace}/files"
    wait_for("its usage is listed", lambda: (team.listed().get(title, {}).get("used") or 0) > 63 * MIB)
    assert team.listed()[title]["pods"] == ["app"]
    assert team.stack.status()["provisioned"]["promised"] == 64 * MIB
    assert ".gluster-claims" not in team.stack.app("ls -a /mnt/glusterfs")

    team.kubectl("patch", "pvc", "files", "-p", '{"spec":{"resources":{"requests":{"storage":"128Mi"}}}}')
    team.await_field("pvc/files", ".status.capacity.storage", "128Mi")
    team.shell("app", "head -c 50M /dev/zero > /files/more")
    assert team.size("app", "files") == 128 * MIB

    refused = team.stack.pulumi("destroy", "--yes", "--skip-preview", ok=False)
    assert f"the storage still has the files of PVC {title}" in refused
    team.apply(claim("after-the-refusal"))
    team.bound("after-the-refusal")
    team.shell("app", "rm /files/big; sync /files/more")

    def writes_in_top():
        team.shell("app", "dd if=/dev/zero of=/files/direct bs=64k count=16 oflag=direct status=none")
        rows = json.loads(team.stack.command("top", "-o", "json"))["claims"]
        nodes = [node for row in rows if row["claim"] == title for node in row["machines"]]
        return [
            (node["machine"], node["pods"]) for node in nodes if (node["rates"] or {}).get("writtenBytes")
        ]

    wait_for("top names it", lambda: writes_in_top() == [(f"kn{machine}", [f"{team.namespace}/app"])])
    assert title in team.stack.checked("top")
    team.stack.up()


def test_snapshots_clones_and_the_trash_give_the_files_back(team):
    team.apply(claim("files"))
    team.run("app", "files")
    team.shell("app", "echo then > /files/file")
    identity = team.bound("files")
    team.apply(snapshot("then", "files"))
    team.await_snapshot("then")
    team.shell("app", "echo now > /files/file")
    team.apply(
        claim("restored", dataSource=from_snapshot("then")),
        claim("view", mode="ReadOnlyMany", dataSource=from_snapshot("then")),
        claim("clone", dataSource={"kind": "PersistentVolumeClaim", "name": "files"}),
    )
    list(map(team.bound, ("restored", "view", "clone")))
    wait_for("it is listed", lambda: team.listed()[f"{team.namespace}/files"]["snapshots"] == ["then"])

    team.kubectl("delete", "pod/app", "pvc/files", "volumesnapshot/then")
    team.stack.kubectl("wait", "--for=delete", f"pv/{identity}", "--timeout=300s")
    wait_for("it is in the trash", lambda: identity in team.listed("trash"))
    assert "Restored" in team.stack.command("claims", "restore", f"{team.namespace}/files")
    team.run("reader", "restored", "view", "clone", "files")
    read = team.shell("reader", "cat /restored/file /view/file /clone/file /files/file; touch /restored/new")
    assert read.split() == ["then", "then", "now", "now"]
    assert "Read-only file system" in team.refusal("reader", "touch /view/new")

    team.kubectl("delete", "pod/reader", "pvc/files", "pvc/view")
    wait_for("it is in the trash again", lambda: identity in team.listed("trash"))
    assert "Discarded" in team.stack.command("claims", "discard", identity, "--yes")
    wait_for(
        "it and the snapshot are removed",
        lambda: not [f for f in folders(team.stack) if f == identity or "snap" in f],
    )


def test_a_late_final_import_is_undone_and_a_pvc_is_reverted(team):
    target = Target(team)
    team.apply(claim("old"), claim("files"))
    team.run("app", "old", "files")
    target.shell("echo old > /old/database")
    target.run_import("--yes")
    target.shell("echo work >> database; echo photo > upload")
    team.apply(snapshot("monday", "files"))
    assert "add --in-use" in target.run_import("--final", "--yes", code=2)
    team.await_snapshot("monday")

    identity = aside_of(target.run_import("--final", "--yes", "--in-use"))
    assert target.shell("ls -A; cat database").split() == ["database", "old"]
    target.undo(identity, "--in-use")
    assert target.shell("cat *").split() == ["old", "work", "photo"]

    target.shell("echo damaged > database; mv upload moved")
    target.revert("monday", "--yes", "--in-use")
    assert target.shell("ls -A; cat *").split() == ["database", "upload", "old", "work", "photo"]
    assert target.mark() == ""


def test_a_class_has_parameters_and_bad_ones_become_events(team):
    parameters = {"owner": "1000", "group": "2000", "mode": "0750", "onDelete": "remove"}
    team.apply(
        storage_class(
            "private", parameters=parameters, mountOptions=["noatime", "nosuid", "nodev", "noexec"]
        ),
        storage_class("wrong", parameters={"mode": "rwx"}),
        *(claim(name, storage_class=name) for name in ("private", "wrong")),
        claim("huge", "1Pi"),
        claim("grouped", mode="ReadWriteOnce"),
    )
    team.run("app", "private", "grouped", fsGroup=3000)
    seen = team.shell(
        "app", "touch /private/a /grouped/a; stat -c '%u %g %a' /private; stat -c %g /grouped/a"
    )
    assert seen.split() == ["1000", "2000", "750", "3000"]
    assert "Permission denied" in team.refusal("app", "cp /bin/true /private && /private/true")
    team.await_event("mode='rwx' must be an octal mode")
    team.await_event("1 PiB more cannot be promised")


def test_access_modes_work_in_any_order_and_a_new_group_gets_the_old_files(team):
    team.apply(
        claim("own", mode="ReadWriteOncePod"), claim("mixed", accessModes=["ReadOnlyMany", "ReadWriteOnce"])
    )
    team.run("old", "own", "mixed", runAsUser=0, runAsGroup=0)
    team.shell("old", "for top in /own /mixed; do umask 77; mkdir $top/db; touch $top/db/state; done")
    team.kubectl("delete", "pod", "old")
    team.run("new", "own", "mixed", fsGroup=3000)
    team.shell("new", "echo | tee /own/db/state /mixed/db/state /own/db/key && chmod 600 /own/db/key")
    team.kubectl("delete", "pod", "new")
    team.run("again", "own", fsGroup=3000)
    assert team.shell("again", "stat -c '%g %a' /own/db/key") == "3000 600"


def test_an_ephemeral_volume_skips_the_trash(team):
    job = pod("job", "scratch")
    template = {"volumeClaimTemplate": {"spec": claim("any")["spec"]}}
    job["spec"]["volumes"] = [{"name": "scratch", "ephemeral": template}]
    team.apply(job)
    team.await_field("pod/job", ".status.phase", "Running")
    identity = team.bound("job-scratch")
    team.kubectl("delete", "pod", "job")
    wait_for("its folder is removed", lambda: identity not in folders(team.stack))


@pytest.mark.thorough
def test_what_is_refused_can_be_corrected_or_deleted(team):
    team.apply(claim("files"))
    team.run("app", "files")
    team.shell("app", "fallocate -l 50M /files/big")
    team.apply(claim("files", "128Ti"))
    team.await_event("TiB more cannot be promised")
    team.apply(claim("files", "128Mi"))
    team.await_field("pvc/files", ".status.capacity.storage", "128Mi")

    wait_for("it is listed", lambda: team.stack.status()["provisioned"]["promised"] == 128 * MIB)
    team.apply(claim("rest", str(team.stack.status()["provisioned"]["allowed"] - 138 * MIB)))
    team.bound("rest")
    team.apply(snapshot("refused", "files"))
    wait_for("it is refused", lambda: "cannot be promised" in team.field("volumesnapshot/refused", ".status"))
    team.kubectl("delete", "volumesnapshot", "refused", "--timeout=300s")


def test_pods_with_a_dead_mount_are_replaced_within_their_budget(team, machine):
    budget = {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "guarded"},
        "spec": {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "guarded"}}},
    }
    mounts = {
        "guarded": None,
        "below": {"subPath": "below"},
        "reached": {"mountPropagation": "HostToContainer"},
    }
    team.apply(claim("files"))
    team.bound("files")
    team.apply(
        budget,
        *(
            workload("Deployment", name, pod_spec("files", machine=machine, mount=mount))
            for name, mount in mounts.items()
        ),
    )
    team.kubectl("wait", "--for=condition=Available", "deployments", "--all", "--timeout=300s")

    def uid(name):
        return team.field(f"pods -l app={name}", ".items[*].metadata.uid")

    def writes(name):
        try:
            return (
                team.shell(f"deployment/{name}", f"echo ok > /files/{name}.log; cat /files/{name}.log")
                == "ok"
            )
        except LabError:
            return False

    before = {name: uid(name) for name in mounts}
    break_mounts(team.stack, machine)
    wait_for(
        "the pod with a subPath writes again", lambda: uid("below") != before["below"] and writes("below")
    )
    team.await_event("its eviction waits for a disruption budget")
    assert uid("guarded") == before["guarded"]
    team.kubectl("delete", "pdb", "guarded")
    wait_for("the pod without propagation writes again", lambda: writes("guarded"))
    assert writes("reached")
    assert uid("reached") == before["reached"]
