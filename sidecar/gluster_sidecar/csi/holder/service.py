"""The operations that the plugin calls: publish a volume at a target, unpublish it, and read its statistics.

Nothing here waits forever, so a hung volume cannot make a call keep a lock indefinitely: see
`csi.call_limits`.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Collection, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.common.formats import traffic
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.system import filesystem
from gluster_sidecar.contract import claims
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi import rpc, session
from gluster_sidecar.csi.call_limits import SHORT_SECONDS, CallLimiter
from gluster_sidecar.csi.target_store import Record

from . import containers, mounts
from .client_reports import Denial, Loss
from .fuse_client import LOOK_SECONDS, Client, Servers
from .regroup import Walks
from .subpaths import SubPath, SubPaths
from .supervisor import Clients
from .targets import Targets, is_ours
from .traffic import TrafficCounter
from .zones import NearHosts

log = logging.getLogger(__name__)

PUBLISH_SECONDS: Final = 20.0
"""How long a publish waits for a volume. After that the client keeps starting, and the kubelet retries."""


class Holder:
    """Thread-safe. `place` is a folder private to this container, for the clients' own mounts."""

    def __init__(
        self,
        place: Path,
        logs: Path,
        record: Record,
        servers: Servers,
        folder: str,
        remounted: Callable[[Use], None] = lambda use: None,
        on_loss: Callable[[Collection[Use], Loss], None] = lambda uses, loss: None,
        near_hosts: NearHosts = tuple,
    ) -> None:
        """`remounted` is called after a pod's volume is remounted. `on_loss` gets all uses of that client."""
        place.mkdir(parents=True, exist_ok=True)
        self._record = record
        self._targets = Targets(record, folder, remounted)
        self._clients = Clients(place, logs, self._targets, servers, near_hosts)
        self._clients.on_loss = on_loss
        self.on_limit: Callable[[Collection[Use], Denial], None] = lambda uses, limit: None
        self._clients.on_limit = lambda uses, limit: self.on_limit(uses, limit)
        self.traffic = TrafficCounter(record)
        self._clients.traffic_socket = self.traffic.sender
        self._patience = CallLimiter()
        self._walks = Walks()
        self._strange = place / "strange.turn"
        self.subpaths = SubPaths(folder, place, self._report_subpath)
        self.on_subpath_gone: Callable[[Use, SubPath], None] = lambda use, subpath: None

    def _report_subpath(self, subpath: SubPath) -> None:
        if self._clients.with_device(subpath.device) and (use := self._record.get(subpath.target)):
            self.on_subpath_gone(use, subpath)

    def start(self) -> None:
        """Resumes from the record: serves the targets that are still published, in the background."""
        self._record.reload()
        self._targets.thaw()
        self._clients.is_paused = False
        waiting: set[Client] = set()
        for target, use in self._record.all().items():
            if is_ours(mounts.at(target)):
                waiting.add(self._clients.of(use))
            else:
                self._record.drop(target)  # the node has rebooted: the kubelet publishes again
        for target in self._record.aside():
            if not is_ours(mounts.at(target)):
                self._record.drop(target)
        for client in waiting:
            client.pause = 0
            self._clients.revive(client)

    def pause(self) -> bool:
        """Changes nothing until `start`. Returns whether all changes under way have ended."""
        is_quiet = self._targets.freeze(PUBLISH_SECONDS)
        return self._clients.pause() and is_quiet

    def adopt(self, socket: Path) -> None:
        """Fetches the mounts that are in use from that process, and pauses. Raises Refusal or OSError."""
        self.pause()
        self._record.reload()
        offered = session.offer_at(socket).sessions
        uses = (use for target, use in self._record.all().items() if is_ours(mounts.at(target)))
        for client in {self._clients.of(use) for use in uses}:
            if client.key in offered:
                with closing(session.fetch(socket, client.key)) as kept, client.lock:
                    client.adopt(kept)

    def take_over(self) -> None:
        """Replaces the processes that serve the adopted mounts. Raises Refusal or OSError."""
        self._clients.take_over()

    def inherit_traffic(self, socket: Path) -> None:
        """After `take_over`: continues the counters of that holder, if it has any."""
        try:
            last = rpc.call(socket, traffic.METHOD, rpc.HOLDER, rpc.PING_SECONDS)
            self.traffic.inherit(decode(traffic.Reading, last))
        except (Refusal, ValueError) as error:
            log.info("the traffic counters start at zero: %s", error)

    def withdraw(self) -> None:
        """Leaves the mounts to another holder."""
        self.pause()
        self._clients.withdraw()
        self.traffic.reset()

    def follow_recovery(self, slices: Sequence[Object]) -> None:
        """Takes the clients' EndpointSlices. Raises ValueError."""
        if self._targets.gate.follow(slices):
            log.warning("lost files are being recovered, so all mounts end")
            self._clients.restart()

    def sessions(self) -> dict[str, str]:
        return self._clients.sessions()

    def is_in_use(self) -> bool:
        return bool(self._record.all())

    def warn_of_use(self) -> None:
        """Before `stop`: logs what is still published."""
        for target, use in self._record.all().items():
            log.warning("%s is still in use and loses %s for now", target, use.words())

    def stop(self) -> None:
        """Stops the clients. The mounts stay for the next holder."""
        self._clients.stop()

    def tend(self) -> None:
        """Trims logs and releases idle clients. Call it periodically."""
        self._clients.tend()

    def methods(self) -> dict[str, Callable[..., Any]]:
        """Returns the methods that the plugin can call."""
        return {
            rpc.PING: lambda: "pong",
            "publish": lambda target, use: self.publish(target, Use.from_json(use)),
            "regroup": lambda target, use: self.regroup(target, Use.from_json(use)),
            "unpublish": self.unpublish,
            "stats": self.stats,
            "name": self.name,
            traffic.METHOD: lambda: encode(self.traffic.read()),
            session.FETCH: self._clients.share,
        }

    def publish(self, target: str, use: Use) -> None:
        """Mounts `use` at `target`. Idempotent. Raises Refusal."""
        with self._targets.alone(target, SHORT_SECONDS):
            known = self._record.get(target)
            if known is not None and known != use:
                raise Refusal(Code.ALREADY_EXISTS, f"{target} shows {known.words()}, not {use.words()}")
            use = known or use  # keeps the recorded pod
            there = mounts.at(target)
            if there and not is_ours(there):
                raise Refusal(Code.FAILED_PRECONDITION, f"{target} has a mount of {there[-1].source} already")
            try:
                self._show(target, use, is_new=not there)
            except Refusal as refusal:
                if use.directory != claims.FOLDER:
                    raise
                # Claims and the stack can be deleted only while the controller runs.
                log.warning("the controller starts without its folder: %s", refusal)
                self._targets.reserve(target, use)
            else:
                return
        self._clients.revive(self._clients.of(use))

    def _show(self, target: str, use: Use, *, is_new: bool) -> None:
        self._targets.gate.require_open(use)
        client = self._clients.of(use)
        try:
            self._show_from(client, target, use, is_new=is_new)
        except Refusal as refusal:
            if not (
                refusal.code == Code.NOT_FOUND and is_new and use.make_directory and use.read_only_client
            ):
                raise
            # Only a writable client can create the folder. No container has the target yet.
            writable = self._clients.of(replace(use, read_only_client=False))
            self._show_from(writable, target, use, is_new=True)
            self._targets.clear(target)
            self._clients.release(writable)
            self._show_from(client, target, use, is_new=True)

    def _show_from(self, client: Client, target: str, use: Use, *, is_new: bool) -> None:
        self._answers_again(client)
        with (
            self._patience.timeout(PUBLISH_SECONDS, hangs=client.is_silent()) as seconds,
            self._clients.serving(client, time.monotonic() + seconds) as left,
        ):
            self._record.put(target, use)
            try:
                for refusal in self._targets.show(client, {target: use}, left).values():
                    raise refusal
            except BaseException:
                if is_new:
                    self._targets.clear(target)
                raise

    def regroup(self, target: str, use: Use) -> None:
        """Before the first `publish`: gives all files of the claim to the pod's group. Raises Refusal."""
        self._targets.gate.require_open(use)
        client = self._clients.of(use)
        with self._targets.alone(target, SHORT_SECONDS):
            if self._record.get(target) is not None:
                return
            with self._patience.timeout(PUBLISH_SECONDS, hangs=client.is_silent()) as seconds:
                end = time.monotonic() + seconds
                with self._clients.serving(client, end):
                    pass  # the walk must not keep other pods from this client
                self._walks.complete(client.place, use, max(0.0, end - time.monotonic()))

    def name(self, target: str, pod: str) -> None:
        """Records which pod uses the target, in `Use.pod`."""
        with self._targets.alone(target, SHORT_SECONDS):
            use = self._record.get(target)
            if use is not None and use.pod != pod:
                self._record.put(target, replace(use, pod=pod))

    def _answers_again(self, client: Client) -> None:
        """Probes a client that hung earlier. Raises Refusal if it still hangs."""
        if client.is_silent() and client.device() is not None:
            try:
                self._usage(str(client.place), client)
            except filesystem.FileSystemTimeout as error:
                raise client.went_silent() from error
            except filesystem.FileSystemError:
                client.answered()

    def unpublish(self, target: str) -> None:
        """Unmounts and removes `target`, whether or not it was published. Raises Refusal."""
        with self._targets.alone(target, SHORT_SECONDS):
            use = self._record.get(target)
            there = mounts.at(target)
            if use is None and there and not is_ours(there):
                raise Refusal(
                    Code.FAILED_PRECONDITION, f"{target} has a mount of {there[-1].source}, which is not ours"
                )
            # A restarted kubelet asks before it has killed a deleted pod, which could then write beside
            # the next node of its ReadWriteOnce PVC.
            if containers.pod_still_mounts(target, {mount.device for mount in there}):
                raise Refusal(Code.UNAVAILABLE, f"a container of the pod still uses {target}")
            self._targets.clear(target)
        if use is not None:
            log.info("%s is unpublished", target)
            self._clients.release(self._clients.of(use))

    def stats(self, path: str) -> dict[str, Any]:
        """Returns the mount's problem in `wrong`, or null there and the file system's usage."""
        there = mounts.at(path)
        if not is_ours(there):
            raise Refusal(Code.NOT_FOUND, f"nothing of ours is mounted at {path}")
        use = self._record.get(path)
        client = self._clients.with_device(there[-1].device) if use is None else self._clients.of(use)
        try:
            usage = self._usage(path, client)
        except filesystem.FileSystemTimeout as error:
            return {"wrong": str(client.went_silent() if client is not None else error)}
        except filesystem.FileSystemError as error:
            return {"wrong": str(error)}
        return {
            "wrong": None,
            "bytes": {
                "total": usage.total,
                "used": usage.total - usage.free,
                "available": usage.available,
            },
            "inodes": {
                "total": usage.inodes,
                "used": usage.inodes - usage.free_inodes,
                "available": usage.free_inodes,
            },
        }

    def _usage(self, path: str, client: Client | None) -> filesystem.Usage:
        """`client` is None for a dead mount whose record was lost."""
        hangs = client is not None and client.is_silent()
        turn = self._strange if client is None else client.turn
        with self._patience.timeout(LOOK_SECONDS, hangs=hangs) as seconds:
            usage = filesystem.ask(path, seconds, turn)
        if client is not None:
            client.answered()
        return usage
