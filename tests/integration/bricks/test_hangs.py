"""A brick, a disk, glusterd or a heal daemon hangs instead of dying. Each test ends with a healthy pool.

GlusterFS itself ends none of these hangs, and reports the pool as healthy.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterator

import pytest

from tests.integration.commands import wait_for
from tests.integration.observations import MOUNT, all_well, fill, first_brick, metrics, trouble, why
from tests.integration.pool import Pool, running

pytestmark = [pytest.mark.lab]

NODE = 2
HUNG = f'gluster_node_part_hung{{gluster_node="{NODE}",part="brick"}}'
COPIES = 'gluster_set_copies_in_sync{set="1"}'
HEALER = "/var/run/gluster/shd/data/data-shd.pid"
READY = (
    'python3 -c "import urllib.request as u;'
    " print(u.urlopen('http://127.0.0.1:24098/readyz').status)\" 2>/dev/null || true"
)


@pytest.fixture(scope="module")
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    with running(tmp_path_factory.mktemp("pool"), 1, 2) as pool:
        pool.want(1, 2)
        pool.settled(1, 2)
        fill(pool)
        yield pool


def events(pool: Pool) -> str:
    return pool.kubectl("get", "events", "-o", "jsonpath={range .items[*]}{.message}{'\\n'}{end}")


def is_ready(pool: Pool, node: int) -> bool:
    return "200" in pool.shell(node, READY)


def process(pool: Pool, name: str) -> str:
    return pool.shell(NODE, f"pidof {name} || true").strip()


def writes(pool: Pool) -> subprocess.Popen[bytes]:
    """Starts a write to one file through node 1's client. It may block for a long time."""
    return subprocess.Popen(
        ["nsenter", *pool.into(1), "sh", "-c", f"{MOUNT} echo x > /run/t/f1"], stdin=subprocess.DEVNULL
    )


@pytest.mark.thorough
def test_a_brick_that_is_stopped_is_not_ready_and_is_started_again(pool: Pool, unharmed: None) -> None:
    all_well(pool)
    old = process(pool, "glusterfsd")
    pool.shell(NODE, f"kill -STOP {old}")
    wait_for("it is not ready", lambda: "does not answer" in why(pool, NODE) and not is_ready(pool, NODE))
    wait_for("a metric tells it", lambda: metrics(pool, NODE).get(HUNG) == 1)
    wait_for("another process", lambda: process(pool, "glusterfsd") not in ("", old))
    all_well(pool)
    wait_for("metrics tell of two copies", lambda: metrics(pool, 1).get(COPIES) == 2)
    assert f"brick {first_brick(pool, NODE)} did not answer for 60 s: it was killed" in events(pool)


def test_a_brick_on_a_disk_that_hangs_is_taken_out_and_clients_go_on(pool: Pool) -> None:
    all_well(pool)
    old = process(pool, "glusterfsd")
    pool.shell(NODE, "fsfreeze -f /data")
    writer = writes(pool)
    try:
        wait_for("it is told", lambda: "has not taken a synced write" in trouble(pool))
        assert not is_ready(pool, NODE)
        wait_for("the writer goes on", lambda: writer.poll() is not None)
        assert writer.returncode == 0
        assert process(pool, "glusterfsd") in ("", old), "nothing is started on it"
    finally:
        pool.shell(NODE, "fsfreeze -u /data")
        writer.wait(120)
    wait_for("another process", lambda: process(pool, "glusterfsd") not in ("", old))
    all_well(pool)
    wait_for("nothing is told any more", lambda: trouble(pool) == "")
    assert "stops its brick process: the disk has not taken a synced write" in events(pool)


@pytest.mark.thorough
def test_a_glusterd_that_is_stopped_is_started_again(pool: Pool, unharmed: None) -> None:
    all_well(pool)
    old, bricks = process(pool, "glusterd"), process(pool, "glusterfsd")
    pool.shell(NODE, f"kill -STOP {old}")
    wait_for("it is not ready", lambda: not is_ready(pool, NODE))
    wait_for("another process", lambda: process(pool, "glusterd") not in ("", old))
    assert process(pool, "glusterfsd") == bricks, "its brick goes on"
    all_well(pool)


@pytest.mark.thorough
def test_a_heal_daemon_that_hangs_is_ended_and_started_again(pool: Pool, unharmed: None) -> None:
    all_well(pool)
    old = pool.shell(NODE, f"cat {HEALER}").strip()
    pool.shell(NODE, f"kill -STOP {old}")
    lives = f"p=$(cat {HEALER}); test $p != {old} && kill -0 $p && echo lives || true"
    wait_for("another process", lambda: pool.shell(NODE, lives) == "lives\n")
    all_well(pool)


@pytest.mark.thorough
def test_a_heal_daemon_that_glusterd_has_forgotten_is_ended(pool: Pool, unharmed: None) -> None:
    """Otherwise each new heal daemon finds its socket in use and exits, so nothing heals."""
    all_well(pool)
    old = pool.shell(NODE, f"cat {HEALER}; rm {HEALER}").strip()
    lives = f"p=$(cat {HEALER} 2>/dev/null) && test $p != {old} && kill -0 $p && echo lives || true"
    # A glusterd that has just started may name the old one again, or a new one that lives for a moment only.
    ended = f"grep -qx {old} {HEALER} && rm {HEALER}; kill -0 {old} || echo ended"
    wait_for("the old one has ended", lambda: pool.shell(NODE, ended) == "ended\n")
    wait_for("glusterd knows another one", lambda: pool.shell(NODE, lives) == "lives\n")
    all_well(pool)
