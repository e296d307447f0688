"""A client dies while it holds a file lock, and the other clients continue."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.integration.bare import bare, become_peers, start_volume
from tests.integration.commands import wait_for
from tests.integration.pool import Pool
from tests.integration.sharing.pools import CLIENT, DUMP
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab]

WRITER, OTHER = 1, 2
WRITE = "import os; f = os.open('/m/file', os.O_CREAT | os.O_WRONLY)\nwhile True: os.pwrite(f, b'x', 0)"


@pytest.fixture
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    with bare(tmp_path_factory.mktemp("dead"), WRITER, OTHER) as pool:
        become_peers(pool, WRITER, OTHER)
        # The heal daemon is off: by locking and unlocking the file, it would wake the blocked removal.
        start_volume(pool, WRITER, OTHER, options={"cluster.self-heal-daemon": "off"})
        for node in (WRITER, OTHER):
            pool.shell(node, f"mkdir -p /m && mount -t glusterfs {host(node)}:/data /m")
        yield pool


def test_a_file_can_be_deleted_though_the_client_that_wrote_it_is_dead(pool: Pool) -> None:
    """Without patches/locks-dead-clients.patch the `rm` hangs for half an hour, and so does the heal
    daemon if it is the one to delete."""
    pool.shell(WRITER, f'python3 -c "{WRITE}" >/dev/null 2>&1 &')
    wait_for("it writes", lambda: pool.shell(OTHER, "cat /m/file 2>/dev/null || true") == "x")

    def stopped_with_a_lock() -> bool:
        pool.shell(WRITER, f"kill -STOP {CLIENT}")
        if "(ACTIVE)" in pool.shell(OTHER, DUMP):
            return True
        pool.shell(WRITER, f"kill -CONT {CLIENT}")
        return False

    wait_for("the writer has a lock", stopped_with_a_lock)
    pool.shell(OTHER, "(rm /m/file; echo $? > /run/removed) >/dev/null 2>&1 &")
    wait_for("the removal waits for it", lambda: "op=UNLINK" in pool.shell(OTHER, DUMP))
    pool.shell(WRITER, f"kill -9 {CLIENT}")
    wait_for("it is removed", lambda: pool.shell(OTHER, "cat /run/removed 2>/dev/null || true") == "0\n")
