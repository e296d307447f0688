"""A shrink that hangs, is interrupted or killed deletes nothing; the next `up` resumes or undoes it."""

from __future__ import annotations

import itertools
import re
import signal
from collections.abc import Callable
from subprocess import Popen

import pytest
from gluster_sidecar.contract.witnesses import witness_of

from tests.engine.agent import WAITS
from tests.engine.project import Project
from tests.engine.stack_state import disks_of, draining, field, members, take_over
from tests.standins.control_plane import output_of
from tests.standins.workbench import Done
from tests.waiting import wait_for

pytestmark = pytest.mark.lab

FLAGS = ("--continue-on-error",)
Interrupt = Callable[[Project, "Popen[str]"], None]


def press_ctrl_c(project: Project, process: Popen[str]) -> None:
    process.send_signal(signal.SIGINT)


def kill(project: Project, process: Popen[str]) -> None:
    process.kill()
    process.wait(30)
    project.cancel()


@pytest.fixture
def four(project: Project) -> Project:
    project.configure(nodeCount=4, sampleApp=False)
    project.go().ok()
    return project


def deleting(project: Project) -> bool:
    """The plan is settled, and `up` waits for the deletion of the first member, which is the witness's."""
    return bool(field(project, f"gluster-member-{witness_of(3)}", ".metadata.deletionTimestamp"))


def nothing_lost(project: Project) -> None:
    assert set(project.disks()) == disks_of(4)
    kinds = {name for name in project.everything() if name.startswith("ReplicationController/")}
    assert kinds == {f"ReplicationController/gluster-{n}" for n in members(4)}


def interrupted(
    project: Project, interrupt: Interrupt, *argv: str, where: Callable[[Project], bool] = draining
) -> None:
    """Starts a command that drains nodes 3 and 4, and interrupts it once `where` is true."""
    with project.start(*argv, "--skip-preview") as process:
        wait_for(where.__name__, lambda: where(project))
        assert process.stdout
        assert any("Waiting for" in line or "scheduled for deletion" in line for line in process.stdout)
        interrupt(project, process)
        text = output_of(process)
    assert Done(process.returncode, text).status != 0, text


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("interrupt", "next_up"),
    [(kill, ("--refresh=false",)), (press_ctrl_c, FLAGS)],
)
def test_an_interrupted_shrink_deletes_nothing_and_resumes(
    four: Project, interrupt: Interrupt, next_up: tuple[str, ...]
) -> None:
    four.configure(nodeCount=2)
    with four.refused("no-drain"):
        interrupted(four, interrupt, "up")
        nothing_lost(four)
        # The next `up` also waits for the drain, whatever its flags.
        interrupted(four, interrupt, "up", *next_up)
        nothing_lost(four)
    with four.refused("no-release"):
        interrupted(four, interrupt, "up", *next_up, where=deleting)
        nothing_lost(four)
        interrupted(four, interrupt, "up", where=deleting)
        nothing_lost(four)
    four.go(*next_up).ok()
    four.unchanged()
    assert set(four.disks()) == disks_of(2)
    four.run("destroy", "--skip-preview").ok()
    four.has_gone()


@pytest.mark.thorough
def test_reverting_a_shrink_midway_keeps_the_nodes(four: Project) -> None:
    before = four.everything()
    four.configure(nodeCount=2)
    with four.refused("no-drain"):
        interrupted(four, press_ctrl_c, "up")
        four.configure(nodeCount=4)
        four.go().ok()
        nothing_lost(four)
        four.unchanged()
        assert four.everything() == before
    four.configure(nodeCount=2)
    with four.refused("no-release"):
        interrupted(four, press_ctrl_c, "up", where=deleting)
        four.configure(nodeCount=4)
        four.go().ok()
    nothing_lost(four)
    four.unchanged()
    # The member object is still terminating, and still protects its node.
    assert deleting(four)
    four.configure(nodeCount=2)
    with four.refused("no-drain"):
        interrupted(four, press_ctrl_c, "up")
        nothing_lost(four)
    four.go().ok()
    assert set(four.disks()) == disks_of(2)


@pytest.mark.thorough
@pytest.mark.parametrize("interrupt", [press_ctrl_c, kill])
def test_an_interrupted_first_up_resumes(project: Project, interrupt: Interrupt) -> None:
    project.configure(nodeCount=2, sampleApp=False)
    # `up` quotes the sidecar's reason for the wait.
    waits = f'(found "{WAITS}")'
    with project.refused("no-join"), project.start("up", "--skip-preview") as process:
        assert process.stdout
        assert any(waits in line for line in process.stdout)
        interrupt(project, process)
        output_of(process)
    before = project.disks()
    if interrupt is kill:
        project.go().failed("already exists")
        take_over(project)
    project.go().ok()
    project.unchanged("--refresh")
    assert project.disks() == before


@pytest.mark.thorough
def test_objects_missing_from_the_state_are_adopted_unchanged(project: Project) -> None:
    """A killed Pulumi may have created any of them without recording it."""
    project.configure(nodeCount=2)
    project.go().ok()
    before = project.everything()
    assert project.forget("kubernetes:") > 30
    project.go().failed("already exists")
    take_over(project)
    project.go().ok()
    project.unchanged("--refresh")
    assert project.everything() == before


DELETING = re.compile(r"^ - .* (gluster-\S+) deleting")


def interrupted_once(project: Project, interrupt: Interrupt, known: set[str], *flags: str) -> Done:
    """Runs an `up` and interrupts it as soon as it deletes a resource that is not in `known`.

    It runs one step at a time. Otherwise other resources would be deleted in parallel, uninterrupted.
    """
    with project.start("up", "--skip-preview", "--parallel", "1", *flags) as process:
        assert process.stdout
        text = ""
        for line in process.stdout:
            text += line
            found = DELETING.match(line)
            name = line.split()[1] + found[1] if found else ""
            if name and name not in known:
                known.add(name)
                interrupt(project, process)
                break
        text += output_of(process)
    return Done(process.returncode, text)


def in_order(project: Project) -> None:
    """Asserts that each node's resources are deleted in order: member, controller, claim, disk."""
    there = project.everything()
    for n in members(4):
        chain = (
            f"ConfigMap/gluster-member-{n}",
            f"ReplicationController/gluster-{n}",
            f"PersistentVolumeClaim/gluster-{n}",
            f"gluster-persistent-storage-node-{n}-disk",
        )
        held = [name in there for name in chain]
        assert held == sorted(held), dict(zip(chain, held, strict=True))
        assert n not in members(2) or all(held)


@pytest.mark.thorough
def test_a_shrink_resumes_after_an_interruption_at_any_resource(four: Project) -> None:
    """Alternates between Ctrl-C and `kill -9`, with the flags that users add to the next `up`."""
    four.configure(nodeCount=2)
    known: set[str] = set()
    turns = itertools.cycle([(press_ctrl_c, ()), (kill, ("--refresh",)), (kill, ()), (press_ctrl_c, FLAGS)])
    for interrupt, flags in turns:
        before = set(known)
        done = interrupted_once(four, interrupt, known, *flags)
        in_order(four)
        if known == before:
            done.ok()
            break
    assert len(known) >= 2 * 6, known
    four.unchanged("--refresh")
    assert set(four.disks()) == disks_of(2)
