"""A glusterd learns of a newer volume version from a peer while it is still committing the same change.

On 11.1-6 it loops forever and keeps the volume locked in the whole pool. The test fails without
patches/glusterd-import-volumes.patch.
"""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from tests.integration.bare import bare, become_peers
from tests.integration.commands import wait_for
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

SLOW = """
program=$(readlink -f "$(command -v glusterfsd)")
mv $program $program.real
cat > $program <<end
#!/bin/sh
if ! test -e /run/begun; then
  touch /run/begun
  until test -e /run/go; do sleep 0.1; done
  test ! -e /run/gluster/vols/data/*.pid || exit 0
fi
exec $program.real "\\$@"
end
chmod +x $program
"""
"""The first start of a brick on this machine waits for `/run/go`. It succeeds if another one has started the
brick meanwhile."""
HEARD = "Version of volume data differ"
STATUS = "gluster --mode=script volume status || true"


def test_a_change_that_arrives_twice_is_applied_once(tmp_path: Path) -> None:
    with bare(tmp_path, 1, 2) as pool:
        become_peers(pool, 1, 2)
        bricks = [f"{host(node)}:/data/brick" for node in (1, 2)]
        pool.gluster(1, "volume", "create", "data", "replica", "2", *bricks, "force")
        pool.shell(2, SLOW)
        command = ["nsenter", *pool.into(1), "gluster", "--mode=script", "volume", "start", "data"]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL):
            wait_for("node 2 carries it out", (pool.files(2) / "run/begun").exists)
            pool.shell(1, "kill -9 $(pidof glusterd)")
        wait_for(
            "node 2 hears of the newer volume", lambda: HEARD in pool.shell(2, "cat /var/log/daemon.log")
        )
        assert host(1) in pool.gluster(2, "peer", "status"), "and has had time to import it"
        pool.shell(2, "touch /run/go")
        wait_for("both bricks and a heal daemon run", lambda: pool.shell(2, STATUS).count(" Y ") >= 3)
        first, second = (pool.shell(node, "grep ^version= /data/glusterd/vols/data/info") for node in (1, 2))
        assert first == second
