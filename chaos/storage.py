"""The storage cluster of a lab as chaos sees it: where its copies are, and whether they are in sync."""

from __future__ import annotations

import json
import os
import subprocess
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from threading import Event, Thread
from typing import Any

from gluster_sidecar.contract.witnesses import is_witness

from chaos.loss_windows import Durability
from chaos.states import Sample
from lab.cluster import Lab
from lab.errors import LabError
from lab.run import run
from lab.shutdown import NOT_ENDED
from lab.stack import SAMPLE_APP
from lab.waiting import looks, pause_after, wait_for

SECONDS = 120.0
"""The timeout of one command. A gluster command waits for machines that are down."""
SCRUB_SECONDS = 900.0
LEAST_REST, MOST_REST = 5.0, 15.0
"""The limits of the seconds between two queries of the status. Each query starts several processes."""
HEALTHY_SECONDS = 600.0
"""The time that the cluster has to become healthy after the last fault."""
SHOWN_LINES = 30


@dataclass(frozen=True)
class Copy:
    node: int
    machine: int
    pod: str
    brick: str
    in_sync: bool
    """As the sidecars last reported it."""


@dataclass(frozen=True)
class Storage:
    lab: Lab

    def status(self) -> dict[str, Any]:
        """What `kubectl gluster status -o json` answers. Raises LabError if there is no answer."""
        try:
            return dict(json.loads(self._command(SECONDS, "status", "-o", "json").stdout))
        except ValueError as error:
            raise LabError(f"kubectl gluster status: {error}") from error

    @contextmanager
    def sampled(self) -> Iterator[list[Sample]]:
        """Yields a list that gets the status every few seconds, until the `with` block ends."""
        samples, over = list[Sample](), Event()

        def sample() -> None:
            pause = 0.0
            while not over.wait(pause):
                asked = time.monotonic()
                try:
                    samples.append((asked, self.status()))
                except LabError:
                    samples.append((asked, {}))
                pause = pause_after(time.monotonic() - asked, LEAST_REST, MOST_REST)

        thread = Thread(target=sample)
        thread.start()
        try:
            yield samples
        finally:
            over.set()
            thread.join()

    def differences(self) -> tuple[str, ...]:
        """Returns the output lines of `kubectl gluster scrub` if the copies differ. Raises LabError."""
        done = self._command(SCRUB_SECONDS, "scrub")
        return tuple(f"{done.stdout}{done.stderr}".splitlines()) if done.returncode else ()

    def sets(self) -> list[list[Copy]]:
        """Returns the copies of each replica set. Waits while Kubernetes does not answer or a copy has no
        machine, and raises LabError after `SECONDS`."""
        for waited in looks():
            try:
                return copies(self.status())
            except LabError:
                if waited > SECONDS:
                    raise
        raise AssertionError("`looks` never ends")

    def in_sync(self, members: Sequence[Copy]) -> bool:
        """Whether these copies are in sync according to the sidecars and to the bricks, which know it first.

        The bricks are queried last, because that takes the pool's lock.
        """
        if not all(copy.in_sync for copy in members):
            return False
        bricks = {copy.brick for copy in members}

        def listed() -> set[str]:
            return unhealed(self.gluster("--xml", "volume", "heal", "data", "info"), bricks)

        # A brick also lists what a client is changing just now, and on a busy machine there is always some.
        first = listed()
        return not (first and first & listed())

    def wait_until_healthy(self) -> None:
        """Raises LabError after `HEALTHY_SECONDS`."""

        def healthy() -> bool:
            status = self.status()
            return status["exitCode"] == 0 and self.in_sync([copy for one in copies(status) for copy in one])

        wait_for("the cluster is healthy", lambda: holds(healthy), HEALTHY_SECONDS, self.why_not, MOST_REST)

    def move_witnesses_off(self, machines: Collection[int]) -> None:
        """The machines must be cordoned. Raises LabError."""

        def there() -> list[str]:
            return [copy.pod for one in self.sets() for copy in one if copy.machine in machines]

        if pods := there():
            self.lab.kubectl("delete", "pod", *pods)
            wait_for("the witnesses have moved", lambda: not there(), HEALTHY_SECONDS)
            self.wait_until_healthy()

    def why_not(self) -> str:
        """Returns the verdict and the advice of the status, and the first lines of `heal info`."""
        said = list[str]()
        try:
            status = self.status()
            said += [f"{status['level']}: {status['summary']}", *status["advice"]]
            said += filter(None, self.gluster("volume", "heal", "data", "info").splitlines()[:SHOWN_LINES])
        except LabError as error:
            said.append(str(error))
        return "\n".join(said)

    def wait_until_files_move(self) -> None:
        """Waits until a rebalance or a removal of bricks has moved a file, or has begun and ended.

        Raises LabError if either takes more than `HEALTHY_SECONDS`.
        """

        def running() -> bool:
            return "in progress" in self.gluster("volume", "status", "data", "tasks")

        def moved() -> bool:
            return "so far" in str(self.status().get("leader")) or not running()

        wait_for("a rebalance or a removal runs", lambda: holds(running), HEALTHY_SECONDS)
        wait_for("it has moved a file", lambda: holds(moved), HEALTHY_SECONDS)

    def durability(self) -> Durability:
        on = "storage.sync-metadata: on" in self.gluster("volume", "info", "data")
        return Durability.ACKNOWLEDGED if on else Durability.SYNCED

    def gluster(self, *words: str) -> str:
        """Runs a gluster command in any Ready pod. Raises LabError."""
        command = [str(self.lab.paths.bin / "gluster"), "--mode=script", *words]
        return run(command, env=self._environment(), timeout=SECONDS)

    def has_client(self, machine: int) -> bool:
        """Whether a pod that uses the volume runs there, besides the writers."""
        places = self.lab.kubectl(
            *("get", "pods", "-l", f"name={SAMPLE_APP}", "-o", "jsonpath={.items[*].spec.nodeName}"),
            NOT_ENDED,
        )
        return f"kn{machine}" in places.split()

    def _command(self, seconds: float, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs `kubectl gluster`. Its exit status reports the cluster's health and is not treated as an
        error. Raises LabError on a timeout."""
        command = [str(self.lab.paths.bin / "kubectl-gluster"), *words]
        try:
            return subprocess.run(
                command, env=self._environment(), capture_output=True, text=True, timeout=seconds
            )
        except subprocess.TimeoutExpired as error:
            raise LabError(f"kubectl gluster {words[0]}: {error}") from error

    def _environment(self) -> dict[str, str]:
        return {**os.environ, **self.lab.environment()}


@dataclass
class WatchedSet:
    """Follows a replica set in the samples of the status, which all sets share."""

    storage: Storage
    samples: Sequence[Sample]
    index: int
    copies: Sequence[Copy]
    """As last seen. They may move to other machines."""
    seen: float = 0.0
    """The time of the last sample that was used."""

    def in_sync_after(self, since: float) -> bool:
        """Whether a new sample, taken after `since`, shows all copies in sync, and the bricks agree."""
        asked, status = self.samples[-1] if self.samples else (0.0, {})
        if asked <= max(since, self.seen):
            return False
        self.seen = asked

        def in_sync() -> bool:
            self.copies = copies(status)[self.index]
            return self.storage.in_sync(self.copies)

        return holds(in_sync)


def copies(status: Mapping[str, Any]) -> list[list[Copy]]:
    """Returns the copies of each set. Raises LabError if a copy has no machine or there is no volume."""
    found = [[_copy(copy) for copy in one["copies"]] for one in status.get("sets", ())]
    if not found:
        raise LabError(f"no replica set is known: {status.get('summary')}")
    return found


def _copy(said: dict[str, Any]) -> Copy:
    machine = str(said["machine"]).removeprefix("kn")
    if not machine.isdecimal() or said["node"] is None:
        raise LabError(f"{said['brick']} has no machine now")
    return Copy(said["node"], int(machine), said["pod"], said["brick"], said["state"] == "in-sync")


def unhealed(heal_info: str, bricks: Collection[str]) -> set[str]:
    """Returns the GFIDs that these bricks list in `volume heal NAME info --xml`, and the names of those
    that did not answer. Raises ET.ParseError."""
    found = set(bricks)
    for brick in ET.fromstring(heal_info).iterfind("healInfo/bricks/brick"):
        if (name := brick.findtext("name")) in bricks and brick.findtext("status") == "Connected":
            found.discard(name)
            found.update(file.get("gfid", "") for file in brick.iterfind("file"))
    return found


def holds(condition: Callable[[], bool]) -> bool:
    """Evaluates the condition. Returns False if that fails: the API server or a machine may be down."""
    try:
        return condition()
    except (LabError, ET.ParseError):
        return False


def free_machines(lab: Lab, sets: Sequence[Sequence[Copy]]) -> list[int]:
    """Returns the ready machines that have no brick, or only a witness, which can move."""
    taken = {copy.machine for one in sets for copy in one if not is_witness(copy.node)}
    return [number for number in lab.ready() if number not in taken]
