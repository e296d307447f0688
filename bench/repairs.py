"""Measures the time from a fault to full redundancy, by the sidecars and by hand (`make bench`, `repairs`).

"By hand" means no sidecars, default options, and an operator who notices the fault at once and types
the right commands without a pause. Without that operator the volume is not repaired.
"""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Final

from gluster_sidecar.errors import ActionError

from bench.sidecars import AS_SHIPPED, scratch
from tests.integration.bare import NodeGluster, bare, become_peers, start_volume
from tests.integration.commands import wait_for
from tests.integration.observations import MOUNT, all_well, answers
from tests.integration.pool import Pool, unstarted

NODES: Final = (1, 2)
VICTIM: Final = 2
HEALER: Final = "$(cat /var/run/gluster/shd/data/data-shd.pid)"
START: Final = "gluster --mode=script volume start data force"
HEAL: Final = "until gluster --mode=script volume heal data; do sleep 1; done"
DISK_HANGS_SECONDS: Final = 90
WRITE: Final = f"{MOUNT} for i in $(seq 20); do echo $(date +%N) > /run/t/f$i; done"
"""Writes through a client on node 1 while the other copy is down."""


@dataclass(frozen=True)
class Fault:
    """A fault and its repair, as commands that run on the affected node."""

    name: str
    begins: str
    by_hand: tuple[str, ...]
    ends: str = ""
    """Runs after `DISK_HANGS_SECONDS`. No repair is possible earlier, so timing starts here."""


FAULTS: Final = (
    Fault("a brick is killed", "kill -9 $(pidof glusterfsd)", (START, HEAL)),
    Fault("a brick hangs", "kill -STOP $(pidof glusterfsd)", ("kill -9 $(pidof glusterfsd)", START, HEAL)),
    Fault("glusterd hangs", "kill -STOP $(pidof glusterd)", ("kill -9 $(pidof glusterd)",)),
    Fault("the heal daemon is killed", f"kill -9 {HEALER}", (START, HEAL)),
    Fault("a disk hung", "fsfreeze -f /data", (START, HEAL), ends="fsfreeze -u /data"),
)


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    with scratch() as folder, unstarted(folder, environment=AS_SHIPPED) as made:
        made.start()
        for node in NODES:
            made.power_on(node)
            made.announce(node)
        made.want(*NODES)
        made.settled(*NODES)
        all_well(made)
        _measure(made, say, by_hand=False)
    with scratch() as folder, bare(folder, *NODES) as made:
        become_peers(made, *NODES)
        start_volume(made, *NODES, options={})
        _measure(made, say, by_hand=True)


def _measure(made: Pool, say: Callable[[str], None], *, by_hand: bool) -> None:
    who = "by hand" if by_hand else "by the sidecars"
    for fault in FAULTS:
        say(f"{fault.name}: full redundancy after {_seconds(made, fault, by_hand=by_hand):.0f} s {who}")


def _seconds(made: Pool, fault: Fault, *, by_hand: bool) -> float:
    made.shell(1, WRITE)
    wait_for("all is well", partial(_redundant, made))
    made.shell(VICTIM, fault.begins)
    began = time.monotonic()
    writer = subprocess.Popen(["nsenter", *made.into(1), "sh", "-c", WRITE], stdin=subprocess.DEVNULL)
    if fault.ends:
        time.sleep(DISK_HANGS_SECONDS)
        made.shell(VICTIM, fault.ends)
        began = time.monotonic()
    for command in fault.by_hand if by_hand else ():
        made.shell(VICTIM, command)
    wait_for("the writer has ended", lambda: writer.poll() is not None)
    wait_for("all is well again", partial(_redundant, made))
    return time.monotonic() - began


def _redundant(made: Pool) -> bool:
    """Both glusterd answer, all bricks and heal daemons run, and nothing waits to be healed."""
    gluster = NodeGluster(made, 1)
    try:
        ran = gluster.ask("volume", "status", "data")
        left = gluster.ask("volume", "heal", "data", "info", "summary")
    except (ActionError, subprocess.CalledProcessError):
        return False
    states = [node.findtext("status") for node in ran.iter("node") if node.findtext("hostname")]
    counts = [entry.text for entry in left.iter("totalNumberOfEntries")]
    parts = len(NODES) * 2
    return answers(made, VICTIM) and states == ["1"] * parts and counts == ["0"] * len(NODES)
