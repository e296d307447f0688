"""Runs in a container: prints the protocol, address and port of each socket that its processes listen on."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

LISTENS = {"tcp": "0A", "tcp6": "0A", "udp": "07", "udp6": "07"}
"""The state code of a listening socket, for each table in /proc/net."""


def held() -> Iterator[str]:
    """Yields the open files of the container's processes. Permission errors are not ignored."""
    container = Path("/proc/self/ns/mnt").readlink()
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "ns/mnt").readlink() != container:
                continue  # a host process: the holder sees those too
            handles = list((process / "fd").iterdir())
        except (FileNotFoundError, ProcessLookupError):
            continue
        for handle in handles:
            try:
                yield str(handle.readlink())
            except (FileNotFoundError, ProcessLookupError):
                continue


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
