"""A run in a PVC that two machines share."""

import itertools
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, redirect_stdout

from gluster_sidecar.contract.claims import directory

from tests.integration.claims.provisioned import MIB, claims_on, mount_for
from tests.integration.sharing.pools import CLIENTS
from tests.overlap.allowed import ALLOWED, IN_ONE_SET
from tests.overlap.runs import running


@contextmanager
def _machines(folder, layout, **settings):
    # pytest-xdist passes only stderr on at once.
    with claims_on(folder, layout, disk_size="8G", **settings) as claims, redirect_stdout(sys.stderr):
        for client in CLIENTS:
            mount_for(claims.pool, client, directory("any"), "/pods", claims.bricks)  # without `acl`
        yield claims, [claims.pool.enter(client) for client in CLIENTS]


@contextmanager
def run_in_pvc(folder, layout, image=None, **settings):
    with _machines(folder, layout, rootfs=image) as (claims, machines):
        allowed = ALLOWED if layout == "2x2" else IN_ONE_SET
        with running(layout, machines, claims.inside(claims.new(1024 * MIB)), allowed, **settings) as run:
            yield run


def bad_seeds_in_homes(folder, seeds, count):
    """Plays `count` histories in each new home, and then more until it is released."""
    bad = []
    with (
        _machines(folder, "2x2", has_homes=True) as (claims, machines),
        running("homes", machines, "", ALLOWED) as run,
        ThreadPoolExecutor() as threads,
    ):
        for first in seeds:
            run.folder, run.allowed = claims.inside(record := claims.new(1024 * MIB)), IN_ONE_SET
            bad += run.bad_seeds([first, *itertools.islice(seeds, count - 1)]).items()
            run.allowed, release = list(ALLOWED), threads.submit(claims.release, record)
            while not release.done():
                bad += run.bad_seeds([first := first + 1_000_000]).items()
            release.result()
    return bad
