"""A rebalance starts once the clients know the new bricks, and ends when every node has done its share."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from gluster_sidecar.common.gluster import xml
from gluster_sidecar.common.model import Task, TaskState
from gluster_sidecar.contract import SETTLED_NAME, SettledKey, host_name

from tests.integration.commands import wait_for
from tests.integration.observations import MOUNT, SUM, fill, first_brick, spread_over, sums_by_name
from tests.integration.pool import running

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

NODES, FILES = (1, 2, 3, 4), 80
SUM_BY_NAME = sums_by_name(FILES)


def test_a_rebalance_completes_on_a_node_whose_glusterd_restarts(tmp_path: Path) -> None:
    """The restarted glusterd forgets the rebalance, and the aggregate status is "completed" without it."""
    with running(tmp_path, *NODES) as pool:
        pool.want(1, 2)
        pool.settled(1, 2)
        fill(pool, 800)
        pool.want(*NODES)
        wait_for("the rebalance begins", lambda: "StartRebalance" in pool.log(1))
        pool.shell(2, "kill -9 $(pidof glusterd)")
        wait_for("the data is spread", lambda: spread_over(pool, 4))
        answers = list[str]()

        def answered() -> bool:
            """Refused while another command has the lock."""
            script = "gluster --mode=script --xml volume rebalance data status || true"
            answers.append(pool.shell(1, script))
            return "<aggregate>" in answers[-1]

        wait_for("glusterd tells of the rebalance", answered)
        hosts = {host_name(node, "default") for node in NODES}
        asked = Task("1", TaskState.RUNNING)
        result = xml.with_rebalance(asked, ET.fromstring(answers[-1]), hosts, host_name(1, "default"))
        assert (result.state, result.failures) == (TaskState.DONE, 0)


def test_data_is_not_moved_before_a_client_knows_of_the_new_bricks(tmp_path: Path) -> None:
    """Such a client cannot see moved files. A client is late when the pod of its volfile server has just been
    replaced; this test pauses the client itself."""
    with running(tmp_path, *NODES) as pool:
        pool.want(1, 2)
        pool.settled(1, 2)
        fill(pool, FILES)
        before, by_name = pool.shell(1, SUM), pool.shell(1, SUM_BY_NAME)
        client = pool.shell(1, f"{MOUNT} pgrep -ax glusterfs | grep /run/t").split()[0]
        pool.shell(1, f"kill -STOP {client}")
        try:
            pool.want(*NODES)
            late = "do not know of the new bricks yet"
            wait_for("it is waited for", lambda: late in pool.data("gluster-status").get("doing", ""))
            assert "StartRebalance" not in pool.log(1)
        finally:
            pool.shell(1, f"kill -CONT {client}")
        wait_for("the rebalance begins", lambda: "StartRebalance" in pool.log(1))
        assert pool.shell(1, SUM_BY_NAME) == by_name
        wait_for("the data is spread", lambda: spread_over(pool, 4))
        assert pool.shell(1, SUM) == before


HOLD = (
    "import fcntl, signal; file = open('/run/t/{}', 'r+'); fcntl.lockf(file, fcntl.LOCK_EX);"
    " print('held', flush=True); signal.pause()"
)


def test_a_shrink_reports_a_locked_file_and_resumes_after_the_unlock(tmp_path: Path) -> None:
    with running(tmp_path, *NODES) as pool:
        pool.want(*NODES)
        pool.settled(*NODES)
        fill(pool)
        before = pool.shell(1, SUM)
        there = pool.shell(
            3, f"find {first_brick(pool, 3)} -maxdepth 1 -name 'f*' -size +0 -printf '%f\\n'"
        ).split()
        # The holder of a smaller file would follow it.
        pool.shell(1, f"{MOUNT} truncate --size=+1G /run/t/{there[0]}")
        hold = f'{MOUNT} python3 -c "{HOLD.format(there[0])}" > /run/held 2>&1 &'
        holder = pool.shell(1, f"{hold} until [ -s /run/held ]; do sleep 0.1; done; echo $!")
        pool.want(1, 2)
        why = f"it is locked on node {pool.shell(1, 'uname -n').strip()}"
        locked = f"did not move off storage nodes 3, 4 (/{there[0]}: {why}): the leader retries at"
        wait_for("up says which", lambda: locked in pool.data(SETTLED_NAME)[SettledKey.SETTLED])
        pool.shell(1, f"truncate --size=-1G /run/t/{there[0]}; kill {holder}")
        pool.settled(1, 2)
        assert pool.shell(1, SUM) == before
