"""Measures how long a real pool of four nodes takes to form, and what its sidecars cost when idle and under
writes (`make bench`, `sidecars`)."""

from __future__ import annotations

import re
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from gluster_sidecar.common.gluster import xml
from gluster_sidecar.contract import volume_options

from tests.integration.bare import NodeGluster, bare
from tests.integration.commands import wait_for
from tests.integration.observations import MOUNT, answers, metrics
from tests.integration.pool import Pool, unstarted
from tests.simulation.pool import host

NODES = (1, 2, 3, 4)
REST_SECONDS = 180
"""Two full rounds of a sidecar at rest (`rest.LOOK_SECONDS`)."""
AS_SHIPPED = "GLUSTER_SIDECAR_SLEEP_SECONDS=5 GLUSTER_SIDECAR_UNHEALTHY_SECONDS=15"


@contextmanager
def scratch() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        yield Path(folder)


def by_hand() -> float:
    """Returns the seconds that a script takes to form the volume with the same commands.

    It waits for the peers to connect, as an experienced operator would. Creating the volume earlier may fail
    with "Request timed out" after two minutes.
    """
    with scratch() as folder, bare(folder, *NODES) as made:
        gluster = NodeGluster(made, 1)
        started = time.monotonic()
        for node in NODES[1:]:
            gluster.change("peer", "probe", host(node))
        wait_for("all have met", lambda: met(gluster))
        bricks = (f"{host(node)}:/data/brick" for node in NODES)
        gluster.change("volume", "create", "data", "replica", "2", "transport", "tcp", *bricks)
        for key, value in sorted(volume_options.common(2, arbiter=False).items()):
            gluster.change("volume", "set", "data", key, value)
        gluster.change("volume", "start", "data")
        return time.monotonic() - started


def met(gluster: NodeGluster) -> bool:
    peers = xml.peers(gluster.ask("pool", "list")).values()
    return all(peer.connected and peer.in_cluster for peer in peers)


def by_sidecars(made: Pool) -> float:
    """Returns the seconds that the sidecars take from receiving the plan to reporting it as settled."""
    made.start()
    for node in NODES:
        made.power_on(node)
        made.announce(node)
    wait_for("glusterd everywhere", lambda: all(answers(made, node) for node in NODES), 180)
    made.want(*NODES)
    started = time.monotonic()
    made.settled(*NODES)
    return time.monotonic() - started


def processor_seconds(made: Pool, node: int) -> float:
    """Returns the CPU seconds of the sidecar and of the commands that it ran."""
    stat = made.shell(node, "cat /proc/$(cat /run/sidecar.pid)/stat").rpartition(")")[2].split()
    return sum(map(int, stat[11:15])) / 100


def resident_megabytes(made: Pool, node: int) -> float:
    status = made.shell(node, "cat /proc/$(cat /run/sidecar.pid)/status")
    found = re.search(r"VmRSS:\s+(\d+)", status)
    return int(found[1]) / 1024 if found else 0.0


@contextmanager
def written(made: Pool) -> Iterator[None]:
    """Runs a client on the last node that creates, writes, renames and deletes files as fast as it can."""
    change = "for i in $(seq 50); do echo $i > a$i; mv a$i b$i; done; rm b*"
    script = f"{MOUNT} mkdir -p /run/t/w && cd /run/t/w && while :; do {change}; done"
    with subprocess.Popen(["nsenter", *made.into(NODES[-1]), "sh", "-c", script]) as writer:
        try:
            yield
        finally:
            writer.kill()


def costs(made: Pool, say: Callable[[str], None]) -> None:
    """Prints the resource usage of each sidecar, and marks the leader."""
    time.sleep(30)  # for the last reports and the cycles that they trigger
    before = {node: (processor_seconds(made, node), metrics(made, node)) for node in NODES}
    time.sleep(REST_SECONDS)
    minutes = REST_SECONDS / 60
    for node in NODES:
        (spent, then), now = before[node], metrics(made, node)
        cpu = 100 * (processor_seconds(made, node) - spent) / REST_SECONDS

        def each(prefix: str, now: dict[str, float] = now, then: dict[str, float] = then) -> float:
            return sum(v - then.get(k, 0) for k, v in now.items() if k.startswith(prefix))

        leads = any(value for name, value in now.items() if name.startswith("gluster_sidecar_leader"))

        cycles = each("gluster_sidecar_cycles_total")
        say(
            f"node {node}{' (leads)' if leads else ''}: {resident_megabytes(made, node):.0f} MB,"
            f" {cpu:.2f} % of a core (wanted: 40, 0.5);"
            f" {each('gluster_sidecar_api_requests_total') / minutes:.1f} requests to Kubernetes a minute,"
            f" {each('gluster_sidecar_gluster_commands_total') / minutes:.1f} gluster commands a minute"
            f" in {cycles / minutes:.0f} cycles"
        )


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    hand = by_hand()
    with scratch() as folder, unstarted(folder, environment=AS_SHIPPED) as made:
        took = by_sidecars(made)
        say(
            f"forming a volume of {len(NODES)} nodes: {took:.1f} s, by hand {hand:.1f} s,"
            f" ratio {took / hand:.2f} (wanted: 1.3)"
        )
        wait_for("all rest", lambda: made.data("gluster-status").get("doing") == "steady", 120)
        say("at rest:")
        costs(made, say)
        say("while it is written to:")
        with written(made):
            costs(made, say)
