"""What the tests of homes share."""

import errno
import os
import re

from gluster_sidecar.claims.store import homes
from gluster_sidecar.contract import claims

from tests.integration.rebalance import moves
from tests.simulation.pool import host
from tests.waiting import wait_for


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    return None


def sets_with(pvc):
    """Returns the indices of the sets whose bricks have the PVC's folder."""
    return [
        index
        for index, bricks in enumerate(pvc.rig.bricks_by_set())
        if any((pvc.rig.brick(*brick) / claims.FOLDER / pvc.id).exists() for brick in bricks)
    ]


def contents(top):
    return {
        str(path.relative_to(top)): path.read_text() if path.is_file() else None for path in top.rglob("*")
    }


def fill(top):
    """Returns the contents."""
    for number in range(12):
        (folder := top / f"d{number % 3}" / f"e{number % 2}").mkdir(parents=True, exist_ok=True)
        (folder / f"f{number}").write_text(f"file {number}")
    os.link(top / "d0/e0/f0", top / "d1/link")
    (top / "symlink").symlink_to("d1/link")
    return contents(top)


def await_graph(rig, value, *clients):
    for client in clients or rig.clients.values():
        wait_for(f"client {client.number} has the graph", lambda c=client: f"homes {value}\n" in c.volfile())


def await_spread(pvc):
    wait_for("the home has ended", lambda: homes.of(pvc.folder) is None)


def run_to_end(rig, verb, *bricks):
    """Runs a rebalance or the removal of bricks, and returns the number of its failures."""
    moves.run_to_end(rig, task := ("volume", verb, "data", *bricks))
    status = rig.gluster(1, *task, "status", "--xml").partition("<aggregate>")[2]
    return int(re.search(r"<failures>(\d+)", status)[1])


def names_of(bricks):
    return [f"{host(node)}:/data/{folder}" for node, folder in bricks]
