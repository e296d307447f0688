"""Finds out whether the storage's ports are really closed to pods.

Some pod networks, such as Cilium with BPF masquerading in tunnel mode, send a pod's packets past netfilter
with the address of its Kubernetes node. Both tables then load, and stop nothing. So the plugin, which is on
the pod network, knocks at a port that the same rules close. A node that hears it reports itself as exposed.
"""

from __future__ import annotations

import contextlib
import logging
import re
import socket
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from ipaddress import ip_address
from typing import Final

from gluster_sidecar.common.system.clock import now
from gluster_sidecar.common.system.http_server import serve_text
from gluster_sidecar.contract import KNOCK_PORT

from .rules import Network

log = logging.getLogger(__name__)

EVERY_SECONDS: Final = 20.0
ANSWER_SECONDS: Final = 2.0
NODES: Final = 2
"""The number of nodes that a plugin tries. One of them is on another Kubernetes node, which may go another
way."""
FORGOTTEN_SECONDS: Final = 3 * EVERY_SECONDS
MOST_NODES: Final = 100
_PATH: Final = re.compile(r"/([a-z0-9.-]{1,253})/([0-9.]{7,15})")


def knock(service: str, node_name: str, port: int = KNOCK_PORT) -> None:
    """Tries the first nodes behind `service`, and tells them the Kubernetes node and the pod's own
    address."""
    try:
        found = socket.getaddrinfo(service, port, socket.AF_INET, socket.SOCK_STREAM)
    except OSError as error:
        log.info("cannot test whether pods reach the storage: %s: %s", service, error)
        return
    for address in sorted({str(where[0]) for *_, where in found})[:NODES]:
        with contextlib.suppress(OSError), socket.create_connection((address, port), ANSWER_SECONDS) as line:
            line.sendall(f"GET /{node_name}/{line.getsockname()[0]} HTTP/1.0\r\n\r\n".encode())
            while line.recv(1024):
                pass


def keep_knocking(service: str, node_name: str, stop: threading.Event) -> None:
    while not stop.wait(EVERY_SECONDS):
        knock(service, node_name)


@dataclass(slots=True)
class ExposureListener:
    """A node's side. `allowed` are the networks whose clients may connect on purpose."""

    allowed: Sequence[Network]
    clock: Callable[[], float] = now
    _heard: dict[str, tuple[float, bool]] = field(default_factory=dict)
    """By Kubernetes node: when its pod knocked last, and whether it had knocked before."""
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def run(self, stop: threading.Event, port: int = KNOCK_PORT) -> None:
        """Listens until `stop`. Start it when the table is in force. Raises OSError if the port is taken."""
        with serve_text(port, self.hear, look_seconds=1) as server:
            stop.wait()
            server.shutdown()

    def hear(self, path: str) -> tuple[int, str]:
        try:
            node_name, address = found.groups() if (found := _PATH.fullmatch(path)) else ("", "")
            pod = ip_address(address)
        except ValueError:
            return 404, "known: /NODE/ADDRESS\n"
        with self._lock:
            heard = self._recent()
            if (
                not any(pod in network for network in self.allowed)
                and len(heard.keys() - {node_name}) < MOST_NODES
            ):
                self._heard = {**heard, node_name: (self.clock(), node_name in heard)}
        return 200, "heard\n"

    def wrong(self) -> str:
        """Says that pods get through; empty if none does. One knock may precede a new Kubernetes node's
        filter."""
        node_names = sorted(node_name for node_name, (_, again) in self._recent().items() if again)
        if not node_names:
            return ""
        more = f" and {len(node_names) - 1} more" if node_names[1:] else ""
        return (
            f"pods on node {node_names[0]}{more} get past the firewall, because the pod network hides them"
            " behind their node: run `pulumi config set encryption tls` and `pulumi up`"
        )

    def _recent(self) -> dict[str, tuple[float, bool]]:
        return {name: one for name, one in self._heard.items() if self.clock() - one[0] < FORGOTTEN_SECONDS}
