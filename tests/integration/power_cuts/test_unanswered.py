"""A copy loses power, starts while the other copy cannot answer, and restarts before that one is back.

If the restart erased the record of the cut, both copies would count as in sync, and differ forever.
"""

from __future__ import annotations

from pathlib import Path

import pytest
from gluster_sidecar.common.system.run_files import LIFE_FILE, START_FILE
from gluster_sidecar.contract import MemberKey, member_name
from gluster_sidecar.storage_node.daemon.checkpoint import NOTE

from tests.integration.bare import await_bricks
from tests.integration.commands import wait_for
from tests.integration.observations import all_well, answers, await_copies, await_no_marks, starts
from tests.integration.pool import Pool, running
from tests.integration.writer import copy_of
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

CUT, SILENT, CLIENT = 1, 2, 3


def boot(pool: Pool) -> None:
    """Waits for the first report, so that the other node cannot answer one from before the boot."""
    earlier = pool.data(member_name(CUT)).get(MemberKey.UNCLEAN, "")
    pool.power_on(CUT)
    wait_for("it has reported", lambda: pool.data(member_name(CUT)).get(MemberKey.UNCLEAN, "") != earlier)


def start_alone(pool: Pool) -> None:
    """Lets glusterd start without an answer, as its sidecar does after three minutes."""
    pool.shell(CUT, f"echo '{{\"uuid\": null}}' > /run/start && mv /run/start {START_FILE}")
    wait_for("its glusterd answers", lambda: answers(pool, CUT))


def test_the_copies_are_still_compared(tmp_path: Path) -> None:
    with running(tmp_path, CUT, SILENT, CLIENT) as pool:
        pool.want(CUT, SILENT, spares=(CLIENT,), grace=3600)
        pool.settled(CUT, SILENT)
        all_well(pool)
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m")
        await_bricks(pool, CLIENT, 2)
        before = starts(pool, CUT)
        pool.shell(CLIENT, "mkdir /m/f && cd /m/f && touch old gone && sync * . /m")
        pool.stop_syncs(CUT)
        pool.shell(CLIENT, "cd /m/f && mv old new && rm gone && cd / && umount /m")
        pool.cut(SILENT)
        pool.cut_power(CUT)
        pool.announce(SILENT, ready=False)
        boot(pool)
        start_alone(pool)
        assert sorted(copy_of(pool, CUT, "f")) == ["gone", "old"]
        pool.shut_down(CUT)
        boot(pool)
        pool.mend(SILENT)
        pool.announce(SILENT)
        await_copies(pool, before, CUT)
        await_no_marks(pool, CUT, SILENT)
        assert [list(copy_of(pool, node, "f")) for node in (CUT, SILENT)] == [["new"], ["new"]]
        life = pool.shell(CUT, f"cat {LIFE_FILE}")
        wait_for("the record of the cut is gone", lambda: life in pool.shell(CUT, f"cat /data/{NOTE}"))
