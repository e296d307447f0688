"""Decides which of a node's client pods holds the mounts, and passes them from one to the next.

The holder is the process that listens at the socket. A successor locks the driver's folder, pauses the
holder, starts its clients on the same sessions, and puts its own socket in place. When the lock is free
again, the old holder looks whose socket that is: it retires, or takes its clients back.
"""

from __future__ import annotations

import contextlib
import fcntl
import logging
import os
import threading
import time
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.contract import CLIENT_READY
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.csi import rpc, session
from gluster_sidecar.csi.leftovers import KEEPER_SOCKET
from gluster_sidecar.csi.session import Offer

from . import mount_users
from .service import Holder
from .upgrade_order import Surroundings

log = logging.getLogger(__name__)

PAUSE: Final = "pause"
LOOK_SECONDS: Final = 0.5
TEND_SECONDS: Final = 60
LEAVE_SECONDS: Final = 10
"""How long a holder that is told to stop waits for its targets to be unpublished, or for a successor."""
SUCCESSOR_SECONDS: Final = 100
"""The same while containers have its mounts, or another pod is about to take over. At a shutdown, systemd
gives containers 90 seconds to save their data. The pod's grace period is longer."""
FIRST_RETRY_SECONDS: Final = 5.0
LAST_RETRY_SECONDS: Final = 600.0
"""The delay after a failed hand-over doubles, because each attempt may pause the applications."""


class Succession:
    def __init__(self, holder: Holder, folder: Path, stop: threading.Event, around: Surroundings) -> None:
        self._holder, self._folder, self._stop, self._around = holder, folder, stop, around
        self._socket = folder / rpc.SOCKET
        self._was_paused = threading.Event()
        self._awaits_containers = False
        self._failed_at, self._retry_seconds = 0.0, 0.0

    def run(self) -> bool:
        """Runs until `stop`. Returns whether this process was the holder in the end."""
        while not self._stop.is_set():
            if (server := self._try_to_succeed()) is None:
                self._stop.wait(LOOK_SECONDS)
            elif self._serve(server):
                return True
        return False

    @contextlib.contextmanager
    def _locked(self, flags: int = 0) -> Iterator[None]:
        self._folder.mkdir(parents=True, exist_ok=True)
        folder = os.open(self._folder, os.O_RDONLY)
        try:
            fcntl.flock(folder, fcntl.LOCK_EX | flags)
            yield
        finally:
            os.close(folder)

    def _listen(self) -> rpc.Server:
        own: dict[str, rpc.Method] = {session.LIST: self._offer, PAUSE: self._pause}
        return rpc.Server(self._socket, self._holder.methods() | own).started()

    # -- as a successor

    def _try_to_succeed(self) -> rpc.Server | None:
        try:
            with self._locked():
                if not self._take_mounts():
                    return None
                self._holder.start()
                server = self._listen()
        except (Refusal, OSError) as error:
            self._holder.withdraw()
            self._around.report(f"the hand-over has failed, and the old client goes on: {error}")
            self._failed_at = time.monotonic()
            self._retry_seconds = min(LAST_RETRY_SECONDS, max(FIRST_RETRY_SECONDS, 2 * self._retry_seconds))
            return None
        finally:
            self._around.end_turn()
        Path(CLIENT_READY).touch()
        self._around.has_taken_over()
        return server

    def _take_mounts(self) -> bool:
        """Returns False if it is not this pod's turn."""
        try:
            offer = session.offer_at(self._socket)
        except rpc.NotListening:
            try:
                self._holder.adopt(self._folder / KEEPER_SOCKET)
            except (Refusal, OSError) as error:
                log.info("no mounts of an earlier holder are kept: %s", error)
            return True
        delay = FIRST_RETRY_SECONDS if offer.is_leaving else self._retry_seconds
        if time.monotonic() < self._failed_at + delay or not (offer.is_leaving or self._around.has_turn()):
            return False
        rpc.call(self._socket, PAUSE)
        self._holder.adopt(self._socket)
        self._holder.take_over()
        self._holder.inherit_traffic(self._socket)
        log.info("has taken over the mounts of this node")
        return True

    # -- as the holder

    def _offer(self) -> dict[str, Any]:
        return asdict(Offer(self._holder.sessions(), self._stop.is_set()))

    def _pause(self) -> None:
        try:
            if not self._holder.pause():
                raise Refusal(Code.ABORTED, "a pod's volume is still being mounted")
        finally:
            self._was_paused.set()

    def _serve(self, server: rpc.Server) -> bool:
        """Returns False after a hand-over, and True after `stop`."""
        tended = running = time.monotonic()
        while not (self._stop.is_set() and self._may_leave(time.monotonic() - running)):
            time.sleep(LOOK_SECONDS / 2)
            running = running if self._stop.is_set() else time.monotonic()
            with contextlib.suppress(BlockingIOError), self._locked(fcntl.LOCK_NB):
                if not self._socket.exists():  # an old holder cleans up when it ends
                    server.stop()
                    server = self._listen()
                if not server.has_path():
                    log.info("another pod has taken over the mounts of this node")
                    server.stop()
                    self._holder.withdraw()
                    return False
                if self._was_paused.is_set():
                    self._was_paused.clear()
                    self._holder.start()
            if time.monotonic() > tended + TEND_SECONDS:
                tended = time.monotonic()
                self._holder.tend()
        self._holder.warn_of_use()
        server.stop()
        self._holder.stop()
        return True

    def _may_leave(self, waited: float) -> bool:
        if waited > SUCCESSOR_SECONDS or self._was_paused.is_set():
            return waited > SUCCESSOR_SECONDS
        if not self._holder.is_in_use():
            return True
        if self._around.expects_successor() or waited <= LEAVE_SECONDS:
            return False
        has_awaited, self._awaits_containers = self._awaits_containers, mount_users.any_running()
        if self._awaits_containers and not has_awaited:
            log.info("waits until the containers that use the volume have ended")
        return not self._awaits_containers
