"""Four clients create, rename, delete and lock the same few names at the same time.

On stock GlusterFS 11.1 they deadlock within seconds (`locks-renamed-files.patch`), and they still see names
that were renamed or deleted (`dht-replaced-names.patch`, `md-cache-old-names.patch`).
"""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.integration.bare import bare, become_peers, start_volume
from tests.integration.crowd import crowd
from tests.integration.pool import running, wait_for

pytestmark = [pytest.mark.lab]

CLIENTS = (3, 4, 5, 6)
FEW, MANY = (1, 2, 3, 4), (1, 2, 3, 4, 5, 6)
MOVED = "find /data/brick -path '*/writer-*' -type f -size +0 -not -perm /1000"


def test_concurrent_changes_are_linearizable(tmp_path: Path) -> None:
    with bare(tmp_path, 1, 2, *CLIENTS) as pool:
        become_peers(pool, 1, 2)
        start_volume(pool, 1, 2, folders=("one", "two"))
        with crowd(pool, *CLIENTS) as clients:
            clients.go_on(400)
            clients.stop()
            judged = clients.judged()
            assert (judged.broken, judged.undecided) == ((), ())
            assert judged.rounds > 1
            assert clients.broken() == []


@pytest.mark.thorough
def test_a_volume_grows_and_shrinks_under_load(tmp_path: Path) -> None:
    """A brick removal always misses some files that are renamed meanwhile, but it still finishes.

    The test does not check the clients' results, because some renames go wrong (docs/chaos.md).
    """
    with running(tmp_path, *MANY) as pool:
        pool.want(*FEW)
        pool.settled(*FEW)
        with crowd(pool, *FEW) as clients:
            pool.want(*MANY)
            pool.settled(*MANY)
            wait_for("files are on the new bricks", lambda: bool(pool.shell(MANY[-1], MOVED)))
            clients.go_on()
            pool.want(*FEW)
            pool.settled(*FEW)
            clients.go_on()
