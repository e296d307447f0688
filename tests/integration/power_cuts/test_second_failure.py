"""Two of three copies lose power together before the third, which was down, has been healed.

One name must not end with different files on the copies, because its reads would fail for ever.
`POWER_CUTS` sets the number of cuts.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from tests.integration.observations import (
    all_well,
    await_copies,
    await_no_marks,
    come_back,
    first_brick,
    starts,
)
from tests.integration.pool import Pool, running
from tests.integration.writer import copy_of, writer
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab]

COPIES = (1, 2, 3)
CLIENT = 4
CUTS = int(os.environ.get("POWER_CUTS", "1"))


@pytest.fixture(scope="module")
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    folder = tmp_path_factory.mktemp("three")
    with running(folder, *COPIES, CLIENT, environment="GLUSTER_SIDECAR_REPLICATION=3") as pool:
        pool.want(*COPIES, spares=(CLIENT,), grace=3600)
        pool.settled(*COPIES)
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m")
        yield pool


@pytest.mark.parametrize("third", ["boots", pytest.param("runs", marks=pytest.mark.thorough)])
def test_all_copies_end_identical_and_in_sync(pool: Pool, third: str) -> None:
    """The third copy lost power and boots during the second cut; or it was cut off, and runs."""
    for number in range(1, CUTS + 1):
        all_well(pool)
        with writer(pool, CLIENT, f"/m/{third}{number}", number) as writes:
            writes.go_on()
            for node in COPIES:  # all lose power, and unsynced data, within seconds
                pool.shell(node, "sync -f /data")
            before = starts(pool, *COPIES)
            leave, be_back = (pool.cut_power, pool.power_on) if third == "boots" else (pool.cut, pool.mend)
            leave(1)
            pool.announce(1, ready=False)
            writes.go_on()
            synced = f"synced-{third}{number}"
            pool.shell(CLIENT, f"echo kept > /m/{synced} && sync /m/{synced} /m")
            writes.go_on()
            be_back(1)
            pool.announce(1)
            pool.cut_power(2, 3)
            come_back(pool, before, 2, 3)
            if third == "boots":
                await_copies(pool, before, 1)
            writes.end()
        # The leader's notes may be from before the cut: a lock that it left in glusterd lasts three minutes.
        await_no_marks(pool, *COPIES)
        all_well(pool)
        assert {pool.shell(node, f"cat {first_brick(pool, node)}/{synced}") for node in COPIES} == {"kept\n"}
        for folder in range(1, number + 1):
            first, *others = (copy_of(pool, node, f"{third}{folder}") for node in COPIES)
            assert others == [first, first], f"folder {folder}"
            assert first, "what was synced is there"
