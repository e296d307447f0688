"""The heal daemon outlives a change of the bricks in the middle of its heals (afr-retired-graphs.patch)."""

import os

import pytest

from tests.integration.bare import add_set, await_bricks, bricks_away, heal, slow_disk
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
NODES, CLIENT, SINK = (1, 2, 3), CLIENTS[0], 1
DAEMON = "$(cat /var/run/gluster/shd/data/data-shd.pid)"
FILES = 40


def healers(pool, node):
    return int(pool.shell(node, f"cat /proc/{DAEMON}/task/*/comm | grep -c shdheal || true"))


def test_it_ends_its_old_healers_and_goes_on(tmp_path):
    with shared_volume(tmp_path, "1x3", slow_disk("read", 1)) as pool:
        pool.shell(CLIENT, f"cd /m; touch $(seq {FILES})")
        with bricks_away(pool, CLIENT, (SINK,), "brick"):
            pool.shell(CLIENT, f"cd /m; for file in $(seq {FILES}); do head -c 3M /dev/urandom > $file; done")
        daemons = [pool.shell(node, f"echo {DAEMON}") for node in NODES]
        for_one_set = healers(pool, SINK + 1)
        copies = [pool.files(SINK) / f"data/brick/{file + 1}" for file in range(FILES)]
        wait_for("the heals have begun", lambda: any(map(os.path.getsize, copies)))
        add_set(pool, NODES, "more")
        await_bricks(pool, CLIENT, 6)
        pool.gluster(1, "volume", "set", "data", "delay-gen.delay-duration", "1")
        heal(pool, *NODES)
        assert [pool.shell(node, f"cd /proc/{DAEMON} && basename $PWD") for node in NODES] == daemons
        wait_for(
            "only the healers of two sets run", lambda: {healers(pool, n) for n in NODES} == {2 * for_one_set}
        )
