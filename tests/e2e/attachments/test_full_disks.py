"""A chart's pod keeps its mounts, and can move, while the storage's disks are full."""

import json

import pytest

from tests.e2e.claims.teams import claim, pod
from tests.e2e.clients import free_machines
from tests.e2e.disks import full_disks
from tests.e2e.harness import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
READ = "cat /mnt/app.conf /data/cache/file"


def start(team, name, machine):
    app = pod(name, "data", machine=machine)
    app["spec"]["volumes"].append({"name": "cache", "emptyDir": {}})
    app["spec"]["containers"][0]["volumeMounts"] += [
        {"name": "data", "mountPath": "/mnt/app.conf", "subPath": "app.conf"},
        {"name": "cache", "mountPath": "/data/cache"},
    ]
    team.apply(app)
    team.await_field(f"pod/{name}", ".status.phase", "Running")
    team.shell(name, "echo cached >/data/cache/file")


def can_write(team, name):
    return team.shell(name, "dd if=/dev/zero of=/data/$$ count=8 conv=fsync && echo yes || true") == "yes"


def test_a_pod_keeps_its_mounts_and_moves_and_the_check_fails(cluster, team):
    first, second = free_machines(cluster)[:2]
    team.apply(claim("data", mode="ReadWriteOnce"))
    team.run("setup", "data", machine=first)
    team.shell("setup", "echo old >/data/app.conf")
    start(team, "old", first)
    team.shell("old", "sed -i s/old/new/ /data/app.conf")
    with full_disks(cluster.lab):
        wait_for("writes fail", lambda: not can_write(team, "old"))
        assert team.shell("old", READ).split() == ["old", "cached"]
        team.kubectl("delete", "pod", "setup", "old")
        start(team, "new", second)
        assert team.shell("new", READ).split() == ["new", "cached"]
        output = cluster.checked("check", "--timeout=30s", "-o", "json", code=1)
        failed = [result for result in json.loads(output)["results"] if result["outcome"] == "failed"]
        print(failed)
        assert "provisioning" in {result["check"] for result in failed}
    wait_for("writes work again", lambda: can_write(team, "new"))
    wait_for("the check has left nothing", lambda: "gluster-check" not in cluster.kubectl("get", "pvc,pv"))
