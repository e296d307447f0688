"""Runs in a container: prints the protocol, address and port of each socket that its processes listen on."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

LISTENS = {"tcp": "0A", "tcp6": "0A", "udp": "07", "udp6": "07"}
"""The state code of a listening socket, for each table in /proc/net."""


def held_by(process: Path) -> set[str]:
    """Returns the open files of a process, if it belongs to this container: the holder sees others too."""
    found = set()
    with suppress(FileNotFoundError, ProcessLookupError):
        if (process / "ns/mnt").readlink() == Path("/proc/self/ns/mnt").readlink():
            for handle in (process / "fd").iterdir():
                with suppress(FileNotFoundError, ProcessLookupError):
                    found.add(str(handle.readlink()))
    return found


def held() -> Iterator[str]:
    """Yields the open files of the container's processes. Fails if one of them stays unreadable."""
    deadline = time.monotonic() + 60
    waiting = list(Path("/proc").glob("[0-9]*"))
    while waiting:
        try:
            yield from held_by(waiting[-1])
            waiting.pop()
        except PermissionError:
            # A probe's process is root's while runc starts it, and while it ends.
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)


def listening() -> Iterator[str]:
    ours = set(held())
    for kind, state in LISTENS.items():
        table = Path("/proc/net", kind)
        for line in table.read_text().splitlines()[1:] if table.exists() else ():
            words = line.split()
            address, _, port = words[1].partition(":")
            if words[3] == state and f"socket:[{words[9]}]" in ours:
                yield f"{kind[:3]} {address if int(address, 16) else 'all'} {int(port, 16)}"


if __name__ == "__main__":
    for line in sorted(set(listening())):
        print(line)
