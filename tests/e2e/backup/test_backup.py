"""The loss of the whole storage, and the way back."""

import json

import pytest

from lab import s3
from tests.e2e.backup.backups import PASSWORD, backup, give_secret, in_pod, static_claim, switched_on
from tests.e2e.claims.teams import Team, claim, storage_class
from tests.e2e.harness import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
NAMES = ("files", "instant", "static")
WRITER = (
    "cd /instant; n=0; while :; do n=$((n+1)); for f in first second; do echo $n > t; mv t $f; done; done"
)
"""At any instant, the first number is the second or one more."""


def marked(one, **marks):
    return one | {"metadata": one["metadata"] | marks}


def declare(team):
    """ACLs need their mount option."""
    instant, skipped = ({"gluster-stack.dev/backup": wish} for wish in ("snapshot", "false"))
    helm = {"meta.helm.sh/release-name": "one, two"}
    team.apply(
        storage_class("with-acl", mountOptions=["acl"]),
        marked(claim("files", "100Mi", "ReadWriteOnce", "with-acl"), labels={"app": "a"}, annotations=helm),
        marked(claim("instant", mode="ReadWriteOncePod"), annotations=instant),
        marked(claim("cache"), labels=skipped),
        *static_claim(team.namespace, "static", "some/folder"),
    )


def descriptions(team):
    paths = (".metadata.labels", ".spec.accessModes", ".spec.storageClassName", ".status.capacity")
    found = {name: [team.field(f"pvc/{name}", path) for path in paths] for name in NAMES}
    return found, team.field("pvc/files", r".metadata.annotations.meta\.helm\.sh/release-name")


def leave(team):
    team.leave()
    team.stack.kubectl("delete", "pv", f"{team.namespace}-static")
    team.stack.kubectl("wait", "--for=delete", f"namespace/{team.namespace}", "--timeout=300s")


def test_a_destroyed_storage_is_restored_into_one_of_another_shape(stack, tmp_path):
    team = Team(stack, "backed-up")
    with switched_on(stack, tmp_path):
        stack.set(nodeCount=2)
        stack.up()
        give_secret(stack)
        stack.kubectl("create", "namespace", team.namespace)
        wait_for("it has a service account", lambda: team.field("serviceaccount/default", ".metadata.name"))
        declare(team)
        team.run("app", *NAMES, runAsUser=0, runAsGroup=0)
        for name in ("files", "static"):
            in_pod(team, "app", f"fill(Path('/{name}'))")
        expected = {name: in_pod(team, "app", f"described(Path('/{name}'))") for name in ("files", "static")}
        declared = descriptions(team)
        team.shell(
            "app", f"sh -c '{WRITER}' >/dev/null 2>&1 & until test -s /instant/second; do sleep .1; done"
        )

        said = backup(stack, "now")
        assert "backed-up/cache: left out" in said
        assert stack.status()["backups"]["backup"]["goodSeconds"] is not None
        assert "The rehearsal has passed" in backup(stack, "rehearse")
        assert stack.status()["backups"]["rehearsal"]["goodSeconds"] is not None
        public = said + stack.pulumi("stack", "export") + stack.kubectl("get", "pods,jobs,cm", "-o", "yaml")
        assert not [secret for secret in (PASSWORD, *s3.KEYS.values()) if secret in public]
        leave(team)

        with stack.recreated(replication=3, nodeCount=3):
            give_secret(stack)
            assert "another storage cluster has backed up" in backup(stack, "now", code=1)
            team.apply(storage_class("with-acl", mountOptions=["acl"]))
            assert "Restored 4 PVCs" in backup(stack, "restore", "--all")
            assert descriptions(team) == declared
            team.run("app", *NAMES, runAsUser=0, runAsGroup=0)
            for name, files in expected.items():
                assert in_pod(team, "app", f"described(Path('/{name}'))") == files
            first, second = map(int, team.shell("app", "cat /instant/first /instant/second").split())
            assert first - second in (0, 1)
            assert "cache" not in team.field("pvc", ".items[*].metadata.name")
            backup(stack, "now", "--take-over")
            listed = json.loads(backup(stack, "list", "-o", "json"))
            assert [entry["backups"] for entry in listed] == [2] * 4
            leave(team)
    stack.kubectl("delete", "secret", "gluster-backup", "--ignore-not-found")
