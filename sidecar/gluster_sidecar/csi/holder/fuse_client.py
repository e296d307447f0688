"""One mount, which only this container sees, and the FUSE process that serves it."""

from __future__ import annotations

import logging
import os
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system import filesystem
from gluster_sidecar.common.system.process_stat import ProcessStat
from gluster_sidecar.contract import mount_options
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.csi import session

from . import mounts, traffic
from .client_reports import Denial, Loss, Reports
from .fuse_mount import FuseMount
from .zones import NearHosts, near_arguments

log = logging.getLogger(__name__)

START_SECONDS: Final = 60
"""The kubelet gives a publish two minutes."""
HAND_OVER_SECONDS: Final = 60
"""More time for each step of a hand-over. The old client may be releasing its locks, so to kill the new one
would lose them."""
STOP_SECONDS: Final = 10
KILL_SECONDS: Final = 5
"""How long to wait for a killed process to exit. One that hangs in the kernel does not exit."""
LOOK_SECONDS: Final = 10.0
POLL_SECONDS: Final = 0.5
LOG_BYTES: Final = 8_000_000
_NO_VOLUME: Final = "failed to fetch volume file"


class Client:
    """Not thread-safe: a caller holds `lock` to start, stop or mount the client, at most until that operation
    times out. `key` identifies the client on this node. `turn` is the lock file that a process holds while
    it accesses the mount, see `filesystem`."""

    def __init__(
        self,
        key: str,
        volume: str,
        chosen: Sequence[str],
        place: Path,
        logs: Path,
        *,
        read_only: bool = False,
    ) -> None:
        self.key = key
        self._is_read_only = read_only
        self.volume = volume
        self.place = place / key
        self.turn = place / f"{key}.turn"
        self.lock = threading.Lock()
        self._arguments = mount_options.arguments(chosen)
        self._log = logs / f"{key}.log"
        self._silent: float | None = None
        self._left: subprocess.Popen[bytes] | None = None
        self.asked = 0.0
        """When a call last needed this client, by the monotonic clock."""
        self.pause = 0.0
        """The delay in seconds before the next restart."""
        self.process: subprocess.Popen[bytes] | None = None
        """The process, running or exited unexpectedly; None after a deliberate stop."""
        self.mount: FuseMount | None = None
        self.on_loss: Callable[[Loss], None] = lambda loss: None
        self.on_limit: Callable[[Denial], None] = lambda limit: None
        self.near_hosts: NearHosts = tuple
        self.traffic_socket: socket.socket | None = None
        """Where the process sends its counts of requests."""
        self._reports: Reports | None = None
        self._orphaned_at = 0.0

    # -- hang detection

    def is_silent(self) -> bool:
        """Whether the last request to this client timed out."""
        return self._silent is not None

    def went_silent(self) -> Refusal:
        """Records a timeout, and returns the error for the waiting caller."""
        if self._silent is None:
            self._silent = time.monotonic()
            log.error("volume %s does not answer: %s", self.volume, self._who())
        age = time.monotonic() - self._silent
        return Refusal(
            Code.UNAVAILABLE,
            f"volume {self.volume} does not answer, for {age:.0f} s now ({self._who()}): `gluster volume"
            f" status {self.volume}` in a storage pod shows whether its bricks run; if all of them do, delete"
            " the gluster-client pod of this node, which replaces its clients",
        )

    def answered(self) -> None:
        if self._silent is not None:
            log.info("volume %s answers again", self.volume)
        self._silent = None

    def _who(self) -> str:
        process = self.process
        return f"client process {process.pid}" if process else f"its client said: {self.last_words()}"

    # -- starting

    def device(self) -> str | None:
        """Returns the device number of the client's file system; None if it serves none."""
        process, reports = self.process, self._reports
        if not (process and reports and reports.serves and _lives(process)):
            return None
        stack = mounts.at(str(self.place))
        return stack[-1].device if stack and stack[-1].kind == mounts.FUSE else None

    def adopt(self, kept: session.Session) -> None:
        """The next process takes that mount over. Raises OSError."""
        self.withdraw()
        self.mount = FuseMount.adopt(self.place, kept)

    def start(self, servers: Sequence[str]) -> subprocess.Popen[bytes]:
        """Starts a process on the existing mount, or on a new one. Raises Refusal or OSError."""
        end = time.monotonic() + START_SECONDS
        if self.mount is not None and not self.mount.is_aborted():
            self._orphaned_at = self._orphaned_at or time.monotonic()
            return self._start_process(self.mount, servers, end)
        self.stop()
        if self._left is not None:
            raise Refusal(
                Code.UNAVAILABLE,
                f"volume {self.volume}: its former client, process {self._left.pid}, was killed and does not"
                " end: it waits for a disk or a device of this node; if that lasts, reboot the node",
            )
        self.mount = FuseMount.create(
            self.place, f"{servers[0]}:/{self.volume}", read_only=self._is_read_only
        )
        try:
            process = self._start_process(self.mount, servers, end)
            self._await_answer(process, end)
        except BaseException:
            self.stop()
            raise
        try:
            mounts.raise_read_ahead(str(self.place))
        except OSError as error:
            log.warning(
                "volume %s: cannot raise the read-ahead, so large reads are slower: %s", self.volume, error
            )
        return process

    def command(self, servers: Sequence[str]) -> list[str]:
        return [
            *("glusterfs", "--no-daemon", "--process-name=fuse", f"--log-file={self._log}"),
            *self._arguments,
            *near_arguments(self._arguments, self.near_hosts),
            *(f"--volfile-server={server}" for server in servers),
            *(f"--volfile-id=/{self.volume}", str(self.place)),
        ]

    def _start_process(self, mount: FuseMount, servers: Sequence[str], end: float) -> subprocess.Popen[bytes]:
        self._log.parent.mkdir(parents=True, exist_ok=True)
        self._log.write_bytes(b"")
        command = self.command(servers)
        log.info("volume %s: %s", self.volume, " ".join(command))
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        descriptors = [mount.device, mount.record, theirs.fileno()]
        variables = {"GLUSTERFS_FUSE_SESSION": ",".join(map(str, descriptors))}
        if self.traffic_socket is not None:
            descriptors.append(self.traffic_socket.fileno())
            variables[traffic.VARIABLE] = str(descriptors[-1])
        self._reports = reports = Reports(ours, self.on_loss, self.on_limit)
        with theirs:
            self.process = process = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                env={**os.environ, **variables},
                pass_fds=descriptors,
                process_group=0,  # init's stop signal reaches only the holder, which then stops the clients
            )
        steps = 0
        while not reports.serves:
            if reports.read(POLL_SECONDS):
                continue
            steps = max(steps, session.hand_over_steps(mount.record))  # it is 0 again just before the report
            if (lives := _lives(process)) and time.monotonic() < end + steps * HAND_OVER_SECONDS:
                continue
            _killed(process)
            reports.close()
            if not lives and not reports.failure:
                raise self._why_ended()
            why = reports.failure or f"its client has not started in time; {self.last_words()}"
            raise Refusal(Code.UNAVAILABLE, f"volume {self.volume}: {why}")
        self._orphaned_at = 0.0
        return process

    def _await_answer(self, process: subprocess.Popen[bytes], end: float) -> None:
        wrong = "not mounted yet"
        while time.monotonic() < end:
            if not _lives(process):
                raise self._why_ended()
            try:
                filesystem.ask(str(self.place), LOOK_SECONDS, self.turn)
            except filesystem.FileSystemError as error:
                wrong = str(error)
            else:
                return
            time.sleep(0.05)
        raise Refusal(Code.UNAVAILABLE, f"volume {self.volume} does not answer: {wrong}; {self.last_words()}")

    def watch(self, process: subprocess.Popen[bytes]) -> bool:
        """Returns when the process no longer serves: True if it has handed over. Needs no lock."""
        if (reports := self._reports) is None or self.process is not process:
            return False
        while reports.serves and (reports.read(POLL_SECONDS) or _lives(process)):
            pass
        reports.close()
        return not reports.serves

    def _why_ended(self) -> Refusal:
        text = self._log.read_text(errors="replace")
        if _NO_VOLUME in text:
            return Refusal(
                Code.NOT_FOUND,
                f"the cluster has no started volume {self.volume}: `gluster volume info` shows them",
            )
        return Refusal(Code.UNAVAILABLE, f"volume {self.volume} cannot be mounted: {self.last_words()}")

    def last_words(self) -> str:
        try:
            lines = self._log.read_text(errors="replace").splitlines()
        except OSError:
            return ""
        errors = [line for line in lines if "] E [" in line] or lines
        return errors[-1].rpartition("] ")[2].strip() if errors else "it said nothing"

    # -- stopping

    def is_given_up(self) -> bool:
        """For a mount without a process: whether its calls have waited long enough for the next."""
        if self.mount is None or session.has_server(self.mount.record):
            self._orphaned_at = 0.0
            return False
        self._orphaned_at = self._orphaned_at or time.monotonic()
        return time.monotonic() > self._orphaned_at + session.ORPHAN_SECONDS

    def withdraw(self) -> None:
        """Leaves the mount to another holder. A process that still serves it ends when it has handed over."""
        mount, self.mount, self.process, self._orphaned_at = self.mount, None, None, 0.0
        if mount is not None:
            mount.leave()

    def stop(self, *, keeps_mount: bool = False) -> None:
        """Stops the process, and ends the mount unless it is kept for the next holder. Remembers a process
        that cannot be killed, so that no second one starts beside it."""
        process, mount, self.process = self.process, self.mount, None
        if mount is not None and not keeps_mount:
            self.mount = None
            mount.abort()
        self._left = self._left if self._left and self._left.poll() is None else None
        if process is not None and process.poll() is None:
            process.terminate()
            try:
                process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                log.error("volume %s: client process %d does not end and is killed", self.volume, process.pid)
                self._left = None if _killed(process) else process
        self.withdraw()

    def trim_log(self) -> None:
        """Truncates an oversized log. That is safe while the process runs, because it appends."""
        if self._log.exists() and self._log.stat().st_size > LOG_BYTES:
            os.truncate(self._log, 0)


def _lives(process: subprocess.Popen[bytes]) -> bool:
    """A dead process is not reaped while one of its threads waits in the kernel, such as for a successor."""
    try:
        return process.poll() is None and ProcessStat(process.pid).state != "Z"
    except OSError:
        return False


def _killed(process: subprocess.Popen[bytes]) -> bool:
    """Kills the process and returns whether it exited."""
    process.kill()
    try:
        process.wait(KILL_SECONDS)
    except subprocess.TimeoutExpired:
        return False
    return True


Servers = Callable[[], Sequence[str]]
"""Returns the servers that can supply the volume file now, best first."""
