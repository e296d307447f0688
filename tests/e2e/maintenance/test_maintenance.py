"""Running applications notice neither an option, a growth, a new image with its clients, nor a shrink."""

import pytest

from chaos.faults import KUBELET
from gluster_stack.admission.running_clients import KEPT
from lab.images import PRODUCT
from tests import postgres
from tests.e2e import database
from tests.e2e.applications import applications, check_settings, upgrade, with_settings
from tests.e2e.claims.teams import spread_class
from tests.e2e.clients import clients, free_machines, on_machine, pod_on
from tests.e2e.harness import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
OPTION = 'volumeOptions["performance.read-ahead"]'


class Database:
    """PostgreSQL under pgbench."""

    def __init__(self, team, machine):
        self.team = team
        team.apply(with_settings(database.pod_on(team.stack.lab, machine)))
        team.kubectl("wait", "--for=condition=Ready", "pod/database", "--timeout=300s")
        self.shell(postgres.INITIALIZE)
        self.shell(f"{database.BENCH} &")

    def shell(self, script):
        return database.shell(self.team, script)

    def check(self):
        check_settings(self.team, "database")
        before = self.shell(f"{postgres.ask('checkpoint')} >/dev/null; {postgres.TRANSACTIONS}")
        assert self.shell("grep -iE 'error|fatal|panic|could not' /tmp/log /tmp/bench || true") == ""
        wait_for("more transactions", lambda: self.shell(postgres.TRANSACTIONS) != before)

    def verify(self):
        """After a restart, so that it reads what is stored."""
        committed = int(self.shell(postgres.TRANSACTIONS))
        self.shell(f"pg_ctl stop --silent --timeout=800; pg_checksums --check; {postgres.START}")
        assert int(self.shell(postgres.TRANSACTIONS)) >= committed
        assert len(self.shell(postgres.SUMS).split()) == 1
        assert self.shell(postgres.AMCHECK) == ""
        print(f"PostgreSQL: {committed} transactions")


def test_an_option_and_new_clients(cluster, team):
    machine, other = free_machines(cluster)[:2]
    with applications(team, (machine, other)) as running:
        cluster.gluster("volume", "set", "data", "performance.read-ahead", "on")
        old_clients = set(clients(cluster, machine))
        cluster.kubectl("delete", "pod", pod_on(cluster, "gluster-client", machine), "--timeout=300s")
        assert old_clients.isdisjoint(clients(cluster, machine))
        cluster.gluster("volume", "reset", "data", "performance.read-ahead")
        running.check()
        cluster.kubectl("rollout", "restart", "daemonset/gluster-client")
        cluster.kubectl("rollout", "status", "daemonset/gluster-client", "--timeout=500s")

    team.shell("holder", "flock /files/lost sh -c 'touch /tmp/held; sleep 999' >/dev/null 2>&1 &")
    wait_for("it has the lock", lambda: "held" in team.shell("holder", "ls /tmp"))
    on_machine(cluster, machine, "pkill -9 -f '^python3 -m gluster_sidecar.csi.hold$'")
    team.await_event("the lock on the file 'lost' is lost")
    assert team.field("events --field-selector reason=StorageLockLost", "..involvedObject.name") == "holder"
    assert team.shell("holder", "echo goes on > /files/after; cat /files/after") == "goes on"


def test_status_says_why_the_old_clients_go_on(cluster, team):
    machine, other = free_machines(cluster)[:2]
    with applications(team, (machine, other)) as running:
        cluster.kubectl("set", "image", "daemonset/gluster-client", "holder=gluster-stack:never-built")
        wait_for("status says why", lambda: "Image" in str(cluster.status()["clients"]["outdated"]))
        cluster.lab.node_exec(machine, ["pkill", "-STOP", *KUBELET])
        try:
            wait_for(
                "Kubernetes wants to delete the old pod", lambda: KEPT in cluster.kubectl("get", "events")
            )
        finally:
            cluster.lab.node_exec(machine, ["pkill", "-CONT", *KUBELET])
        running.check()
        cluster.kubectl("rollout", "undo", "daemonset/gluster-client")
        wait_for("the new pods are gone", lambda: cluster.status()["clients"]["outdated"] == [])


def test_a_database_a_lock_and_a_listing_go_through_every_change(cluster, team):
    machines = free_machines(cluster)[:2]
    team.apply(spread_class())  # so that its files move
    with applications(team, machines, "400Mi", storage_class="spread") as running:
        server = Database(team, machines[0])

        def check():
            wait_for("status is healthy", lambda: cluster.status()["level"] == "healthy")
            running.check()
            server.check()

        cluster.pulumi("config", "set", "--path", OPTION, "on")
        cluster.up()
        check()
        cluster.set(nodeCount=4)
        cluster.up()
        check()
        running.holder.each([["write", f"new-{number}", ""] for number in range(30)])
        running.hold_lock(
            cluster.brick("find /data/brick/.gluster-claims -name 'new-*' -printf '%f '", 3).split()[0]
        )
        upgrade(cluster, "gluster-stack:next")
        check()
        cluster.set(nodeCount=2)
        cluster.up()
        check()
        cluster.pulumi("config", "rm", "--path", OPTION)
        cluster.set(encryption="none")
        upgrade(cluster, PRODUCT)
        check()
        server.verify()
        assert set(team.field("pods", "..restartCount").split()) == {"0"}
    team.kubectl("delete", "pods", "--all")
    cluster.pulumi("config", "rm", "encryption")
    cluster.up()
