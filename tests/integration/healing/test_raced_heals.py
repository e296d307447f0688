"""A lookup gives nothing from a copy that answers before a heal, if the others answer after it."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.integration.bare import await_bricks, bricks_away, heal, set_options
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, PATIENT, cut_off, shared_volume, total_requests
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
NODES, (WRITER, READER) = (1, 2, 3), CLIENTS
SINK, *SOURCES = NODES
DAEMON = "cluster.self-heal-daemon"
TIME = 2000
KINDS = {
    "file": ("printf old > entry", "printf new 1<> entry"),
    "symlink": ("ln -s target entry", "true"),
    "folder": ("mkdir entry", "touch entry/new"),
}
"""How to create it, and how to change it."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    options = PATIENT | {"cluster.read-subvolume-index": str(NODES.index(SINK))}
    with shared_volume(tmp_path_factory.mktemp("raced"), "1x3", options) as pool:
        pool.gluster(1, "volume", "profile", "data", "start")
        # With these, the walk to a name needs no request.
        patient = "attribute-timeout=600,entry-timeout=600"
        pool.shell(READER, f"umount /m; mount -t glusterfs -o {patient} {host(1)}:/data /m")
        yield pool


@pytest.mark.parametrize("kind", KINDS)
def test_a_lookup_that_a_heal_overtakes_gives_the_last_change(pool, kind):
    create, change = KINDS[kind]
    entry = pool.files(READER) / "m" / kind / "entry"
    pool.shell(WRITER, f"mkdir /m/{kind}; cd /m/{kind}; {create}")
    set_options(pool, {DAEMON: "off"})
    with bricks_away(pool, WRITER, (SINK,), "brick"):
        pool.shell(WRITER, f"cd /m/{kind}; {change}; touch -h -d @{TIME} entry")
    await_bricks(pool, READER, len(NODES))
    os.stat(entry.parent)
    before = total_requests(pool, "LOOKUP")
    with ThreadPoolExecutor() as threads, cut_off(pool, READER, *SOURCES):
        seen = threads.submit(os.lstat, entry)
        wait_for("the stale copy has answered", lambda: total_requests(pool, "LOOKUP") > before)
        set_options(pool, {DAEMON: "on"})
        heal(pool, *NODES)
    assert seen.result().st_mtime == TIME
    if kind == "file":
        assert entry.read_text() == "new"
