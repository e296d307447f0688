"""The lifecycle of one cluster on real components: up, grow, failures, shrink, recovery, destroy, in this
order."""

from __future__ import annotations

import json
import re
import shutil
import signal
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from gluster_sidecar.common.firewall.rules import table_name
from gluster_sidecar.contract.scrub import SCRUB

from lab import classes
from lab.cluster import Lab
from lab.errors import LabError
from lab.settings import NAMESPACE
from tests.e2e.backup.backups import NEVER, backup, give_secret, switched_on
from tests.e2e.harness import STORAGE_CLASS, Stack, new_stack, wait_for
from tests.e2e.machines import await_clean, has_table, is_readable, traces
from tests.e2e.recovery.losses import lose

pytestmark = pytest.mark.lab

FILE = "/mnt/glusterfs/precious"
MANY = "/mnt/glusterfs/many"


def checksums(stack: Stack) -> dict[str, str]:
    """Returns the checksum of every written file, by name."""
    lines = stack.app("cd /mnt/glusterfs && sha256sum precious many/*").splitlines()
    return {name: digest for digest, name in (line.split() for line in lines)}


def await_app(stack: Stack) -> None:
    """Its machine may have lost its power."""

    def has_volume() -> bool:
        try:
            return bool(stack.app("ls /mnt/glusterfs"))
        except LabError:
            return False

    wait_for("the sample app has its volume", has_volume)


def budgets(stack):
    """Returns the storage nodes of each disruption budget."""
    path = "jsonpath={range .items[*]}{.spec.selector.matchExpressions[0].values}{'\\n'}{end}"
    return [json.loads(line) for line in stack.kubectl("get", "pdb", "-o", path).split()]


def steps(preview: dict[str, Any]) -> dict[str, list[str]]:
    """Operations of `pulumi preview --json`, by kind: the names of the resources."""
    found: dict[str, list[str]] = {}
    for step in preview["steps"]:
        if step["op"] not in ("same", "refresh"):
            found.setdefault(step["op"], []).append(step["urn"].split("::")[-1])
    return found


@pytest.fixture(scope="module")
def written() -> dict[str, str]:
    """Checksums of the first test's files, for all later ones to compare with."""
    return {}


def test_up_ends_with_a_volume_in_a_pod(stack: Stack, written: dict[str, str]) -> None:
    stack.set(nodeCount=2)
    stack.ensure_up()
    wait_for("the plan is settled", lambda: stack.settled() == "1,2")
    wait_for("the sample app is ready", lambda: stack.ready(stack.app_pod()))
    assert "fuse.glusterfs" in stack.app("grep /mnt/glusterfs /proc/mounts")
    stack.app(f"head -c 20000000 /dev/urandom > {FILE}")
    stack.app(f"mkdir {MANY}; cd {MANY}; for i in $(seq 100); do echo $i > $i; done")
    written.update(checksums(stack))
    assert len(written) == 101
    info = stack.gluster("volume", "info", "data")
    assert "Number of Bricks: 1 x (2 + 1) = 3" in info
    assert "Status: Started" in info
    assert stack.status()["encryption"] == "on"
    assert len({stack.machine(stack.pod(node)) for node in (1, 2, 1001)}) == 3


@pytest.mark.thorough
def test_a_preview_without_a_change_is_empty(stack: Stack) -> None:
    assert steps(stack.preview()) == {}
    stack.pulumi("preview", "--expect-no-changes", "--refresh")


@pytest.mark.thorough
def test_the_preview_of_a_growth_replaces_nothing(stack: Stack) -> None:
    stack.set(nodeCount=4)
    planned = steps(stack.preview())
    assert set(planned) == {"create", "update"}
    assert [urn.rpartition("::")[2] for urn in planned["update"]] == ["gluster-plan", "gluster-settled"]


def test_growth_only_adds(stack: Stack, written: dict[str, str]) -> None:
    before = stack.pods()
    stack.set(nodeCount=4)
    stack.up()
    wait_for("the plan is settled", lambda: stack.settled() == "1,2,3,4")
    assert before.items() <= stack.pods().items(), "a pod that was there has been made again"
    assert "Number of Bricks: 2 x (2 + 1) = 6" in stack.gluster("volume", "info", "data")
    wait_for("the data is spread", lambda: len(stack.data("gluster-status", "balanced").split()) == 6)
    assert budgets(stack) == [["1", "2", "1001"], ["3", "4", "1002"]]
    assert (
        stack.kubectl("exec", stack.pod(3), "-c", "glusterd", "--", "sh", "-c", "ls /data/brick/many | wc -l")
        != "0\n"
    )
    assert checksums(stack) == written


@pytest.mark.thorough
def test_a_second_cluster_takes_no_machine_that_another_has(
    lab: Lab, stack: Stack, written: dict[str, str], tmp_path: Path
) -> None:
    """Nodes use host ports. The first cluster occupies four of six machines, so two nodes of the second stay
    pending. `up` reports which, the pods report why, and the first cluster is unaffected."""
    before = stack.objects(), stack.pods()
    other = new_stack(lab, tmp_path, "another")
    other.set(nodeCount=4, namespace="another", sampleApp=False)
    if not STORAGE_CLASS:
        other.set(diskPrefix="second")
    with other.start("up", "--yes", "--skip-preview") as process:

        def two_have_no_machine() -> bool:
            assert process.poll() is None, process.communicate()[0]
            return len(refusals(stack, "another")) == 2

        try:
            wait_for("two pods have no machine", two_have_no_machine)
            ports = "didn't have free ports for the requested pod ports"
            assert all(ports in why for why in refusals(stack, "another"))
        finally:
            process.send_signal(signal.SIGINT)
            output, _ = process.communicate(timeout=120)
    assert re.search(r"ReplicationController gluster-\d .*availableReplicas", output), output
    assert stack.pods() == before[1]
    other.destroy()
    assert "another" not in stack.kubectl("get", "namespaces", "-o", "name")
    wait_for("its volumes have gone", lambda: stack.objects() == before[0])
    stack.pulumi("preview", "--expect-no-changes", "--refresh")
    assert checksums(stack) == written


def refusals(stack: Stack, namespace: str) -> list[str]:
    """Returns the scheduler's message for each unschedulable pod."""
    pods = json.loads(stack.kubectl("get", "pods", "-n", namespace, "-o", "json"))["items"]
    conditions = [one for pod in pods for one in pod["status"].get("conditions", ())]
    return [one["message"] for one in conditions if one.get("reason") == "Unschedulable"]


@pytest.mark.thorough
def test_a_pod_that_is_deleted_comes_back_and_heals(stack: Stack, written: dict[str, str]) -> None:
    old = stack.pod(2)
    stack.kubectl("delete", "pod", old, "--wait=false")
    stack.app(f"echo written while node 2 was away > {MANY}/away")
    stack.app(f"rm {MANY}/away")
    wait_for("a new pod of node 2", lambda: (new := stack.pod(2)) not in {"", old} and stack.ready(new))
    summary = stack.gluster("volume", "heal", "data", "info", "summary", node=2)
    assert "Transport endpoint" not in summary
    assert checksums(stack) == written


@pytest.mark.thorough
def test_a_removed_machine_rejoins_as_a_new_one(stack: Stack, written: dict[str, str]) -> None:
    """The Node object is deleted. (If the machine never comes back, its pod moves, but Kubernetes keeps the
    disk attached to it for six more minutes.)"""
    node = next(n for n in (2, 3, 4) if stack.machine(stack.pod(n)) != stack.machine(stack.app_pod()))
    old, machine = stack.containers(node), stack.machine(stack.pod(node))
    before = stack.data("gluster-status", "bricks")
    stack.kubectl("delete", "node", f"kn{machine}")
    stack.lab.power_off(machine, soft=True)
    stack.lab.power_on(machine)
    wait_for("the machine is there again", lambda: machine in stack.lab.ready())
    wait_for(
        "its node is ready again, in the same pod or a new one",
        lambda: stack.containers(node) not in {"", old} and stack.ready(stack.pod(node)),
        240,
    )
    wait_for("all copies are in sync", lambda: stack.in_sync() == 4)
    assert stack.data("gluster-status", "bricks") == before, "the same brick on the same disk"
    assert checksums(stack) == written


@pytest.mark.thorough
def test_the_leaders_machine_loses_power(stack: Stack, written: dict[str, str]) -> None:
    server1 = int(stack.data("gluster-status", "actor"))
    if stack.machine(stack.app_pod()) == stack.machine(stack.pod(server1)):
        # The sample app must outlive that machine.
        stack.kubectl("delete", "pod", stack.pod(server1), "--wait=false")
        wait_for("another node leads", lambda: stack.data("gluster-status", "actor") != str(server1))
        wait_for("all copies are in sync", lambda: stack.in_sync() == 4)
        server1 = int(stack.data("gluster-status", "actor"))
    machine = stack.machine(stack.pod(server1))
    stack.lab.power_off(machine, soft=True)
    try:
        assert checksums(stack) == written, "data must stay readable"
        wait_for("another node leads", lambda: stack.data("gluster-status", "actor") != str(server1))
        assert checksums(stack) == written
    finally:
        stack.lab.power_on(machine)
    wait_for("its pod is ready again", lambda: stack.ready(stack.pod(server1)))
    # Kubernetes may have missed the outage. Wait for the heal, because the next test loses a disk.
    wait_for("all copies are in sync", lambda: stack.in_sync() == 4)
    assert checksums(stack) == written


@pytest.mark.skipif(STORAGE_CLASS != classes.LOCAL, reason="only a local disk is lost with its machine")
def test_a_lost_local_disk_is_replaced_as_documented(stack: Stack, written: dict[str, str]) -> None:
    """Runs the commands of docs/how-to/replace-disk.md."""
    node = next(n for n in (2, 3, 4) if stack.machine(stack.pod(n)) != stack.machine(stack.app_pod()))
    old = stack.pod(node)
    machine = stack.machine(old)
    stack.lab.power_off(machine)
    try:
        shutil.rmtree(stack.lab.node(machine).folder / classes.FOLDER)
        stack.kubectl("delete", "node", f"kn{machine}")
        wait_for("its next pod waits for the machine", lambda: refusals(stack, NAMESPACE) != [])
        with pytest.raises(LabError, match="denied"):
            stack.kubectl("delete", "pvc", f"gluster-{node}", "--wait=false")
        stack.kubectl("annotate", "pvc", f"gluster-{node}", "gluster-stack.dev/disk-lost=yes")
        stack.kubectl("delete", "pvc", f"gluster-{node}", "--wait=false")
        stack.kubectl("delete", "pod", "-l", f"name=gluster-node-{node}")
        stack.up()
        await_a_new_brick(stack, node)
        assert stack.machine(stack.pod(node)) != machine
    finally:
        stack.lab.power_on(machine)
    wait_for("the machine is there again", lambda: machine in stack.lab.ready())
    assert checksums(stack) == written


@pytest.mark.skipif(STORAGE_CLASS == classes.LOCAL, reason="a local disk is a folder")
def test_a_lost_disk_gets_a_new_brick_and_its_data_back(stack: Stack, written: dict[str, str]) -> None:
    """The leader's machine dies, and its disk is replaced by a blank one: nobody has to do anything."""
    wait_for("all copies are in sync", lambda: stack.in_sync() == 4)
    node = int(stack.data("gluster-status", "actor"))
    machine = stack.machine(stack.pod(node))
    stack.lab.power_off(machine, soft=True)
    try:
        wait_for("another node leads", lambda: stack.data("gluster-status", "actor") != str(node))
        stack.lab.lose_disk(node)
    finally:
        stack.lab.power_on(machine)
    await_a_new_brick(stack, node)
    await_app(stack)
    assert checksums(stack) == written


def await_a_new_brick(stack: Stack, node: int) -> None:
    moved = f"gluster-{node}.{NAMESPACE}.svc.cluster.local:/data/brick-"
    wait_for("a new brick", lambda: moved in stack.data("gluster-status", "bricks"))
    wait_for("all is settled and in sync", lambda: stack.settled() == "1,2,3,4" and stack.in_sync() == 4)


@pytest.mark.thorough
def test_a_spare_replaces_a_machine_that_stays_down(stack: Stack, written: dict[str, str]) -> None:
    stack.set(spareCount=1, graceSeconds=60)
    stack.up()
    assert "gluster-5." not in stack.gluster("volume", "info", "data")
    busy = {stack.machine(stack.app_pod()), stack.machine(stack.pod(5))}
    node = next(n for n in (2, 3, 4) if stack.machine(stack.pod(n)) not in busy)
    machine = stack.machine(stack.pod(node))
    stack.kubectl("cordon", *(f"kn{n}" for n in range(1, 7)))  # or its pod would move with its disk
    stack.lab.power_off(machine, soft=True)
    try:
        wait_for("the spare has a brick", lambda: "gluster-5." in stack.data("gluster-status", "bricks"))
        assert f"gluster-{node}." not in stack.data("gluster-status", "bricks")
        wait_for("it has all of the data", lambda: stack.in_sync() == 4)
        assert checksums(stack) == written
    finally:
        stack.kubectl("uncordon", *(f"kn{n}" for n in range(1, 7)))
        stack.lab.power_on(machine)
    wait_for(
        "the one that came back waits", lambda: stack.data(f"gluster-member-{node}", "state") == "peer", 240
    )
    assert f"gluster-{node}." not in stack.gluster("volume", "info", "data", node=5)
    assert checksums(stack) == written


@pytest.mark.thorough
def test_a_new_template_rolls_one_node_at_a_time(stack: Stack, written: dict[str, str]) -> None:
    before = stack.pods()
    stack.set(sleepSeconds=4)
    stack.up()
    assert not before.keys() & stack.pods().keys(), "every pod is recreated, and `up` has waited for it"
    assert stack.in_sync() == 4
    assert checksums(stack) == written


@pytest.mark.thorough
def test_the_preview_of_a_shrink_replaces_nothing(stack: Stack) -> None:
    stack.set(nodeCount=2, spareCount=0)
    assert set(steps(stack.preview())) == {"delete", "update"}


def test_shrink_moves_the_data_first(stack: Stack, written: dict[str, str]) -> None:
    stack.set(nodeCount=2, spareCount=0)
    output = stack.up()
    member = (
        max(output.index(f"gluster-member-{node} deleted") for node in (3, 4)) if "deleted" in output else -1
    )
    assert member < output.index("gluster-3 deleted", member), "the controller went before the data was safe"
    assert "Number of Bricks: 1 x (2 + 1) = 3" in stack.gluster("volume", "info", "data")
    wait_for("the plan is settled", lambda: stack.settled() == "1,2")
    assert checksums(stack) == written
    wait_for("only the disks of one set are left", lambda: len(stack.disks()) == 3)
    assert budgets(stack) == [["1", "2", "1001"]]


@pytest.fixture(scope="module")
def cron_jobs(stack, tmp_path_factory):
    """Switches on backups and scrubs, with one `up`."""
    with switched_on(stack, tmp_path_factory.mktemp("store")):
        stack.set(scrubSchedule=NEVER)
        stack.up()
        give_secret(stack)
        yield


@pytest.mark.skipif(STORAGE_CLASS == classes.LOCAL, reason="a local disk is a folder")
def test_a_backup_brings_back_a_deleted_file_and_a_lost_replica_set(stack, written, cron_jobs):
    backup(stack, "now")
    stack.app(f"rm {MANY}/7")
    backup(stack, "restore", "glusterfs-cluster", "--path", "many/7")
    assert checksums(stack) == written
    lose(stack, 1, 2)
    stack.checked("recover", "--yes")
    await_app(stack)
    assert checksums(stack) == written


def run_scrub_job(stack):
    """Returns its log."""
    stack.kubectl("create", "job", "scrub-now", f"--from=cronjob/{SCRUB}")
    outcome = ("get", "job", "scrub-now", "-o", "jsonpath={.status.succeeded}{.status.failed}")
    wait_for("the scrub has ended", lambda: stack.kubectl(*outcome))
    log = stack.kubectl("logs", "job/scrub-now")
    stack.kubectl("delete", "job", "scrub-now", "--cascade=foreground")
    return log


def test_the_scheduled_scrub_finds_a_corrupted_copy(stack, cron_jobs):
    stack.app("echo right > /mnt/glusterfs/scrubbed && sync /mnt/glusterfs/scrubbed")
    stack.brick("echo wrong | tee /data/brick*/scrubbed", node=2)
    wait_for("all copies are in sync", lambda: stack.in_sync() == 2)
    # A scrub leaves a file to GlusterFS while it or its folder still has a mark.
    logs = []
    while not any("/scrubbed in set 1: the contents differ" in log for log in logs):
        assert len(logs) < 3, logs
        logs.append(run_scrub_job(stack))
    wait_for("the status shows it", lambda: "scrub found 1 entry" in str(stack.status()["advice"]))


def test_the_machines_own_nft_reads_our_tables(stack: Stack) -> None:
    for machine in map(stack.machine, stack.pods()):
        wait_for("the storage node has its table", partial(has_table, stack, machine, table_name(NAMESPACE)))
        assert is_readable(stack, machine)


def test_destroy_leaves_nothing(stack: Stack, empty_objects: str) -> None:
    assert all(traces(stack).values())
    stack.destroy()

    def left() -> set[str]:
        return set(stack.objects().split()) - set(empty_objects.split())

    # A DaemonSet's controller may create one more pod before it sees the DaemonSet's deletion, and a
    # provisioner deletes a volume after its claim.
    later = ("pod/", "persistentvolume/") if STORAGE_CLASS else "pod/"
    assert not [name for name in left() if not name.startswith(later)]
    wait_for("Kubernetes has deleted the rest", lambda: not left())
    assert not stack.disks()
    await_clean(stack)
