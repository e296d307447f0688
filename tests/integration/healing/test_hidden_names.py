"""A heal hides a removed folder on the copy that was away, with the former names of its files."""

import pytest

from tests.integration.bare import bricks_away, slow_disk
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
CLIENT, SINK = CLIENTS[0], 1


def test_they_stop_counting_as_links_although_that_copy_has_ended_its_sweeps(tmp_path):
    with shared_volume(tmp_path, "1x3", slow_disk("rename", 8)) as pool:
        pool.shell(CLIENT, "mkdir -p /m/outer/removed && touch /m/outer/removed/file")
        with bricks_away(pool, CLIENT, (SINK,), "brick"):
            pool.shell(CLIENT, "cd /m/outer && ln removed/file . && rm -r removed")
        healed = pool.files(SINK) / "data/brick/outer/file"
        wait_for("it has one name and its handle", lambda: healed.exists() and healed.stat().st_nlink == 2)
