"""Holds each packet of a tun device for a while, and hands it back. A standalone program.

    python3 relay.py DEVICE SECONDS JITTER

It adds up to JITTER seconds at random, and keeps the order of packets.
Prints a line once the device exists. Ends when standard input is closed and no packet waits.

The kernel may lack netem, and VDE's wirefilter delays only by whole milliseconds in each direction.
"""

from __future__ import annotations

import fcntl
import os
import random
import select
import struct
import sys
import time
from collections import deque
from pathlib import Path
from typing import Final

# From linux/if_tun.h.
TUNSETIFF: Final = 0x400454CA
TUNSETOFFLOAD: Final = 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x1, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x1, 0x2

MOST_BYTES: Final = 66_000
SPELL: Final = 0.005
"""The seconds for which the jitter stays the same. Drawn for each packet, it would add up to a queue."""


def device(name: str) -> int:
    tun = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
    # TCP then passes in pieces of 64 KiB instead of 1,500 bytes, as it does over a veth pair.
    fcntl.ioctl(tun, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
    return tun


def relay(tun: int, seconds: float, jitter: float) -> None:
    draws = random.Random(1)
    delays = [seconds + draws.uniform(0, jitter) for _ in range(997)]
    held: deque[tuple[float, bytes]] = deque()
    watched = [tun, sys.stdin.fileno()]
    while held or len(watched) > 1:
        # `poll` and `epoll` would round the timeout up to milliseconds.
        ready, _, _ = select.select(
            watched, [], [], max(0.0, held[0][0] - time.monotonic()) if held else None
        )
        if tun in ready:
            now = time.monotonic()
            held.append((now + delays[int(now / SPELL) % len(delays)], os.read(tun, MOST_BYTES)))
        elif ready:
            watched.pop()
        while held and held[0][0] <= time.monotonic():
            os.write(tun, held.popleft()[1])


if __name__ == "__main__":
    # A packet must leave on time even while the file systems keep all cores busy.
    os.nice(-20)
    Path("/proc/self/timerslack_ns").write_text("1")
    opened = device(sys.argv[1])
    print("ready", flush=True)
    relay(opened, *map(float, sys.argv[2:]))
