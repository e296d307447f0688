"""Starts, restarts and stops the FUSE processes of this node.

At most one thread starts a client and one remounts its targets, however many calls wait for it.
"""

from __future__ import annotations

import logging
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Collection, Iterator
from concurrent.futures import Future
from concurrent.futures import TimeoutError as StillRuns
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi import rpc

from .client_reports import Denial, Loss
from .fuse_client import LOOK_SECONDS, START_SECONDS, STOP_SECONDS, Client, Servers
from .targets import Targets, client_key, client_options
from .zones import NearHosts

log = logging.getLogger(__name__)

FIRST_PAUSE: Final = 0.2
LAST_PAUSE: Final = 10.0
"""The bounds, in seconds, of the restart delay after an exit or a failed start. It doubles each time."""
STEADY_SECONDS: Final = 60
"""A client that ran this long is restarted without delay."""
IDLE_SECONDS: Final = 300
"""How long a client without targets keeps running, so that the kubelet can retry a timed-out publish."""


class Clients:
    """Thread-safe."""

    def __init__(
        self, place: Path, logs: Path, targets: Targets, servers: Servers, near_hosts: NearHosts = tuple
    ) -> None:
        self._place, self._logs, self._targets, self._servers = place, logs, targets, servers
        self._near_hosts = near_hosts
        self._clients: dict[str, Client] = {}
        self._starts: dict[Client, Future[None]] = {}
        self._reviving: dict[Client, bool] = {}
        """The clients that a thread is remounting, and whether the thread must repeat when it is done."""
        self._releasing: set[Client] = set()
        self._lock = threading.Lock()
        self._stopping = threading.Event()
        self.is_paused = False
        """During a hand-over, and in a pod that is not the holder: no client starts or stops by itself."""
        self.on_loss: Callable[[Collection[Use], Loss], None] = lambda uses, loss: None
        self.on_limit: Callable[[Collection[Use], Denial], None] = lambda uses, limit: None
        self.traffic_socket: socket.socket | None = None

    def of(self, use: Use) -> Client:
        key = client_key(use)
        with self._lock:
            if key not in self._clients:
                self._clients[key] = Client(
                    key,
                    use.volume,
                    client_options(use),
                    self._place,
                    self._logs,
                    read_only=use.read_only_client,
                )
                self._clients[key].on_loss = partial(self._report_loss, key)
                self._clients[key].on_limit = partial(self._report_limit, key)
                self._clients[key].near_hosts = self._near_hosts
                self._clients[key].traffic_socket = self.traffic_socket
            return self._clients[key]

    def _report_loss(self, key: str, loss: Loss) -> None:
        self.on_loss(self._targets.of(key).values(), loss)

    def _report_limit(self, key: str, limit: Denial) -> None:
        self.on_limit(self._targets.of(key).values(), limit)

    def with_device(self, device: str) -> Client | None:
        """Returns the client that serves this device now, if any."""
        return next((client for client in self._all() if client.device() == device), None)

    def _all(self) -> list[Client]:
        with self._lock:
            return list(self._clients.values())

    # -- starting

    @contextmanager
    def serving(self, client: Client, end: float) -> Iterator[float]:
        """Starts the client if necessary, holds its lock, and yields the seconds left until `end`.

        Raises Refusal at `end` at the latest. The start then continues in the background.
        """
        client.asked = time.monotonic()
        while True:
            if client.device() is None:
                self._await_start(client, end - time.monotonic())
            if not client.lock.acquire(timeout=max(0.0, end - time.monotonic())):
                raise Refusal(Code.ABORTED, f"the client of volume {client.volume} is being started or ended")
            try:
                if client.device() is not None:
                    yield end - time.monotonic()
                    return
            finally:
                client.lock.release()

    def _await_start(self, client: Client, seconds: float) -> None:
        with self._lock:
            start = self._starts.get(client)
            if start is None:
                start = self._starts[client] = Future()
                self._spawn(self._start, client, start)
        try:
            start.result(max(0.0, seconds))
        except StillRuns:
            raise client.went_silent() from None

    def _start(self, client: Client, start: Future[None]) -> None:
        """Starts the client. Takes at most START_SECONDS, plus the time to clean up a failed start."""
        began = time.monotonic()
        wrong: BaseException | None = None
        try:
            with client.lock:
                if self._stopping.is_set() or self.is_paused:
                    raise Refusal(Code.UNAVAILABLE, "the pod that holds this node's mounts ends")
                if client.device() is None:
                    if client.is_given_up():
                        log.error("volume %s: no client has started, so calls on it fail", client.volume)
                        client.stop()
                    self._spawn(self._watch, client, client.start(self._servers()))
            client.answered()
        except BaseException as error:
            wrong = error
            if time.monotonic() - began > START_SECONDS:
                client.went_silent()
        with self._lock:
            del self._starts[client]
        if wrong is None:
            start.set_result(None)
        else:
            start.set_exception(wrong)

    def _spawn(self, what: Callable[..., None], client: Client, *more: object) -> None:
        name = f"{what.__name__} {client.key}"
        threading.Thread(target=what, args=(client, *more), name=name, daemon=True).start()

    # -- recovery

    def _watch(self, client: Client, process: subprocess.Popen[bytes]) -> None:
        """Waits for the process to exit, and restarts the client unless it was stopped deliberately."""
        began = time.monotonic()
        has_handed_over = client.watch(process)
        if client.process is process and not self._stopping.is_set():
            if not has_handed_over:
                log.error("the client of volume %s is gone: %s", client.volume, client.last_words())
            if time.monotonic() - began > STEADY_SECONDS:
                client.pause = 0
            self.revive(client)
        process.wait()

    def revive(self, client: Client) -> None:
        """In the background: starts the client and remounts its dead targets, or stops it if it has none."""
        with self._lock:
            if client in self._reviving:
                self._reviving[client] = True
                return
            self._reviving[client] = False
        self._spawn(self._revive, client)

    def _revive(self, client: Client) -> None:
        while not self._stopping.wait(client.pause):
            client.pause = min(LAST_PAUSE, max(FIRST_PAUSE, client.pause * 2))
            try:
                done = self.is_paused or self._is_back(client)
            except (Refusal, OSError) as error:
                log.error("volume %s: %s", client.volume, error)
                done = False
            except Exception:
                # Retry instead of raising, because pods wait for their mounts.
                log.exception("volume %s", client.volume)
                done = False
            with self._lock:
                if done and not self._reviving[client]:
                    del self._reviving[client]
                    return
                self._reviving[client] = False

    def _is_back(self, client: Client) -> bool:
        """Makes one attempt for `revive`, and returns whether it succeeded. Raises Refusal or OSError."""
        if not self._targets.of(client.key):
            with client.lock:
                if not self._targets.of(client.key):
                    client.stop()
            return True
        for use in self._targets.of(client.key).values():
            self._targets.gate.require_open(use)
        with self.serving(client, time.monotonic() + 2 * START_SECONDS):
            return self._targets.show_again(client, LOOK_SECONDS)

    def restart(self) -> None:
        """Ends all mounts in the background, and makes new ones."""
        for client in self._all():
            self._spawn(self._restart, client)

    def _restart(self, client: Client) -> None:
        with client.lock:
            client.stop()
        self.revive(client)

    # -- hand-overs

    def pause(self) -> bool:
        """Returns False while a client starts: it could take a mount back from the next holder."""
        with self._lock:
            self.is_paused = True
            return not self._starts

    def sessions(self) -> dict[str, str]:
        return {client.key: mount.edition for client in self._all() if (mount := client.mount)}

    def share(self, key: str) -> rpc.Descriptors:
        for client in self._all():
            if client.key == key and (mount := client.mount):
                return mount.shared()
        raise Refusal(Code.NOT_FOUND, f"the holder has no mount {key}")

    def take_over(self) -> None:
        """Starts a process on each adopted mount. Raises Refusal or OSError for the first that fails."""
        for client in self._all():
            with client.lock:
                if client.mount is not None:
                    self._spawn(self._watch, client, client.start(self._servers()))

    def withdraw(self) -> None:
        """Leaves the mounts that have targets to another holder, and ends the others."""
        for client in self._all():
            with client.lock:
                if self._targets.of(client.key):
                    client.withdraw()
                else:
                    client.stop()

    # -- stopping

    def release(self, client: Client) -> None:
        """Stops the client in the background if it has no published targets left."""
        with self._lock:
            if client in self._releasing:
                return
            self._releasing.add(client)
        self._spawn(self._release, client)

    def _release(self, client: Client) -> None:
        with client.lock:
            with self._lock:
                self._releasing.discard(client)  # the check below may miss a later release
            if not self._targets.of(client.key):
                client.stop()

    def tend(self) -> None:
        """Trims logs and releases idle clients. Call it periodically."""
        for client in self._all():
            client.trim_log()
            idle = client.process is not None and time.monotonic() - client.asked > IDLE_SECONDS
            if idle and not self._targets.of(client.key):
                self.release(client)

    def stop(self) -> None:
        """Stops all clients in parallel."""
        self._stopping.set()
        ends = [threading.Thread(target=self._end, args=[client], daemon=True) for client in self._all()]
        for thread in ends:
            thread.start()
        for thread in ends:
            thread.join(3 * STOP_SECONDS)

    def _end(self, client: Client) -> None:
        if client.lock.acquire(timeout=STOP_SECONDS):
            try:
                client.stop(keeps_mount=bool(self._targets.of(client.key)))
            finally:
                client.lock.release()
