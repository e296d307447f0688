"""Who is connected to this node's GlusterFS, and which connections are not encrypted.

The kernel's tables list the connections. Each unencrypted one also has a marker file, `ADDRESS:PORT`, which
GlusterFS creates when it accepts it (`patches/socket-encryption.patch`). It does so only once encryption is
being switched on, so `note_all` marks the connections from before.
"""

from __future__ import annotations

from collections.abc import Collection
from ipaddress import IPv6Address, ip_address
from pathlib import Path
from typing import Final

from gluster_sidecar.contract import BRICK_PORT_FIRST, GLUSTERD_PORT, KNOCK_PORT

TABLES: Final = (Path("/proc/net/tcp"), Path("/proc/net/tcp6"))
_BRICK_PORTS: Final = range(BRICK_PORT_FIRST, KNOCK_PORT)
_ESTABLISHED: Final = "01"
_LISTENING: Final = "0A"


def note_all(folder: Path) -> None:
    """Marks every current connection as unencrypted."""
    folder.mkdir(parents=True, exist_ok=True)
    for name in _established():
        (folder / name).touch()


def plain(folder: Path) -> dict[str, float]:
    """Returns the addresses with unencrypted connections, and when each last connected. Deletes the marker
    files of closed connections."""
    try:
        noted = list(folder.iterdir())
    except FileNotFoundError:
        return {}
    alive = frozenset(_established()) if noted else frozenset[str]()
    connected_at = dict[str, float]()
    for file in noted:
        if file.name in alive:
            address = file.name.rpartition(":")[0]
            connected_at[address] = max(connected_at.get(address, 0.0), file.stat().st_mtime)
        else:
            file.unlink(missing_ok=True)
    return connected_at


def brick_clients() -> int | None:
    """Counts the connections to this node's brick; None if no brick listens."""
    clients = _accepted(_BRICK_PORTS)
    return None if clients is None else len(clients)


def is_serving() -> bool:
    """Whether a glusterd or a brick listens on this Kubernetes node."""
    return _accepted({GLUSTERD_PORT, *_BRICK_PORTS}) is not None


def _established() -> list[str]:
    return _accepted({GLUSTERD_PORT, *_BRICK_PORTS}) or []


def _accepted(ports: Collection[int]) -> list[str] | None:
    """Returns `ADDRESS:PORT` of each client of these ports; None if nothing listens on them. Only listening
    ports count, because an outgoing connection may use an unused brick port as its source."""
    lines = [line.split() for file in TABLES if file.exists() for line in file.read_text().splitlines()[1:]]
    ours = {_port(local) for _, local, _, state, *_ in lines if state == _LISTENING}.intersection(ports)
    if not ours:
        return None
    return [
        f"{_address(remote.rpartition(':')[0])}:{_port(remote)}"
        for _, local, remote, state, *_ in lines
        if state == _ESTABLISHED and _port(local) in ours
    ]


def _port(text: str) -> int:
    return int(text.rpartition(":")[2], 16)


def _address(text: str) -> str:
    """Decodes an address in the kernel's format: four-byte words, each in host byte order.

    >>> _address("0700000A"), _address("0000000000000000FFFF00000700000A")
    ('10.0.0.7', '10.0.0.7')
    """
    words = (bytes.fromhex(text[at : at + 8])[::-1] for at in range(0, len(text), 8))
    found = ip_address(b"".join(words))
    return str((isinstance(found, IPv6Address) and found.ipv4_mapped) or found)
