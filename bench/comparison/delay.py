"""Adds a delay to the network between machines, and measures what the network then does."""

from __future__ import annotations

import ctypes
import os
import socket
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from statistics import median
from typing import Final

from bench.comparison import relay
from bench.comparison.turns import PYTHON
from bench.machines import CLIENT, Machines, address
from lab.errors import LabError
from lab.namespaces import BRIDGE, Namespaces
from tests.integration.commands import run

FORWARDING: Final = ("ip_forward=1", "conf.all.rp_filter=0", "conf.delay.rp_filter=0")
PINGS: Final = 200
STREAM_MEBIBYTES: Final = 256


@contextmanager
def delayed(machines: Namespaces, seconds: float, jitter: float = 0) -> Iterator[None]:
    """Holds each packet between two machines that long, so a round trip takes twice that and a little more.

    The hub becomes a router that passes all packets through `relay`. Connections survive both changes.
    `jitter` is the most seconds that the relay adds at random. Raises LabError.
    """
    subnet = min(machines.addresses.values()).rpartition(".")[0]
    router = f"{subnet}.254"
    detour = f"{subnet}.0/25 via {router}"  # more specific than the direct route
    in_hub = ("nsenter", f"--net=/run/netns/{machines.network(BRIDGE)}")
    command = [*in_hub, *PYTHON, relay.__file__, "delay", str(seconds), str(jitter)]
    with ExitStack() as undo:
        process = undo.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not (process.stdout and process.stdout.readline()):
            raise LabError("the relay that delays packets did not start: it needs /dev/net/tun")
        run(*in_hub, "sysctl", "--write", *(f"net.ipv4.{setting}" for setting in FORWARDING))
        machines.ip(BRIDGE, "link set delay up txqueuelen 10000", "route add default dev delay table 1")
        machines.ip(BRIDGE, f"addr add {router}/24 dev br0", "rule add iif br0 table 1")
        undo.callback(machines.ip, BRIDGE, f"addr del {router}/24 dev br0", "rule del iif br0 table 1")
        for number in machines.addresses:
            machines.ip(number, f"route add {detour}")
            undo.callback(machines.ip, number, f"route del {detour}")
        yield


def holding_time(machines: Machines, wanted: float) -> float:
    """Returns the seconds for `delayed` that give the wanted round trip. The relay itself takes time too."""
    with delayed(machines, wanted / 2):
        excess = round_trip(machines) - wanted
    return max(0.0, wanted - excess) / 2


def round_trip(machines: Machines) -> float:
    """Returns the median seconds in which a server answers one byte of the client over TCP."""
    with ThreadPoolExecutor(1) as server, _connection(machines) as (near, far):
        server.submit(lambda: [far.send(far.recv(1)) for _ in range(PINGS)])
        took = []
        for _ in range(PINGS):
            began = time.perf_counter()
            near.send(b"x")
            near.recv(1)
            took.append(time.perf_counter() - began)
    return median(took)


def throughput(machines: Machines) -> float:
    """Returns the MiB a second of one TCP stream from the client to a server."""
    buffer = bytearray(1 << 20)
    with ThreadPoolExecutor(1) as client, _connection(machines) as (near, far):
        began = time.perf_counter()
        client.map(near.sendall, [bytes(len(buffer))] * STREAM_MEBIBYTES)
        missing = STREAM_MEBIBYTES * len(buffer)
        while missing:
            missing -= far.recv_into(buffer)
        return STREAM_MEBIBYTES / (time.perf_counter() - began)


@contextmanager
def _connection(machines: Machines) -> Iterator[tuple[socket.socket, socket.socket]]:
    """Yields both ends of a connection from the client to the first server."""
    with _socket_on(machines, 1) as listener, _socket_on(machines, CLIENT) as near:
        listener.bind((address(1), 0))
        listener.listen()
        near.connect(listener.getsockname())
        with listener.accept()[0] as far:
            far.settimeout(near.gettimeout())
            yield near, far


def _socket_on(machines: Machines, number: int) -> socket.socket:
    """A socket stays in the namespace of the thread that made it, so a short-lived thread enters that."""

    def make() -> socket.socket:
        with open(f"/run/netns/{machines.network(number)}", "rb") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        return socket.socket()

    with ThreadPoolExecutor(1) as thread:
        made = thread.submit(make).result()
    made.settimeout(30)
    return made
