"""Builds the nftables tables that restrict access to glusterd and its bricks. Pure.

GlusterFS has no authentication: any client that reaches these ports can read and change all files. The rules
filter only new connections. So a wrong list never breaks running I/O, and the Kubernetes node's outgoing
connections keep working even if their source port is in the brick range. Only a fenced Kubernetes node loses
its connections.

Sets are declared with `typeof`. For `type`, nft 1.1.3 stores a description of the key that crashes each nft
before 1.1.1 on the Kubernetes node, kube-proxy's among them.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from ipaddress import IPv4Network, IPv6Network, collapse_addresses, ip_network
from typing import Final

from gluster_sidecar.contract import BRICK_PORT_FIRST, BRICK_PORT_LAST, GLUSTERD_PORT

Network = IPv4Network | IPv6Network

LEASE_SECONDS: Final = 300
"""The ports expire from a table this long after it was last loaded. So the table survives a restart of its
owner, and does not block other users of the ports once the owner is gone for good."""
UNFILTERED: Final = "PodsNotFiltered"
"""The reason of the Event by which a Kubernetes node reports that it cannot load the table for its pods."""
UNFILTERED_SECONDS: Final = 300
"""The interval at which the Kubernetes node repeats that Event."""
_ESTABLISHED: Final = "tcp flags & (syn | ack) != syn accept"


def parse(words: Iterable[str]) -> list[Network]:
    """Parses addresses and networks. Raises ValueError."""
    return [ip_network(word) for word in words]


def table_name(namespace: str) -> str:
    """Names the table that filters incoming traffic on the Kubernetes nodes of this namespace."""
    return f"gluster-{namespace}"


def pods_table_name(namespace: str) -> str:
    """Names the table that filters traffic from pods on every Kubernetes node."""
    return f"gluster-{namespace}.forward"


def removal(table: str) -> str:
    """Returns commands that delete the table and succeed even if it does not exist."""
    return f"table inet {table}\ndelete table inet {table}\n"


def for_kube_nodes(table: str, allowed: Iterable[Network], fenced: Iterable[Network] = ()) -> str:
    """Returns the table for a Kubernetes node: only `allowed` and local processes may connect."""
    return _table(
        table,
        "input",
        {"machines": allowed, "fenced": fenced},
        "iif lo accept",
        "ip saddr @fenced drop",
        "ip6 saddr @fenced6 drop",
        _ESTABLISHED,
        "ip saddr @machines accept",
        "ip6 saddr @machines6 accept",
        "counter drop",
    )


def for_pods(
    table: str, storage: Iterable[Network], clients: Iterable[Network], witnesses: Sequence[Network] = ()
) -> str:
    """Returns the table that keeps a Kubernetes node's forwarded traffic, mainly from pods, off the
    Kubernetes nodes.

    A Kubernetes node might mistake that traffic for this Kubernetes node's own: many pod networks masquerade
    outgoing traffic with the Kubernetes node's address, and so do NodePort Services.
    """
    return _table(
        table,
        "forward",
        {"storage": storage, "clients": (*clients, *witnesses), "witnesses": witnesses},
        _ESTABLISHED,
        # A witness refuses pods by their addresses, which a Service would hide.
        "ip daddr @witnesses ct status dnat counter drop",
        "ip saddr @clients accept",
        "ip6 saddr @clients6 accept",
        "ip daddr @storage counter drop",
        "ip6 daddr @storage6 counter drop",
    )


def _table(name: str, hook: str, sets: dict[str, Iterable[Network]], *verdicts: str) -> str:
    """Returns commands that replace the table. nft applies them atomically."""
    ports = (str(GLUSTERD_PORT), f"{BRICK_PORT_FIRST}-{BRICK_PORT_LAST}")
    lines = [
        _set("ports", "tcp dport", "interval, timeout", (f"{p} timeout {LEASE_SECONDS}s" for p in ports))
    ]
    for key, networks in sets.items():
        known = list(networks)
        four = collapse_addresses(network for network in known if isinstance(network, IPv4Network))
        six = collapse_addresses(network for network in known if isinstance(network, IPv6Network))
        lines += [_set(key, "ip saddr", "interval", four), _set(f"{key}6", "ip6 saddr", "interval", six)]
    lines += [f"chain {hook} {{", f"type filter hook {hook} priority -5; policy accept;"]
    # The port rule matches only TCP. Accept other protocols, or DNS replies from outside would be dropped.
    lines += ["meta l4proto != tcp accept", "tcp dport != @ports accept"]
    lines += [*verdicts, "}"]
    return "\n".join([f"{removal(name)}table inet {name} {{", *lines, "}"]) + "\n"


def _set(name: str, key: str, flags: str, items: Iterable[object]) -> str:
    listed = ", ".join(map(str, items))
    elements = f"; elements = {{ {listed} }}" if listed else ""  # an empty list is an error
    return f"set {name} {{ typeof {key}; flags {flags}{elements}; }}"
