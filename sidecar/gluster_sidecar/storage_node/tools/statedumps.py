"""Takes statedumps of the GlusterFS servers in this container and prints them. `bundle` runs this module.

It sends SIGUSR1 itself, because `gluster volume statedump` locks the pool and leaves files on every node.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import signal
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.process_stat import ProcessStat

FOLDER: Final = Path("/var/run/gluster")
"""GlusterFS looks for the options of a dump here."""
SECTIONS: Final = {
    "glusterd": ("mem", "callpool"),
    "glusterfsd": ("mem", "callpool", "iobuf", "priv"),
    "glustershd": ("mem", "callpool", "priv"),
}
"""Inodes are left out: a brick locks its inode table while it dumps it, and that stops all I/O."""
MOST_BYTES: Final = 1 << 20
MOST_PROCESSES: Final = 4
WAIT_SECONDS: Final = 5.0
START_SECONDS: Final = 10
"""SIGUSR1 can end a process that is still starting."""


def servers(proc: Path) -> Iterator[tuple[str, int]]:
    """Finds the kind and the id of each process to dump."""
    for folder in proc.glob("[0-9]*"):
        with contextlib.suppress(OSError):  # the process has ended
            kind = (folder / "comm").read_text().strip()
            if kind == "glusterfs" and b"glustershd" in (folder / "cmdline").read_bytes().split(b"\0"):
                kind = "glustershd"
            if kind in SECTIONS:
                yield kind, int(folder.name)


def why_not(proc: Path, pid: int) -> str:
    """Says why the process must not get the signal; empty if it may. Raises OSError."""
    stat = ProcessStat(pid, proc)
    if stat.state in "TtZ":
        return "the process is stopped"
    age = float((proc / "uptime").read_text().split()[0]) - stat.start_ticks / os.sysconf("SC_CLK_TCK")
    # GlusterFS blocks the signal once it has a thread that waits for it.
    handled = stat.blocks(signal.SIGUSR1)
    return "" if handled and age >= START_SECONDS else "the process is starting"


def dump(kind: str, pid: int, folder: Path, seconds: float = WAIT_SECONDS) -> str:
    """Returns the dump of one process, and removes its file. Raises OSError."""
    if (folder / "glusterdump.options").exists():
        raise FileExistsError(f"{folder}/glusterdump.options would override which sections are dumped")
    options = folder / f"glusterdump.{pid}.options"
    with tempfile.TemporaryDirectory(prefix="statedump-", dir=folder) as target:
        # `path` must be first: GlusterFS 11.1 loops forever on any other key before it.
        options.write_text(f"path={target}\n" + "".join(f"{name}=yes\n" for name in SECTIONS[kind]))
        os.kill(pid, signal.SIGUSR1)
        until = time.monotonic() + seconds
        while not (done := next(Path(target).glob("*.dump.*"), None)):
            if time.monotonic() >= until:
                # The options stay and name a deleted folder, so a process that wakes later writes nothing.
                raise TimeoutError(f"the process did not answer in {seconds:.0f} s")
            time.sleep(0.05)
        options.unlink()
        with done.open("rb") as file:
            text = file.read(MOST_BYTES).decode(errors="replace")
            return text + (f"\ncut after {MOST_BYTES} bytes" if file.read(1) else "")


def main() -> None:
    proc = Path("/proc")
    fcntl.flock(os.open(FOLDER, os.O_RDONLY), fcntl.LOCK_EX)  # two bundles would share the options files
    for kind, pid in sorted(servers(proc))[:MOST_PROCESSES]:
        try:
            text = f"no dump: {why}" if (why := why_not(proc, pid)) else dump(kind, pid, FOLDER)
        except OSError as error:
            text = f"no dump: {error}"
        print(f"=== {kind} {pid}\n{text}")
