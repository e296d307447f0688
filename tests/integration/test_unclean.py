"""Copies lose power and unsynced data while a client writes. The sidecars get them back in sync (invariant
`unclean-is-not-in-sync`).

`POWER_CUTS` sets the number of cuts on each file system.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from tests.integration.observations import all_well, await_copies, come_back, starts
from tests.integration.pool import Pool, running
from tests.integration.writer import Tree, copy_of, writer
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab]

COPIES = (1, 2)
CLIENT = 3
CUTS = int(os.environ.get("POWER_CUTS", "2"))


@pytest.fixture(params=["ext4", pytest.param("xfs", marks=pytest.mark.thorough)])
def pool(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    """Two copies with the default options, and a client on a machine that keeps its power."""
    folder = tmp_path_factory.mktemp(request.param)
    with running(folder, *COPIES, CLIENT, file_system=request.param) as pool:
        pool.want(*COPIES, spares=(CLIENT,), grace=3600)
        pool.settled(*COPIES)
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m")
        yield pool


def test_nothing_that_was_acknowledged_is_lost_and_nothing_deleted_comes_back(pool: Pool) -> None:
    """This includes unsynced writes. Without `daemon.dirty_marking`, the copies differ but are reported
    healthy."""
    written = dict[int, Tree]()
    for number in range(1, CUTS + 1):
        lost = COPIES[number % 2]
        all_well(pool)
        with writer(pool, CLIENT, f"/m/{number}", number) as writes:
            writes.go_on()
            before = starts(pool, *COPIES)
            pool.cut_power(lost)
            pool.announce(lost, ready=False)
            writes.go_on()
            pool.power_on(lost)
            pool.announce(lost)
            await_copies(pool, before, lost)
            writes.go_on()
            writes.end()
        assert writes.asked == ()
        assert "(names: survivor" in pool.shell(sum(COPIES) - lost, "cat /var/log/daemon.log")
        for node in COPIES:  # a daemon names the record only if it is incomplete
            assert "record of changes" not in pool.shell(node, "cat /var/log/daemon.log")
        all_well(pool)
        written[number] = writes.there
        for node in COPIES:
            for folder, there in written.items():
                assert copy_of(pool, node, f"brick/{folder}") == there, f"node {node}, folder {folder}"


@pytest.mark.thorough
def test_copies_that_lose_power_together_end_identical(pool: Pool) -> None:
    """What was not synced may be lost, and is lost on both or on none."""
    for number in range(1, CUTS + 1):
        all_well(pool)
        with writer(pool, CLIENT, f"/m/{number}", number) as writes:
            writes.go_on()
            before = starts(pool, *COPIES)
            pool.cut_power(*COPIES)
            come_back(pool, before, *COPIES)
            writes.end()
        all_well(pool)
        for folder in range(1, number + 1):
            one, other = (copy_of(pool, node, f"brick/{folder}") for node in COPIES)
            assert one == other, f"folder {folder}"
    # A mark that no heal clears would keep a brick that restarts later out of sync.
    before = starts(pool, *COPIES)
    pool.shell(1, "kill -9 $(pidof glusterfsd)")
    await_copies(pool, before, 1)
