"""Replays on real glusterd the histories in which disks or pods were wrongly deleted. Every file must
survive. Random histories follow: `LAB_HISTORIES=10` runs ten, and `LAB_SEED` sets the first seed."""

from __future__ import annotations

import os
import random
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from gluster_sidecar.contract import disk_name

from tests.e2e.harness import SAMPLE_APP, Stack, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

HISTORIES = int(os.environ.get("LAB_HISTORIES", "1"))
FIRST = int(os.environ.get("LAB_SEED", "0"))

FILES = "cd /mnt/glusterfs/guard && for i in $(seq 200); do echo $i > $1-$i; done"
SLEEPS = 5
"""The default of `sleepSeconds`."""


@pytest.fixture(scope="module")
def two(stack: Stack) -> Stack:
    stack.set(nodeCount=2, spareCount=0, sleepSeconds=SLEEPS)
    stack.up()
    wait_for("the sample app is ready", lambda: stack.ready(stack.app_pod()))
    stack.app("mkdir -p /mnt/glusterfs/guard && rm -f /mnt/glusterfs/guard/*")
    return stack


@dataclass
class Files:
    """The files that this module's tests write through the sample app."""

    stack: Stack
    names: list[str] = field(default_factory=list)

    def write(self, name: str) -> None:
        self.stack.app(FILES.replace("$1", name))
        self.names.append(name)

    def complete(self) -> None:
        """Every file that was written is there, with its content."""
        for name in self.names:
            show = f"for i in $(seq 200); do echo {name}-$i $(cat {name}-$i 2>&1); done"
            found = self.stack.app(f"cd /mnt/glusterfs/guard && {show}")
            there = {line.strip() for line in found.splitlines()}
            assert not {f"{name}-{i} {i}" for i in range(1, 201)} - there, found


@pytest.fixture(scope="module")
def files(two: Stack) -> Files:
    return Files(two)


@contextmanager
def ended(stack: Stack, number: signal.Signals) -> Iterator[None]:
    """Runs an `up`, and sends the signal `number` to its process group when the block ends."""
    with stack.start("up", "--yes", "--skip-preview") as process:
        try:
            yield
            assert process.poll() is None, process.communicate()[0]
        finally:
            os.killpg(process.pid, number)
            output, _ = process.communicate(timeout=120)
    assert "Traceback" not in output
    if number is signal.SIGKILL:
        stack.cancel()


def waits(stack: Stack, words: str = "") -> bool:
    """Returns whether `up` is in its final wait, for a reason that contains `words`."""
    said = stack.data("gluster-settled", "settled")
    return bool(said) and "@" not in said and words in said


def deletions(stack: Stack) -> int:
    """Counts the pods that the running sidecars have deleted since they started."""
    logs = [stack.kubectl("logs", pod, "-c", "sidecar") for pod in stack.pods()]
    return sum(log.count("does DeletePod") for log in logs)


def test_a_killed_growth_with_an_invalid_option_can_be_reverted(two: Stack, files: Files) -> None:
    """The next plain `up` must delete no disk that has files."""
    two.set(nodeCount=4)
    two.pulumi("config", "set", "--path", 'volumeOptions["performance.cache-size"]', "banana")
    with ended(two, signal.SIGKILL):
        wait_for(
            "the volume has two sets", lambda: "2 x (2 + 1) = 6" in two.gluster("volume", "info", "data")
        )
        wait_for("up says what is refused", lambda: waits(two, "glusterd refuses performance.cache-size"))
        files.write("first")
    two.set(nodeCount=2)
    two.pulumi("config", "rm", "--path", "volumeOptions")
    two.up()
    assert "1 x (2 + 1) = 3" in two.gluster("volume", "info", "data")
    assert two.settled() == "1,2"
    files.complete()
    two.pulumi("preview", "--expect-no-changes")


def test_reverting_a_template_midway_causes_no_deletion_loop(two: Stack, files: Files) -> None:
    """When one pod dies, its successors must not be deleted again and again."""
    two.set(sleepSeconds=SLEEPS + 1)
    with ended(two, signal.SIGINT):
        wait_for("the roll has begun", lambda: waits(two, "waiting for the rolling restart"))
        files.write("second")
    two.set(sleepSeconds=SLEEPS)
    two.up()
    before = deletions(two)
    two.kubectl("delete", "pod", two.pod(1))
    wait_for("all is settled again", lambda: two.settled() == "1,2" and two.in_sync() == 2)
    assert deletions(two) <= before
    files.complete()


def test_growth_together_with_a_template_ends(two: Stack, files: Files) -> None:
    """Pods must not be deleted without end."""
    old = two.pods()
    two.set(nodeCount=4, sleepSeconds=SLEEPS + 2)
    two.up()
    assert two.settled() == "1,2,3,4"
    assert not old.keys() & two.pods().keys()
    assert deletions(two) <= 2
    files.write("third")
    files.complete()


def test_a_wrong_image_can_be_reverted(two: Stack, files: Files) -> None:
    """`up` must not wait for a pod that nobody replaces."""
    nodes = two.settled()
    two.set(image="gluster-stack:nope")
    with ended(two, signal.SIGINT):
        wait_for(
            "one pod has the wrong image", lambda: waits(two, "not ready") or waits(two, "not serving yet")
        )
        files.write("fourth")
    two.pulumi("config", "rm", "image")
    two.up()
    assert two.settled() == nodes
    files.complete()


def test_the_shrink_after_all_of_it_loses_nothing(two: Stack, files: Files) -> None:
    two.set(nodeCount=2, sleepSeconds=SLEEPS)
    output = two.up()
    assert "being removed: storage node 3 holds a brick of the volume" in output, (
        "`up` says what it waits for"
    )
    assert "1 x (2 + 1) = 3" in two.gluster("volume", "info", "data")
    files.complete()


# -- random histories while a client writes

FOLDER = "/mnt/glusterfs/guard"
WRITER = f"""
rm -f /tmp/stop /tmp/written {FOLDER}/w-*; n=0
while [ ! -e /tmp/stop ]; do
  n=$((n + 1)); echo $n > {FOLDER}/w-$n && echo $n >> /tmp/written; sleep 0.3
done
"""
MISSED = f"""
while read n; do
  found=$(cat {FOLDER}/w-$n 2>&1); [ "$found" = $n ] || echo "w-$n: $found"
done < /tmp/written
"""
CHOICES: dict[str, tuple[object, ...]] = {
    "nodeCount": (2, 4),
    "spareCount": (0, 1),
    "sleepSeconds": (5, 6, 7),
    "profile": ("general", "small-files"),
}
EVENTS = 40
"""The approximate number of lines that `up` prints when it adds two nodes."""


@contextmanager
def writer(stack: Stack) -> Iterator[None]:
    """Writes files in the sample app during the block, then checks that every acknowledged one exists."""
    command = [str(stack.lab.paths.bin / "kubectl"), "exec", SAMPLE_APP, "--", "sh", "-c", WRITER]
    with subprocess.Popen(command, env={**os.environ, **stack.lab.environment()}) as process:
        try:
            wait_for("the writer writes", lambda: bool(stack.app("cat /tmp/written 2> /dev/null || true")))
            yield
        finally:
            stack.app("touch /tmp/stop")
            process.wait(60)
    written = int(stack.app("wc -l < /tmp/written"))
    assert stack.app(MISSED) == "", f"of {written} files"


def go_on(stack: Stack, monkeypatch: pytest.MonkeyPatch) -> None:
    """Runs the next `up`. Follows docs/how-to/pulumi-killed.md if Pulumi was killed during a create."""
    text = stack.pulumi("up", "--yes", "--skip-preview", ok=False)
    if "disks/" in text and "already exists" in text:
        holders = stack.gluster("volume", "info", "data")
        folder = Path(stack.lab.environment()["GLUSTER_LAB_DISKS"])
        for node in range(1, 7):
            if f"gluster-{node}." not in holders:
                for file in folder.rglob(f"{disk_name(node)}.*"):
                    file.unlink()
        text = stack.pulumi("up", "--yes", "--skip-preview", ok=False)
    if "already exists" in text:
        monkeypatch.setenv("PULUMI_K8S_UPSERT_EXISTING_OBJECTS", "true")
    stack.up()


@pytest.mark.parametrize("seed", range(FIRST, FIRST + HISTORIES))
def test_an_up_interrupted_at_random_under_load_loses_no_file(
    two: Stack, seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    chance = random.Random(seed)
    before, after = ({key: chance.choice(values) for key, values in CHOICES.items()} for _ in range(2))
    number, events = chance.choice((signal.SIGINT, signal.SIGKILL)), chance.randrange(EVENTS)
    final = chance.choice((before, after))
    print(f"from {before} to {after}, {number.name} after {events} events, then {final}")
    two.set(**before)
    two.up()
    two.set(**after)
    with writer(two):
        with two.start("up", "--yes", "--skip-preview") as process:
            assert process.stdout
            told = (line for line in process.stdout if line.lstrip()[:2] in ("+ ", "- ", "~ "))
            for _ in zip(range(events), told, strict=False):
                pass
            os.killpg(process.pid, number)
            text, _ = process.communicate(timeout=120)
        assert "Traceback" not in text
        two.cancel()
        two.set(**final)
        go_on(two, monkeypatch)
    assert two.settled() == ("1,2" if final["nodeCount"] == 2 else "1,2,3,4")
    two.pulumi("preview", "--expect-no-changes")


def test_all_settings_can_be_reverted(two: Stack, files: Files) -> None:
    """Resets options and spares too. The following tests start from this state."""
    for key in CHOICES:
        two.pulumi("config", "rm", key)
    two.set(nodeCount=2)
    two.up()
    assert two.settled() == "1,2"
    assert "features.cache-invalidation" not in two.gluster("volume", "info", "data")
    files.complete()
    two.pulumi("preview", "--expect-no-changes", "--refresh")
