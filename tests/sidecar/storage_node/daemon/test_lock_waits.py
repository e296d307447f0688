"""A request that is blocked for long, from the brick's report to the leader's words."""

import json
from dataclasses import replace

import pytest
from gluster_sidecar.common.kube import parse
from gluster_sidecar.contract import MemberKey
from gluster_sidecar.storage_node import report
from gluster_sidecar.storage_node.daemon.liveness import GlusterProcess, Kind
from gluster_sidecar.storage_node.daemon.lock_waits import LockWaits
from gluster_sidecar.storage_node.report import trouble

from tests.sidecar.common.kube.fakes import config_map
from tests.sidecar.storage_node.planner.worlds import formed

GFID = "aa110000-0000-0000-0000-000000000000"


def wait(name):
    clients = (f"CTX_ID:1-HOST:{machine}-PC_NAME:data-client-0" for machine in ("gke-a-1", "gke-b-2"))
    return "\t".join(("75", GFID, *clients, f"{name}\0"))


@pytest.mark.linux
def test_only_the_reports_of_running_bricks_count(tmp_path):
    waits = LockWaits(
        lambda: [GlusterProcess(Kind.BRICK, 7, "", "", str(tmp_path))], tmp_path / "lock-waits.json"
    )
    for suffix, name in (("7", "a\tb"), ("7~", "draft"), ("8", "dead")):
        (tmp_path / f"lock-waits.{suffix}").write_text(wait(name))
    waits.report()
    assert json.loads(waits.file.read_text()) == [f"<gfid:{GFID}>/a\tb: gke-a-1 waits for gke-b-2"]
    assert not (tmp_path / "lock-waits.8").exists()
    (tmp_path / "lock-waits.7").unlink()
    waits.report()
    assert json.loads(waits.file.read_text()) == []


def test_the_leader_names_a_wait_once_and_only_while_its_brick_is_up():
    cluster = formed(1, 2).cluster(1)
    own = replace(cluster, own=replace(cluster.own, lock_waits=("/a\nb: kn1 waits for kn2",)))
    data = report.own_member(own, report.readiness(own, 0), (), 0, None)
    waits = parse.member(config_map("gluster-member-1", {**data, MemberKey.NODE: "1"})).lock_waits
    waiting = replace(
        cluster, members={n: replace(one, lock_waits=waits) for n, one in cluster.members.items()}
    )
    (line,) = trouble.troubles(waiting)
    assert line.startswith("node kn1 has waited for over a minute for a lock on /a\\nb that node kn2 holds")
    volume = cluster.pool.volume
    down = replace(volume, bricks=tuple(replace(brick, online=False) for brick in volume.bricks))
    assert trouble.lock_waits(replace(waiting, pool=replace(cluster.pool, volume=down))) == []
