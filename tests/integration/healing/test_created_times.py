"""What a heal creates has its times from the start (afr-created-times.patch)."""

import os

import pytest

from tests.integration.bare import bricks_away, slow_disk
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
CLIENT, SOURCE, SINK = CLIENTS[0], 1, 3
TIMES = "trusted.glusterfs.mdata"


def test_a_folder_has_its_times_before_its_attributes_are_healed(tmp_path):
    """The bricks hold that heal back, because it sets extended attributes."""
    with shared_volume(tmp_path, "1x3", slow_disk("setxattr", 0)) as pool:
        with bricks_away(pool, CLIENT, (SINK,), "brick"):
            pool.shell(CLIENT, "cd /m; mkdir -p folder/inner; touch -d 2001-01-01 folder")
            pool.gluster(1, "volume", "set", "data", "delay-gen.delay-duration", "600000000")
        source, sink = (pool.files(node) / "data/brick/folder" for node in (SOURCE, SINK))
        pool.gluster(1, "volume", "heal", "data")
        wait_for("the heal has created it", lambda: sink.exists() and "trusted.gfid" in os.listxattr(sink))
        assert os.getxattr(sink, TIMES) == os.getxattr(source, TIMES)
