"""The pool's names in the pod's hosts file.

kubelet gives all containers of a pod one writable /etc/hosts, so a line written here is seen by
glusterd at once. Without it a slow or dead cluster DNS costs every gluster command
10 to 30 s, and a glusterd that cannot resolve a brick's host does not start. Where DNS is silent,
one missing name stalls each new mount too. So a name never leaves the file.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import lru_cache
from ipaddress import IPv4Address
from pathlib import Path
from typing import Final

from gluster_sidecar.contract import node_of_host

FILE: Final = Path("/etc/hosts")
_BEGIN: Final = "# gluster-sidecar: the nodes of the pool"
_END: Final = "# gluster-sidecar: end"
_FREE: Final = "#"
PAGE: Final = 4096
"""Bytes that a resolver reads at a time (glibc's stdio). The file may change between two of its reads."""
LEAST_WIDTH: Final = 128
_NOWHERE: Final = IPv4Address("239.0.0.0")


def placeholder(name: str) -> str:
    """Returns the address of a storage node that has none. The kernel refuses a TCP connection to a multicast
    address at once. The last real address would not do: another storage node may get it, with a brick at the
    same path. Each name has its own, because glusterd takes two names of one address for one peer.

    >>> placeholder("gluster-258.gluster.svc.cluster.local")
    '239.0.1.2'
    """
    return str(_NOWHERE + (node_of_host(name) or 0) % 2**24)


def merged(text: str, addresses: Mapping[str, str | None]) -> str:
    """Returns `text` with our block of addresses updated and placed first.

    glusterd names a peer by the first name that a reverse lookup gives. A pod on the host network gets the
    Kubernetes node's hosts file, which may have another name for that address.

    The file is written in place while others read it. So each name keeps its line, no line crosses the end of
    a `PAGE`, and the block only grows, by whole pages: a reader finds each name with its old or new address.
    """
    slots, others = _split(text)
    new = iter(sorted(addresses.keys() - set(slots)))
    slots = [name or next(new, "") for name in slots] + list(new)
    lines = [f"{addresses.get(name) or placeholder(name)}\t{name}" if name else _FREE for name in slots]
    width = max(LEAST_WIDTH, 1 << max(map(len, lines), default=0).bit_length())
    lines += [_FREE] * (-(len(lines) + 2) % (PAGE // width))
    return "\n".join([*(line.ljust(width - 1) for line in (_BEGIN, *lines, _END)), *others]) + "\n"


def _split(text: str) -> tuple[list[str], list[str]]:
    """The name in each line of our block, empty for a free one; and all other lines.

    Any line that is not ours ends the block: its end mark may have been lost.
    """
    slots, others, ours = list[str](), list[str](), False
    for line in text.splitlines():
        line_is = line.rstrip()
        name = line_is.partition("\t")[2]
        if line_is in (_BEGIN, _END):
            ours = line_is == _BEGIN
        elif ours := ours and (line_is == _FREE or node_of_host(name) is not None):
            slots.append(name)
        else:
            others.append(line)
    return slots, others


def write(addresses: Mapping[str, str | None], file: Path = FILE) -> bool:
    """Updates the file and returns whether it changed. kubelet rewrites it when a container starts."""
    text = file.read_text()
    new = _merged_before(text, tuple(addresses.items()))
    if new != text:
        overwrite(file, new)
    return new != text


@lru_cache(maxsize=1)
def _merged_before(text: str, addresses: tuple[tuple[str, str | None], ...]) -> str:
    return merged(text, dict(addresses))


def overwrite(file: Path, text: str) -> None:
    """Writes in place, because the file is a mount point that a rename cannot replace. Raises OSError."""
    with file.open("r+b") as handle:
        handle.write(text.encode())
        handle.truncate()
