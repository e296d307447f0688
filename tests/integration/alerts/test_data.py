"""Real faults of files, disks and replica sets fire their alerts, and the runbooks' remedies end them."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.integration.alerts.prometheus import Prometheus, watched
from tests.integration.command import allow_operations, kubectl_gluster
from tests.integration.commands import wait_for
from tests.integration.observations import (
    MOUNT,
    all_well,
    blame,
    fill,
    first_brick,
    metrics,
    replaced,
    spread_over,
    trouble,
    unseal,
)
from tests.integration.pool import Pool, running
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

OUT_OF_SYNC = ("GlusterOneCopyLeft", "GlusterNoCopyInSync")
HOLD = """
import os, signal, sys
os.write(os.open('/run/holder/f3', os.O_WRONLY | os.O_SYNC), b'1')
os.kill(int(sys.argv[1]), signal.SIGSTOP)
open('/run/held', 'w')
signal.pause()
"""
"""Stops the client in the time for which AFR keeps its lock after a write."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    with running(tmp_path_factory.mktemp("pool"), 1, 2) as pool:
        pool.want(1, 2)
        pool.settled(1, 2)
        fill(pool, 5)
        all_well(pool)
        yield pool


def test_clients_latency_and_the_last_clean_scrub_are_exported(pool: Pool) -> None:
    def of_node(name: str) -> float:
        return metrics(pool, 2).get(f'gluster_{name}{{gluster_node="2"}}', 0)

    wait_for("probes are timed", lambda: min(map(of_node, ("disk_probe_seconds", "brick_probe_seconds"))) > 0)
    wait_for("two heal daemons and a mount are counted", lambda: of_node("brick_clients") == 3)
    pool.shell(1, "umount /run/t")
    wait_for("the mount is gone", lambda: of_node("brick_clients") == 2)
    scrubbed = "gluster_last_clean_scrub_timestamp_seconds"
    assert scrubbed not in metrics(pool, 1)
    kubectl_gluster(pool, "scrub")
    wait_for("the leader exports the scrub", lambda: scrubbed in metrics(pool, 1))


def test_split_brain(pool: Pool) -> None:
    unseal(pool, "f1")
    with watched(pool) as prometheus:
        for node, other in ((1, 2), (2, 1)):
            pool.shell(node, f"printf 'version {node}' > {first_brick(pool, node)}/f1")
            blame(pool, node, f"{first_brick(pool, node)}/f1", other)
        prometheus.fires("GlusterSplitBrain", may=OUT_OF_SYNC)
        kubectl_gluster(pool, "split-brain", "/f1", "--keep", "2")


def test_a_client_hangs_while_it_holds_a_lock(pool: Pool) -> None:
    server = f"{host(1)}:/data"
    for machine in ("holder", "waiter"):
        named = f"echo {machine} > /proc/sys/kernel/hostname; mount -t glusterfs {server} /run/{machine}"
        pool.shell(1, f"mkdir /run/{machine}; unshare --uts sh -c '{named}'")
    client = "$(pgrep -f '^[^ ]*glusterfs .* /run/holder$')"
    said = "node waiter has waited for over a minute for a lock on /f3 that node holder holds"
    pool.gluster(1, "volume", "set", "data", "cluster.post-op-delay-secs", "60")
    with watched(pool) as prometheus:
        pool.shell(1, f'python3 -c "{HOLD}" {client} >&- 2>&- &')
        wait_for("the lock is held", (pool.files(1) / "run/held").exists)
        pool.shell(1, "(echo 2 > /run/waiter/f3; touch /run/written) >&- 2>&- &")
        prometheus.fires("GlusterRequestBlocked", may=OUT_OF_SYNC)
        assert 'gluster_blocked_request{holder="holder",machine="waiter"}' in metrics(pool, 1)
        assert "/f3" not in metrics(pool, 1), "anybody can read that port"
        assert said in " ".join(kubectl_gluster(pool, "status", status=2).split())
        wait_for("the Event", lambda: said in pool.kubectl("get", "events"))
        pool.shell(1, f"kill -9 {client}")
        wait_for("the write has ended", (pool.files(1) / "run/written").exists)
    pool.shell(1, "umount -l /run/holder /run/waiter")
    pool.gluster(1, "volume", "reset", "data", "cluster.post-op-delay-secs")


def leave_free(pool: Pool, percent: int) -> None:
    """A client fills the volume with one more file."""
    used, free = map(int, pool.shell(2, "df -B1 --output=used,avail /data").split()[2:])
    left = (used + free) * percent // 100
    pool.shell(1, f"{MOUNT} fallocate -l {free - left} /run/t/big{percent}")
    gauge = 'gluster_disk_free_bytes{gluster_node="2"}'
    wait_for("the sidecar has seen it", lambda: metrics(pool, 2)[gauge] < (free + left) / 2)


def test_a_disk_that_is_shared_with_the_kubelet_warns_earlier(pool: Pool) -> None:
    with watched(pool) as prometheus:
        # In a pod, /tmp is an emptyDir on the kubelet's disk.
        pool.shell(2, "mkdir /data/kubelet && mount --bind /data/kubelet /tmp")
        leave_free(pool, 22)
        prometheus.fires("GlusterSharedDiskLow", may=["GlusterDiskFullSoon"], minutes=10)
        wait_for("status warns", lambda: "shared with the kubelet: LOW" in kubectl_gluster(pool, "status"))
        pool.shell(2, "umount --lazy /tmp")
        pool.shell(1, "rm /run/t/big*")


def test_disks_fill_up_while_a_file_cannot_be_healed(pool: Pool) -> None:
    """The faults overlap because the leader waits five real minutes before it calls a heal stuck."""
    unhealed = ("GlusterHealsStuck", "GlusterOneCopyLeft")
    with watched(pool) as prometheus:
        pool.shell(2, f"chattr +i {first_brick(pool, 2)}/f2")
        pool.shell(1, f"{MOUNT} echo more >> /run/t/f2")

        for percent in (75, 55, 35):
            leave_free(pool, percent)
            prometheus.record(minutes=60)
        prometheus.fires("GlusterDiskFullSoon", may=unhealed, minutes=20)
        leave_free(pool, 8)
        prometheus.fires("GlusterDiskFullSoon", "GlusterDiskLow", may=unhealed, minutes=30)
        leave_free(pool, 2)
        prometheus.fires("GlusterDiskFullSoon", "GlusterDiskLow", "GlusterDiskFull", may=unhealed, minutes=30)
        pool.shell(1, "rm /run/t/big*")

        # Beside the brick: a client would take many minutes for 64,000 files.
        pool.shell(2, "mkdir /data/many && cd /data/many && seq $(($(stat -f -c %d .) - 2000)) | xargs touch")
        prometheus.fires("GlusterInodesLow", may=unhealed, minutes=30)
        pool.shell(2, "rm -r /data/many")

        prometheus.fires("GlusterHealsStuck", may=["GlusterOneCopyLeft"], minutes=30)
        assert "/f2" in kubectl_gluster(pool, "status", status=2)
        pool.shell(2, f"chattr -i {first_brick(pool, 2)}/f2")


def test_a_growth_lacks_machines_and_a_shrink_loses_them(pool: Pool) -> None:
    with watched(pool) as prometheus:
        pool.want(1, 2, 3, 4)
        prometheus.fires("GlusterNodesMissing")
        for node in (3, 4):
            pool.power_on(node)
            pool.announce(node)
        wait_for("the data is spread", lambda: spread_over(pool, 4))
        prometheus.quiet()

        pool.shut_down(4)
        pool.announce(4, ready=False)
        prometheus.fires("GlusterOneCopyLeft")
        pool.shut_down(3)
        pool.announce(3, ready=False)
        pool.want(1, 2)
        prometheus.fires("GlusterNoCopyInSync", "GlusterShrinkStuck")
        for node in (3, 4):
            pool.power_on(node)
            pool.announce(node)
        pool.settled(1, 2)


def test_all_disks_are_lost(tmp_path):
    with running(tmp_path, 1, 2) as pool:
        pool.want(1, 2)
        pool.settled(1, 2)
        all_well(pool)
        for node in (1, 2):
            pool.power_off(node)
        for node in (1, 2):
            replaced(pool, node, off=False)
        wait_for("the leader says so", lambda: "recover" in trouble(pool))
        prometheus = Prometheus(pool)
        prometheus.fires("GlusterSetLost", may=("GlusterNodesMissing", "GlusterStateUnknown"))
        allow_operations(pool)
        kubectl_gluster(pool, "recover", "--yes")
        prometheus.quiet()
