"""Starts glusterd, and restarts it when it exits."""

from __future__ import annotations

import contextlib
import logging
import os
import select
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.contract import BRICK_PORT_FIRST, DATA_CONTAINER, KNOCK_PORT

from . import liveness, shd_watchdog
from .own_disk import STATE

log = logging.getLogger(__name__)

GLUSTERD_SOCKET: Final = "/run/glusterd.socket"
RESTART_SECONDS: Final = 3
END_SECONDS: Final = 20
"""How long glusterd may take to exit after SIGTERM."""
BRICK_SECONDS: Final = 5
"""How long all bricks together may take to exit after SIGTERM."""
IN_VAIN_SECONDS: Final = 10
"""A glusterd that exits within this time has failed to start: it rejects its disk or its configuration."""
IN_VAIN_STARTS: Final = 3
"""This many failed starts in a row are reported as a problem."""


def configuration() -> str:
    """glusterd.vol: as packaged, with the bricks' ports in our small range."""
    return (
        "volume management\n"
        "    type mgmt/glusterd\n"
        f"    option working-directory {STATE}\n"
        "    option transport-type socket\n"
        "    option transport.socket.keepalive-time 10\n"
        "    option transport.socket.keepalive-interval 2\n"
        # A command sent to a Kubernetes node that lost power holds the volume's lock until the connection
        # times out. Without this option (in seconds), TCP retransmits for up to 15 minutes.
        "    option transport.tcp-user-timeout 10\n"
        "    option transport.socket.read-fail-log off\n"
        "    option ping-timeout 0\n"
        "    option event-threads 1\n"
        f"    option base-port {BRICK_PORT_FIRST}\n"
        f"    option max-port {KNOCK_PORT - 1}\n"
        "end-volume\n"
    )


def note_ended(file: Path) -> None:
    """Acknowledges the sidecar's restart request, if there is one.

    Call it only after the old glusterd has exited, or the sidecar would take its answers for the new one's.
    """
    with contextlib.suppress(FileNotFoundError):
        file.replace(file.with_suffix(".done"))  # keeps the time of the request


@dataclass(slots=True)
class GlusterdHandle:
    """The current glusterd process, shared with the health checks."""

    child: subprocess.Popen[bytes] | None = None

    def parts(self) -> list[liveness.GlusterProcess]:
        """Returns glusterd and the processes that it started."""
        processes, child = liveness.find_processes(), self.child
        if child is not None and child.poll() is None:
            with contextlib.suppress(OSError):
                boot = Path("/proc/sys/kernel/random/boot_id").read_text()[:8]
                process = liveness.process_of(child.pid, boot)
                processes.append(
                    liveness.GlusterProcess(liveness.Kind.GLUSTERD, child.pid, process, GLUSTERD_SOCKET)
                )
        return processes


def end(child: subprocess.Popen[bytes]) -> None:
    """Terminates glusterd, and kills it if it hangs."""
    child.terminate()
    try:
        child.wait(END_SECONDS)
    except subprocess.TimeoutExpired:
        log.error("glusterd did not stop within %d s: killing it", END_SECONDS)
        child.kill()
        child.wait()


def end_bricks(parts: Iterable[liveness.GlusterProcess]) -> bool:
    """Sends SIGTERM to all bricks, after glusterd has exited. Returns whether all exited in time."""
    handles = []
    for part in parts:
        if part.kind is liveness.Kind.BRICK:
            with contextlib.suppress(OSError):
                handles.append(os.pidfd_open(part.pid))
                signal.pidfd_send_signal(handles[-1], signal.SIGTERM)
    deadline = time.monotonic() + BRICK_SECONDS
    try:
        return all(select.select([one], [], [], max(deadline - time.monotonic(), 0))[0] for one in handles)
    finally:
        for handle in handles:
            os.close(handle)


def supervise(
    stop: threading.Event,
    restart_file: Path,
    note: Path,
    mend: Callable[[bool], None],
    running: GlusterdHandle,
    watch: Callable[[], None],
    stuck: Callable[[], Iterable[int]] = tuple,
) -> None:
    """Runs glusterd until `stop`. Restarts it when it exits or when the sidecar asks.

    Bricks are separate processes and keep running; glusterd starts those that are down. If glusterd keeps
    exiting at startup, this reports it in `note` and keeps retrying. Before each start it calls `mend` with
    whether the last start failed, and kills `stuck` heal daemons. It calls `watch` while glusterd runs.
    """
    in_vain = 0
    while not stop.is_set():
        mend(in_vain > 0)
        shd_watchdog.kill_orphaned_and_stuck(stuck())
        note_ended(restart_file)
        child, began = subprocess.Popen(["glusterd", "-N", "--log-level=INFO", "-l", "-"]), time.monotonic()
        running.child = child
        asked = False
        while child.poll() is None and not stop.wait(0.5) and not asked:
            asked = restart_file.exists()
            watch()
            if in_vain and time.monotonic() - began > IN_VAIN_SECONDS:
                in_vain = 0
                note.unlink(missing_ok=True)
        if child.poll() is None:
            end(child)
            log.info("glusterd ended as %s", "the sidecar asked: restarting it" if asked else "asked")
        elif not stop.is_set():
            in_vain = in_vain + 1 if time.monotonic() - began <= IN_VAIN_SECONDS else 0
            log.error("glusterd ended with %s; restarting it", child.returncode)
            if in_vain >= IN_VAIN_STARTS:
                note.write_text(
                    f"glusterd ends as soon as it is started (exit code {child.returncode}): the reason is in"
                    f" the log of this pod's container {DATA_CONTAINER}; if the image's glusterfs is older"
                    " than what the disk has seen, go back to the newer image"
                )
            stop.wait(RESTART_SECONDS)
