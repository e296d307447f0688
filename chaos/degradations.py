"""Faults that degrade a part: a hung or full disk, a slow, lossy or one-way network.

`faults` has the outages.
"""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

from chaos.storage import Copy, Storage
from lab.cluster import Lab
from lab.errors import LabError
from lab.faults import disk_roots
from lab.run import run

FILL: Final = "chaos-fill"
"""The file that fills a disk. It is in the disk's root, next to the bricks."""
TABLE: Final = ("iptables", "-w", "-t", "raw")
ONE_IN_TEN: Final = ("-m", "statistic", "--mode", "random", "--probability", "0.1")
SLOW_LINK: Final = ("tbf", "rate", "256kbit", "burst", "2kb", "latency", "1s")
"""A queue that holds packets for up to a second. netem would delay them evenly, but some kernels lack it."""


@contextmanager
def hung_disk(storage: Storage, copies: Sequence[Copy], hit: int) -> Iterator[None]:
    """Freezes the file system, so that writes block."""
    root = storage.lab.disk_root(copies[hit].node)
    run(["fsfreeze", "--freeze", root])
    try:
        yield
    finally:
        run(["fsfreeze", "--unfreeze", root])


@contextmanager
def full_disk(storage: Storage, copies: Sequence[Copy], hit: int) -> Iterator[None]:
    """Fills the disk completely, leaving no room even for glusterd's own files."""
    root = Path(storage.lab.disk_root(copies[hit].node))
    try:
        _fill(root)
        yield
    finally:
        (root / FILL).unlink(missing_ok=True)


def _fill(root: Path) -> None:
    """Allocates ever smaller parts, because a request for all free blocks can fail without taking any.

    Raises LabError for every error other than a full disk.
    """
    try:
        room = os.statvfs(root)
        blocks = room.f_bfree
        while blocks:
            if not _extend(root / FILL, blocks * room.f_frsize):
                blocks //= 2
    except OSError as error:
        raise LabError(f"the disk at {root} cannot be filled: {error}") from error


def _extend(path: Path, length: int) -> bool:
    """Returns False if the disk has no room for that many bytes."""
    try:
        with path.open("ab") as file:
            os.posix_fallocate(file.fileno(), file.tell(), length)
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        return False
    return True


@contextmanager
def dropping(lab: Lab, machine: int, *which: str) -> Iterator[None]:
    """Drops the machine's incoming packets that match `which`. Outgoing packets pass."""
    rule = ("PREROUTING", "-i", "eth0", *which, "-j", "DROP")
    lab.node_exec(machine, [*TABLE, "-I", *rule])
    try:
        yield
    finally:
        with suppress(LabError):  # its power was cut meanwhile, and the rule is gone
            lab.node_exec(machine, [*TABLE, "-D", *rule])


@contextmanager
def delaying(lab: Lab, machine: int) -> Iterator[None]:
    """Delays the machine's outgoing packets: the more it sends, the longer each waits."""
    lab.node_exec(machine, ["tc", "qdisc", "replace", "dev", "eth0", "root", *SLOW_LINK])
    try:
        yield
    finally:
        _end_delay(lab, machine)


def _end_delay(lab: Lab, machine: int) -> None:
    with suppress(LabError):  # it has no such queue
        lab.node_exec(machine, ["tc", "qdisc", "del", "dev", "eth0", "root"])


def end_all(lab: Lab) -> None:
    """Ends the faults whose cleanup failed."""
    for node in lab.nodes():
        for root in disk_roots(node):
            with suppress(LabError):  # it was not frozen
                run(["fsfreeze", "--unfreeze", root])
            (Path(root) / FILL).unlink(missing_ok=True)
        with suppress(LabError):
            lab.node_exec(node.number, [*TABLE, "-F", "PREROUTING"])
        _end_delay(lab, node.number)
