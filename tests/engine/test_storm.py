"""Stops `up` with Ctrl-C and with `kill -9` after each of its events, then keeps or reverts the settings.

Each case continues with the stack of the previous case, so accumulated state is tested too.
`STORM_ROUNDS=all` runs every scenario with every event and both signals; a number runs that many cases,
evenly spaced. `make real` runs one: `kill -9` early in a shrink. `STORM_ONLY=12,40` selects cases by number,
and `STORM_SHARE=2/20` every twentieth of them, from the second on.
`STORM_LANES` stacks share the cases (pass the same number to `-n`). The flags of the next `up` are random.
"""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
from collections.abc import Callable, Iterable
from typing import Any, Final

import pytest
from gluster_sidecar import contract

from tests.engine.project import Project
from tests.engine.stack_state import holds, take_over, volume
from tests.standins.control_plane import output_of
from tests.standins.workbench import Done

pytestmark = pytest.mark.lab

START: Final = {"nodeCount": 2, "sleepSeconds": 5, "profile": "general"}
FLIPPED: Final[dict[str, dict[Any, Any]]] = {
    "nodeCount": {2: 4, 4: 2},
    "sleepSeconds": {5: 7, 7: 5},
    "profile": {"general": "small-files", "small-files": "general"},
}
SCENARIOS: Final = {
    "growth": (2, ("nodeCount",)),
    "shrink": (4, ("nodeCount",)),
    "roll": (2, ("sleepSeconds",)),
    "growth and roll": (2, ("nodeCount", "sleepSeconds")),
    "shrink and option": (4, ("nodeCount", "profile")),
}
"""How many nodes there are before, and which settings change together."""
EVENTS = {"growth": 56, "shrink": 86, "roll": 8, "growth and roll": 66, "shrink and option": 86}
"""How many lines an `up` prints, one for each step of the engine that begins or ends."""
CASES = [
    (name, number, after)
    for name, count in EVENTS.items()
    for after in range(count)
    for number in (signal.SIGINT, signal.SIGKILL)
]
LANES: Final = int(os.environ.get("STORM_LANES", "1"))


def chosen() -> list[int]:
    """Returns the numbers of the cases to run."""
    if only := os.environ.get("STORM_ONLY"):
        return [int(word) for word in only.split(",")]
    if share := os.environ.get("STORM_SHARE"):
        number, shares = map(int, share.split("/"))
        # With all scenarios in each share, a case can mostly start where the last one ended.
        return list(range(number - 1, len(CASES), shares))
    rounds = os.environ.get("STORM_ROUNDS", "1")
    count = len(CASES) if rounds == "all" else int(rounds)
    return sorted({int((k + 0.25) * len(CASES) / count) for k in range(count)})


def free_volumes(project: Project) -> bool:
    """Deletes the claims that Pulumi did not record and that block the deletion of a volume.

    Follows docs/how-to/pulumi-killed.md. Returns whether there was such a claim.
    """
    assert project.plane
    listed = json.loads(project.plane.kubectl("get", "persistentvolumes", "-o", "json"))["items"]
    claims = [volume["spec"]["claimRef"] for volume in listed if "deletionTimestamp" in volume["metadata"]]
    names = [claim["name"] for claim in claims if claim["namespace"] == project.namespace]
    resources = project.saved()["checkpoint"]["latest"]["resources"]
    known = {r["id"] for r in resources if r["type"].endswith(":PersistentVolumeClaim")}
    assert not {f"{project.namespace}/{name}" for name in names} & known, "Pulumi deletes claims first"
    if names:
        project.plane.kubectl("delete", "pvc", *names, "-n", project.namespace, "--wait=false")
    return bool(names)


def patient(project: Project, *flags: str) -> Done:
    """Runs an `up`. Without a refresh it may wait forever, and then gets a Ctrl-C."""
    with project.start("up", "--skip-preview", *flags) as process:
        try:
            text, _ = process.communicate(timeout=60)
        except subprocess.TimeoutExpired:
            freed = free_volumes(project)
            try:
                text, _ = process.communicate(timeout=1 if flags and not freed else 600)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGINT)
                text = output_of(process)
                assert flags, f"a plain `up` must come to its end: {text}"
    return Done(process.returncode, text)


def ended_after(project: Project, events: int, number: signal.Signals) -> str:
    """Signals an `up` after `events` events, and returns its remaining output."""
    with project.start("up", "--skip-preview") as process:
        assert process.stdout
        told = (
            line for line in process.stdout if line[:3].strip() in ("+", "-", "~") and "refresh" not in line
        )
        for count, _ in enumerate(told):
            if count == events:
                os.killpg(process.pid, number)
                break
        text = output_of(process)
    project.cancel()  # also after Ctrl-C: one in the very last moment of `up` leaves the lock
    return text


def delete_disks(project: Project, names: Iterable[str]) -> None:
    """Deletes disks by hand, as docs/how-to/pulumi-killed.md describes."""
    for name in names:
        for file in (project.folder / "disks").rglob(f"{name}.*"):
            file.unlink()


def unknown_disks(project: Project) -> set[str]:
    """Returns the disks that a killed Pulumi did not record. Raises AssertionError if one holds data."""
    resources = project.saved()["checkpoint"]["latest"]["resources"]
    known = {r["outputs"]["name"] for r in resources if r["type"] == "gcp:compute/disk:Disk"}
    unknown = set(project.disks()) - known
    assert not unknown & {contract.disk_name(node) for node in volume(project)}, "it holds data"
    return unknown


def settle(project: Project, flags: tuple[str, ...], blank: set[str]) -> None:
    """Recovers as docs/how-to/pulumi-killed.md describes. `blank` is the result of `unknown_disks`."""
    done = patient(project, *flags)
    if flags:  # it relied on stale state, and its Ctrl-C may have left an unrecorded object too
        done = project.go()
        assert not done.status or "already exists" in done.text, done.text
    if done.status and "disks/" in done.text and "already exists" in done.text:
        delete_disks(project, blank)
        done = project.go()
    if done.status and "already exists" in done.text:
        take_over(project, may_differ=True)
    if done.status:
        project.go().ok()


def run(project: Project, case: int, at: dict[str, Any]) -> dict[str, Any]:
    """Runs one case on a stack that is settled with the settings `at`. Returns the final settings."""
    name, number, events = CASES[case]
    before = at | {"nodeCount": SCENARIOS[name][0]}
    if before != at:
        project.configure(**before)
        settle(project, (), set())  # a growth that was killed and taken back may have left objects
    after = before | {key: FLIPPED[key][before[key]] for key in SCENARIOS[name][1]}
    chance = random.Random(case)
    flags, back = chance.choice(((), ("--refresh=false",))), chance.random() < 0.5
    print(
        f"case {case}: {name}, {number.name} after {events} events,",
        f"{'taken back' if back else 'kept'}, {flags}",
        flush=True,
    )
    project.configure(**after)
    text = ended_after(project, events, number)
    print(text)
    assert "Traceback" not in text
    blank = unknown_disks(project)
    final = before if back else after
    project.configure(**final)
    settle(project, flags, blank)
    delete_disks(project, blank & unknown_disks(project))  # after a revert, no `up` mentions them
    assert not unknown_disks(project)
    holds(project, final["nodeCount"])
    return final


@pytest.mark.parametrize("lane", range(LANES))
def test_an_up_interrupted_after_any_event_is_completed_by_the_next(
    new_project: Callable[[], Project], lane: int
) -> None:
    project, at, failed = None, START, list[str]()
    left = chosen()[lane::LANES]
    while left:
        if project is None:
            project, at = new_project(), START | {"nodeCount": SCENARIOS[CASES[left[0]][0]][0]}
            project.configure(sampleApp=False, **at)
            project.go().ok()
        # Prefer a case that starts where the last one ended.
        case = next((c for c in left if SCENARIOS[CASES[c][0]][0] == at["nodeCount"]), left[0])
        left.remove(case)
        try:
            at = run(project, case, at)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            print(f"case {case} failed: {error}", flush=True)
            failed.append(str(case))
            project = None
    assert not failed, f"STORM_ONLY={','.join(failed)}"
