"""The loss of one set of two and of the only set, recovered by what `status` prints.

The PVCs are spread, so that the loss hits each. RECOVERED_FILES is the number of small files in all PVCs
together. RECOVERED_PERCENT fills the volume that far before the first loss.
"""

import os
import re
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest
from gluster_sidecar.contract.changes import LOCK_LABEL

from lab.errors import LabError
from tests.e2e.backup.backups import backup, give_secret, in_pod, switched_on
from tests.e2e.claims.teams import (
    Team,
    claim,
    from_snapshot,
    pod,
    pod_spec,
    snapshot,
    spread_class,
    workload,
)
from tests.e2e.clients import free_machines
from tests.e2e.harness import wait_for
from tests.e2e.recovery.losses import lose

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
APP = "deployment/app"
NAMES = ("quiet", "busy", "database", "cache")
DELETED = tuple(f"deleted-{number}" for number in range(8))
"""So many that the lost replica set has the records of some."""
FILES = int(os.environ.get("RECOVERED_FILES", "240")) // len(NAMES)
PERCENT = int(os.environ.get("RECOVERED_PERCENT", "0"))
QUOTA_MIB = 100 + FILES // 100
SECONDS = 900 + FILES // 2
FILES_PER_CALL = 2500
BULK_FILES = 256 if PERCENT else 2
"""Of 4 MiB each."""
KEEPS_OPEN = "exec 3>>/busy/log; while sleep 1; do date >&3; done"


@pytest.fixture(scope="module")
def team(stack, tmp_path_factory):
    team = Team(stack, "shop")
    with switched_on(stack, tmp_path_factory.mktemp("store")):
        stack.set(nodeCount=4)
        stack.up()
        give_secret(stack)
        stack.kubectl("create", "namespace", team.namespace)
        app = pod_spec(*NAMES, "bulk", machine=free_machines(stack)[0], runAsUser=0, runAsGroup=0)
        app["containers"][0]["command"] = ["sh", "-c", KEEPS_OPEN]
        claims = [claim(name, f"{QUOTA_MIB}Mi", storage_class="with-acl") for name in NAMES]
        claims.append(claim("bulk", "2Gi", storage_class="spread"))
        team.apply(
            spread_class(),
            spread_class("with-acl", mountOptions=["acl"]),
            *claims,
            workload("Deployment", "app", app),
        )
        team.kubectl("label", "pvc/cache", "gluster-stack.dev/backup=false")
        team.kubectl("rollout", "status", APP, "--timeout=300s")
        yield team


def for_each_file(team, name, statement):
    """Returns the words that the statement prints."""
    words = []
    for first in range(0, FILES, FILES_PER_CALL):
        program = (
            f"import pathlib\nfor number in {range(FILES)[first : first + FILES_PER_CALL]}:\n"
            f"  file = pathlib.Path(f'/{name}/d{{number // {max(10, FILES // 50)}}}/{{number}}')\n"
            f"  {statement}"
        )
        words += team.kubectl("exec", APP, "--", "python3", "-c", program).split()
    return words


def write(team, name, text):
    for_each_file(team, name, f"file.parent.mkdir(exist_ok=True); file.write_text({text!r})")


def texts(team, name):
    return for_each_file(team, name, "if file.exists(): print(file.read_text() or 'empty')")


def fill_disks(stack):
    """The smallest disk has 10 GiB, so a file beside each brick takes what the PVCs leave of PERCENT.
    Returns the sizes of these files."""
    sizes = {}
    for node in (1, 2, 3, 4) if PERCENT else ():
        disk = os.statvfs(stack.lab.disk_root(node))
        sizes[node] = (disk.f_bavail - disk.f_blocks * (100 - PERCENT) // 100) * disk.f_frsize
    put_fillers(stack, sizes)
    return sizes


def put_fillers(stack, sizes):
    for node, size in sizes.items():
        with Path(stack.lab.disk_root(node), "filler").open("wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, max(1, size))


def deleted_entries(team):
    entries = team.listed("trash").values()
    return {each["title"]: (each["id"], each["note"]) for each in entries if "/deleted-" in each["title"]}


def recorded(stack):
    path = r"jsonpath={.metadata.annotations.gluster-stack\.dev/recovery}"
    return stack.kubectl("get", "configmap", "gluster-status", "-o", path)


def mark(team, name):
    return team.field(f"pvc/{name}", r".metadata.annotations.gluster-stack\.dev/restoring")


def await_line(process, pattern):
    for line in process.stdout:
        print(line, end="")
        if re.search(pattern, line):
            return
    pytest.fail(f"the command has ended without a line like {pattern!r}")


def kill_restore(stack):
    """Sends SIGKILL to the processes of the recovery's two pods, which are also this host's."""
    path = "jsonpath={.items[*].status.containerStatuses[*].containerID}"
    running = ("-l", LOCK_LABEL, "--field-selector=status.phase=Running")
    containers = re.findall(r"://(\w+)", stack.kubectl("get", "pods", *running, "-o", path))
    killed = 0
    for cgroup in Path("/proc").glob("[0-9]*/cgroup"):
        with suppress(FileNotFoundError, ProcessLookupError):
            if any(container in cgroup.read_text() for container in containers):
                os.kill(int(cgroup.parent.name), signal.SIGKILL)
                killed += 1
    assert killed, "the restore has ended too soon"


def advised_command(stack):
    screen = " ".join(stack.checked("status", code=2).split())
    assert screen.startswith("OUTAGE:")
    assert re.search(r"shop/cache \(no backup\).*shop/quiet \(backed up \d+ \w+ ago\)", screen)
    return re.search(r"kubectl gluster (recover -n \S+)", screen)[1].split()


def mixed(output):
    return re.findall(r"shop/(\w+)", re.search("mix files of two times.*", output)[0])


def await_app(team):
    def is_back():
        try:
            return team.size(APP, "quiet") == QUOTA_MIB << 20
        except LabError:
            return False

    wait_for("the application has its claims and limits again", is_back)
    wait_for("status is healthy", lambda: team.stack.status()["level"] == "healthy")


def contents(team):
    """Without the times of folders, which a restore into them changes."""
    described = in_pod(team, APP, "described(Path('/quiet'))")
    return {path: facts if facts[6] else facts[:3] + facts[4:] for path, facts in described.items()}


def test_one_set_of_two(stack, team):
    in_pod(team, APP, "fill(Path('/quiet'))")
    for name in NAMES:
        write(team, name, "old")
    team.shell(APP, f"for i in $(seq {BULK_FILES}); do yes $i | head -c 4M >/bulk/$i; done")
    bulk = team.shell(APP, "cat /bulk/* | cksum")
    team.apply(
        snapshot("before", "database"),
        *(claim(name, storage_class="spread") for name in ("unwanted", *DELETED)),
    )
    team.await_snapshot("before")
    team.run("writer", *DELETED)
    team.shell("writer", "touch " + " ".join(f"/{name}/file" for name in DELETED))  # empty PVCs are not kept
    team.kubectl("delete", "pod", "writer")
    team.kubectl("delete", "pvc", *DELETED)
    wait_for("the trash has them", lambda: len(deleted_entries(team)) == len(DELETED))
    trash = deleted_entries(team)
    expected, volumes, unwanted = contents(team), [*map(team.bound, NAMES)], team.bound("unwanted")
    stack.checked("backup", "now", seconds=SECONDS)
    for name in ("busy", "database"):
        write(team, name, "new")
    newer, left = (
        int(stack.brick(f"find /data/brick*/.gluster-claims/{volume}/data -type f -size +0 | wc -l", 3))
        for volume in volumes[2:]
    )
    fillers = fill_disks(stack)

    lose(stack, 1, 2)
    put_fillers(stack, fillers)
    command = advised_command(stack)
    team.kubectl("delete", "pvc/unwanted")
    assert mixed(stack.checked(*command, code=2)) == ["busy", "database"]
    before, plan = recorded(stack), stack.checked(*command, "--dry-run", "--roll-back", "database")
    assert re.search(f"Rolling back shop/database sets aside .* about {newer} files", plan.replace(",", ""))
    assert "The room suffices" in plan
    assert recorded(stack) == before
    wait_for("the deleted PVC has gone", lambda: not team.field(f"pv/{unwanted}", ".metadata.name"))
    with stack.started(*command, "--yes", "--roll-back", "database", stderr=subprocess.STDOUT) as first:
        try:
            await_line(first, "Making empty bricks")
            with stack.started(*command, stderr=subprocess.STDOUT) as second:
                await_line(first, r"^shop/\w+: restoring")
                first.kill()
                kill_restore(stack)
                assert "another `recover`" in second.communicate()[0]
            assert second.returncode == 2
        finally:
            first.kill()
    assert "no backup is made or removed now" in backup(stack, "now", code=1)
    before = recorded(stack)
    assert "Rolling back shop/database" in stack.checked(*command, "--dry-run")
    assert recorded(stack) == before
    summary = stack.checked(*advised_command(stack), seconds=SECONDS)
    assert mixed(summary) == ["busy"]
    assert "cannot be restored: shop/before." in summary

    await_app(team)
    assert contents(team) == expected
    assert [*map(team.bound, NAMES)] == volumes
    assert texts(team, "database") == ["old"] * FILES
    assert (len(texts(team, "busy")), set(texts(team, "busy"))) == (FILES, {"old", "new"})
    assert texts(team, "cache") == ["old"] * left
    team.apply(claim("half", f"{QUOTA_MIB}Mi", dataSource=from_snapshot("before")))
    team.await_event("there is no snapshot")
    assert team.shell(APP, "cat /bulk/* | cksum") == bulk
    assert [mark(team, name) for name in NAMES] == [""] * len(NAMES)
    assert stack.brick("find /data/brick*/.gluster-claims -path '*/.restores/*/*' -size +0", 3).strip() == ""

    wait_for("the controller reports again", lambda: unwanted in team.listed("trash"))
    assert team.listed("trash")[unwanted]["title"] == "shop/unwanted"
    assert deleted_entries(team) == trash
    assert team.listed("orphans").keys().isdisjoint(identity for identity, _ in trash.values())
    set_aside = {entry["title"]: identity for identity, entry in team.listed("set-aside").items()}
    assert "shop/before" in set_aside
    # A rebalance may be moving these files from the third node's set to the first's.
    kept = f"cd /data/brick*/.gluster-claims/{set_aside['shop/database']}/data && grep -rl new; true"
    assert len({path for node in (3, 1) for path in stack.brick(kept, node).split()}) == newer
    stack.checked("claims", "restore", "shop/unwanted")
    assert (team.bound("unwanted"), mark(team, "unwanted").split()[0]) == (unwanted, "recovery")
    team.kubectl("delete", "pvc/half", "pvc/unwanted", "volumesnapshot/before", "--timeout=300s")
    team.shell(APP, "rm /bulk/*")
    put_fillers(stack, dict.fromkeys(fillers, 0))


def test_the_only_set(stack, team):
    stack.set(nodeCount=2)
    stack.up()
    write(team, "quiet", "later")
    expected = contents(team)
    backup(stack, "now")
    lose(stack, 1, 2)
    with stack.started(*advised_command(stack), "--yes", stderr=subprocess.STDOUT) as laptop:
        try:
            await_line(laptop, "Making empty bricks")
        finally:
            laptop.kill()
    wait_for("the recovery ends without its command", lambda: '"done"' in recorded(stack), SECONDS)
    await_app(team)
    assert contents(team) == expected
    assert texts(team, "cache") == []
    assert "quota exceeded" in team.refusal(APP, f"fallocate -l {2 * QUOTA_MIB}M /cache/too-large")
    backup(stack, "now")


def test_pods_claims_and_the_stack_can_be_deleted_without_a_volume(stack, team):
    team.apply(snapshot("last", "cache"), pod("rebooted", "cache", machine=stack.machine(stack.pod(1))))
    team.await_snapshot("last")
    team.kubectl("wait", "--for=condition=Ready", "pod/rebooted", "--timeout=300s")
    lose(stack, 1, 2)
    stack.kubectl("delete", "pod", "-l", "name=gluster-controller", "--timeout=300s")
    failed = "events --field-selector involvedObject.name=rebooted,reason=FailedMount"
    wait_for("its remount has failed", lambda: "volume data" in team.field(failed, "..message"))
    team.kubectl("delete", "pod/rebooted", "--grace-period=1", "--timeout=300s")
    team.leave()
    stack.destroy()
    assert stack.kubectl("get", "pv,volumesnapshotcontents", "-o", "name") == ""
