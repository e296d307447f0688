"""A shrink removes a link file only if it still is one (dht-keep-source.patch)."""

import os
import subprocess

import pytest

from tests.integration.bare import slow_disk
from tests.integration.commands import wait_for
from tests.integration.rebalance.moves import CLIENTS, SETS, has_ended, removal_of, two_sets

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
CLIENT, LEAVING = CLIENTS[0], SETS[1]
REMOVAL = removal_of(LEAVING)


def test_a_file_that_takes_the_name_of_a_listed_link_file_stays(tmp_path):
    """The mover lists a folder, and then removes its link files one by one. It comes to the root last."""
    with two_sets(tmp_path, slow_disk("unlink", 0.3)) as pool:
        staying, leaving = (pool.files(nodes[0]) / "data/brick" for nodes in SETS)
        pool.shell(CLIENT, "cd /m; echo new | tee $(seq 20); mkdir d; cd d; touch $(seq 200)")
        # Renamed over a name of the other set, a file leaves a link file there.
        pairs = zip(os.listdir(staying / "d"), os.listdir(leaving / "d")[:60], strict=False)
        pool.shell(CLIENT, "cd /m/d; " + "; ".join(f"mv {old} {new}" for old, new in pairs))
        links = [file for file in (leaving / "d").iterdir() if (staying / "d" / file.name).exists()]
        source = next(leaving.glob("[0-9]*")).name

        with subprocess.Popen(["nsenter", *pool.into(1), "gluster", "--mode=script", *REMOVAL, "start"]):
            wait_for("the removal of link files has begun", lambda: not all(map(os.path.exists, links)))
            pool.shell(CLIENT, f"mv /m/{source} /m/d/{links[-1].name}")
        wait_for("the files have moved", lambda: has_ended(pool, REMOVAL))
        assert pool.shell(CLIENTS[1], f"cat /m/d/{links[-1].name}").strip() == "new"
