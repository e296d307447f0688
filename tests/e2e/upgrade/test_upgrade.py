"""An upgrade is `pulumi up` and nothing else: from the last release's program and image, beside a writer."""

from __future__ import annotations

import os
import re
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

import pytest
from gluster_sidecar.contract import CLIENT, CONTROLLER, driver_folder

from lab import releases
from lab.addresses import node_name
from lab.images import PRODUCT
from lab.releases import NEWEST
from lab.settings import NAMESPACE
from tests.e2e.applications import CLIENTS, applications
from tests.e2e.claims.teams import Team, claim, from_snapshot, snapshot
from tests.e2e.clients import PLACE, App, clients, free_machines, on_machine
from tests.e2e.full_machines import full
from tests.e2e.harness import ROOT, Stack, wait_for
from tests.e2e.machines import await_clean, remove_empty_folders
from tests.e2e.upgrade.upgrades import check_out, watched
from tests.releases import source

pytestmark = pytest.mark.lab

thorough = pytest.mark.thorough


@dataclass
class Running:
    """A release's stack, on machines that have no room for a further node, and a pod that writes to it."""

    stack: Stack
    nodes: int
    replication: int
    writer: App

    def use(self, release: str | None, image: str) -> None:
        """Checks out a release, or today's program for None, and sets the image."""
        check_out(source(release) if release else ROOT, self.stack.project)
        self.stack.set(image=image)

    def up_harms_nothing(self, image: str) -> None:
        stack, writer = self.stack, self.writer
        disks = {disk: disk.stat().st_ino for disk in stack.disks()}
        with watched(stack) as history:
            stack.up()
        assert history.disrupted() == set()
        assert history.down_together(self.nodes, self.replication) == set()
        assert max(history.pods_per_node().values()) <= 2, "one rolling restart"
        images = stack.kubectl("get", "pods", "-l", "role=gluster", "-o", "jsonpath={..containers[*].image}")
        assert set(images.split()) == {image}
        assert {disk: disk.stat().st_ino for disk in disks} == disks
        writer.writes_on()
        assert writer.errors() == []
        written = writer.written()
        lines = writer.shell(f"head -n {written} {PLACE}/{writer.name}").split()
        assert lines == [str(number) for number in range(written)]
        wait_for("status is healthy", lambda: stack.status()["exitCode"] == 0)
        stack.pulumi("preview", "--expect-no-changes")


@contextmanager
def new_team(stack: Stack) -> Iterator[Team]:
    stack.kubectl("create", "namespace", "upgraded")
    team = Team(stack, "upgraded")
    try:
        yield team
    finally:
        team.leave()  # its claims would block the destroy


def provision_and_write(team: Team, name: str, machine: int = 0) -> None:
    """Makes a claim and a pod of that name."""
    team.apply(claim(name, "64Mi"))
    team.bound(name)
    team.run(name, name, machine=machine or team.stack.machine(team.stack.pod(1)))
    assert team.shell(name, f"echo written > /{name}/file; cat /{name}/file") == "written"


def outdated(stack: Stack) -> dict[str, str]:
    pods = stack.status()["clients"]["outdated"]
    return {pod["machine"]: pod["why"] for pod in pods if pod["workload"] == CLIENT}


def upgrade_a_full_machine(running: Running, team: Team) -> None:
    """It has a storage node, and a pod that keeps a file open and locked."""
    stack = running.stack
    # The controller would move away, and leave room.
    controllers = set(map(stack.machine, stack.pods(f"name={CONTROLLER}")))
    machine, old_pods = min(set(map(stack.machine, stack.pods())) - controllers), set(stack.pods(CLIENTS))
    with applications(team, (machine, stack.machine(running.writer.name)), fills=False) as using:
        old_clients = set(clients(stack, machine))
        with full(stack, machine):
            running.up_harms_nothing(PRODUCT)
            wait_for("status says why", lambda: "lacks CPU" in outdated(stack).get(node_name(machine), ""))
            wait_for("the others are upgraded", lambda: len(old_pods & set(stack.pods(CLIENTS))) == 1)
            assert old_clients & set(clients(stack, machine))
            provision_and_write(team, "new", machine)
            using.check()
        wait_for("with room, it follows", lambda: old_pods.isdisjoint(stack.pods(CLIENTS)))
        assert old_clients.isdisjoint(clients(stack, machine))
    assert running.writer.errors() == []


def upgrade_with_a_claim(running: Running) -> None:
    with new_team(running.stack) as team:
        provision_and_write(team, "old")
        provision_and_write(team, "deleted")
        team.apply(snapshot("before", "old"))
        team.await_snapshot("before")
        team.kubectl("delete", "pod/deleted", "pvc/deleted")
        upgrade_a_full_machine(running, team)
        assert team.shell("old", "echo again >> /old/file; cat /old/file").split() == ["written", "again"]
        assert team.size("old", "old") == team.size("new", "new") == 64 << 20
        running.stack.command("claims", "restore", f"{team.namespace}/deleted")
        team.apply(snapshot("after", "old"))
        team.apply(*(claim(name, dataSource=from_snapshot(name)) for name in ("before", "after")))
        team.run("reader", "deleted", "before", "after")
        assert team.shell("reader", "cat /deleted/file /before/file /after/file").split() == [
            *["written"] * 3,
            "again",
        ]


def destroy(stack: Stack) -> None:
    stack.kubectl("delete", "pods", "-l", "app", "--grace-period=1")
    stack.destroy()


@pytest.fixture
def run_release(stack: Stack, tmp_path: Path) -> Iterator[Callable[[int, int], Running]]:
    """The shared stack gives up the machines meanwhile."""
    lab, old = stack.lab, Stack(stack.lab, tmp_path)
    writer = App(old, "writer")

    def start(nodes: int, replication: int) -> Running:
        check_out(source(NEWEST), tmp_path)
        image = releases.load_image(lab, NEWEST, partial(print, file=sys.stderr, flush=True))
        stack.destroy()
        (tmp_path / "Pulumi.upgraded.yaml").write_bytes((source(NEWEST) / "Pulumi.dev.yaml").read_bytes())
        old.pulumi("stack", "init", "upgraded")
        old.set(image=image, nodeCount=nodes, replication=replication)
        old.up()
        free = free_machines(old)
        writer.write(machine=free[0]).ready().writes_on()
        # A pod that finds no machine makes the scheduler look for one to preempt.
        lab.kubectl("cordon", *map(node_name, free))
        return Running(old, nodes, replication, writer)

    yield start
    if (tmp_path / "Pulumi.upgraded.yaml").exists():
        lab.kubectl("uncordon", *(node.name for node in lab.nodes()))
        destroy(old)
        old.pulumi("stack", "rm", "--yes")
        lab.kubectl("delete", "namespace", NAMESPACE, "--ignore-not-found")
        for machine in lab.ready():
            on_machine(old, machine, f"rm -rf {driver_folder(NAMESPACE)}")
        remove_empty_folders(old)


@pytest.mark.parametrize(("nodes", "replication"), [(2, 2), pytest.param(3, 3, marks=thorough)])
def test_an_upgrade_is_one_pulumi_up(run_release, nodes, replication):
    running = run_release(nodes, replication)
    stack = running.stack
    running.use(None, PRODUCT)
    assert [step["urn"] for step in stack.preview()["steps"] if step["op"] in ("replace", "delete")] == []
    upgrade_with_a_claim(running)
    assert stack.status()["encryption"] == "on"
    destroy(stack)
    await_clean(stack)


@thorough
def test_an_upgrade_that_cannot_go_on_says_why(run_release):
    running = run_release(2, 2)
    stack, missing = running.stack, "gluster-stack:never-built"
    running.use(None, missing)
    with stack.start("up", "--yes", "--skip-preview") as up:
        try:
            assert up.stdout
            reason = re.compile(f"gluster-[12]: the image {missing} cannot be pulled")
            assert any(map(reason.search, up.stdout))
            assert "the rolling restart is waiting for storage node" in stack.status()["advice"][0]
        finally:
            os.killpg(up.pid, signal.SIGINT)
            up.communicate()
    stack.set(image=PRODUCT)
    stack.up()
    running.writer.writes_on()
    assert running.writer.errors() == []
    wait_for("status is healthy", lambda: stack.status()["exitCode"] == 0)
    stack.pulumi("preview", "--expect-no-changes")


@thorough
def test_going_back_is_one_pulumi_up(run_release):
    running = run_release(3, 3)
    running.stack.set(holdOpVersion=True)  # or the PVCs get homes
    for program, image in ((None, PRODUCT), (NEWEST, releases.image_name(NEWEST))):
        running.use(program, image)
        running.up_harms_nothing(image)
        running.stack.kubectl("rollout", "status", f"daemonset/{CLIENT}", "--timeout=300s")
    running.writer.writes_on()
    assert running.writer.errors() == []


@thorough
def test_a_third_copy_that_a_release_has_added_stays(run_release):
    running = replace(run_release(2, 2), nodes=3, replication=3)
    stack = running.stack
    stack.lab.kubectl("uncordon", node_name(free_machines(stack)[-1]))
    stack.set(nodeCount=3, replication=3)
    stack.up()
    running.use(None, PRODUCT)
    running.up_harms_nothing(PRODUCT)
    assert stack.in_sync() == 3
    stack.set(nodeCount=2, replication=2)
    assert "could remove the only good one" in stack.pulumi("preview", ok=False)
