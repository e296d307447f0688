"""Pools in which two machines without a brick share a volume."""

import secrets
from contextlib import contextmanager

from gluster_sidecar.contract.volume_options import common

from tests.integration.bare import bare, become_peers, mount, start_volume
from tests.sharing import remote

CLIENTS = (5, 6)
LAYOUTS = {"1x3": ((1, 2, 3), 3), "2x2": ((1, 2, 3, 4), 2)}
"""The nodes, and the copies in a set."""


@contextmanager
def shared_volume(folder, layout, options=None, rootfs=None):
    nodes, copies = LAYOUTS[layout]
    # All machines here have one host name, so each client would take the same copy for its local one.
    chosen = common(copies, arbiter=False) | {"cluster.choose-local": "off"} | (options or {})
    with bare(folder, *nodes, *CLIENTS, rootfs=rootfs) as pool:
        for node in nodes[1:]:
            become_peers(pool, 1, node)
        start_volume(pool, *nodes, options=chosen, copies=copies)
        for client in CLIENTS:
            mount(pool, client, bricks=len(nodes))
        yield pool


def applications(pool, clients=CLIENTS):
    """As `remote.applications`, in a new folder."""
    enter = [["nsenter", *pool.into(client)] for client in clients]
    return remote.applications(enter, f"/m/{secrets.token_hex(4)}")
