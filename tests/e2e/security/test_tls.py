"""Encryption on the lab: migration and rotation under the chaos writers, then growth and shrink."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator, Sequence

import pytest
from gluster_sidecar.common.firewall.rules import pods_table_name
from gluster_sidecar.common.tls.secrets import TURN_SECONDS
from gluster_sidecar.contract import AUTHORITY, CERTIFICATE, ENCRYPTION_FOLDER, KEY, SINCE

from chaos.journal import LEAST_PAUSE
from chaos.lanes import Happened
from chaos.run import Scene, under_writers
from chaos.workload import Workload
from lab.settings import NAMESPACE
from tests.e2e.clients import pod_on
from tests.e2e.harness import Stack, wait_for
from tests.e2e.machines import has_table

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def without_an_error(stack: Stack, name: str, change: Callable[[Workload], None]) -> None:
    """Makes the change under the writers, and prints their longest pause."""

    def disturb(scene: Scene) -> Sequence[Happened]:
        change(scene.clients)
        return ()

    report = under_writers(stack.lab, disturb, name, print)
    pauses = [end - begin for writer in report.writers for begin, end in writer.pauses]
    print(
        report.summary(),
        f"longest pause: {max(pauses):.1f} s" if pauses else f"no pause of {LEAST_PAUSE:.0f} s",
        sep="; ",
    )
    assert report.well, report.summary()
    assert [writer.failed for writer in report.writers if writer.failed] == []


def test_a_cluster_in_use_is_moved_to_tls(cluster: Stack) -> None:
    def migrate(_: Workload) -> None:
        cluster.pulumi("config", "rm", "encryption")
        assert "bricks up" not in cluster.up()
        assert cluster.status()["encryption"] == "on"
        table = pods_table_name(NAMESPACE)
        wait_for(
            "no filter is left", lambda: not any(has_table(cluster, n, table) for n in cluster.lab.ready())
        )

    cluster.set(encryption="none")
    cluster.up()
    without_an_error(cluster, "migration", migrate)


def test_the_authority_and_all_certificates_are_replaced(cluster: Stack) -> None:
    """Uses the command from docs/security.md. The test shortens the waits by backdating the Secret."""

    def backdate(turns: int) -> None:
        since = str(int(time.time()) - turns * TURN_SECONDS - 1)  # noqa: TID251
        cluster.kubectl("patch", "secret", AUTHORITY, "-p", json.dumps({"stringData": {SINCE: since}}))

    def rotate(clients: Workload) -> None:
        pods = [*cluster.pods(), *(pod_on(cluster, "gluster-client", one.machine) for one in clients.writers)]

        def each(command: str) -> Iterator[str]:
            script = f"cd {ENCRYPTION_FOLDER}; {command}"
            return (cluster.kubectl("exec", pod, "--", "sh", "-c", script).strip() for pod in pods)

        def await_trust(count: str) -> None:
            wait_for(f"all trust {count}", lambda: all(n == count for n in each("grep -c BEGIN ca.pem")), 600)

        old = set(each("sha256sum own.pem"))
        gone = [{"op": "remove", "path": f"/data/{key}"} for key in (CERTIFICATE, KEY)]
        cluster.kubectl("patch", "secret", AUTHORITY, "--type=json", "-p", json.dumps(gone))
        await_trust("2")
        backdate(1)
        wait_for("all have new certificates", lambda: old.isdisjoint(each("sha256sum own.pem")), 600)
        backdate(2)
        await_trust("1")

    without_an_error(cluster, "rotation", rotate)


def test_an_encrypted_cluster_grows_and_shrinks(cluster: Stack) -> None:
    cluster.app(
        "cd /mnt/glusterfs && rm -rf chaos-* && mkdir tls && for i in $(seq 60); do echo $i > tls/$i; done"
    )
    resize(cluster, 4)
    resize(cluster, 2)


def resize(stack: Stack, count: int) -> None:
    stack.set(nodeCount=count)
    stack.up()
    bricks = 3 * count // 2
    wait_for("the data is spread", lambda: len(stack.data("gluster-status", "balanced").split()) == bricks)
    assert stack.app("cat /mnt/glusterfs/tls/* | sort -n").split() == [str(i) for i in range(1, 61)]
