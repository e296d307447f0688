"""Status, metrics and Events agree on the state of the copies."""

from dataclasses import replace

import pytest
from gluster_sidecar.common.formats.data_state import DataState, worst
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.snapshot import picture
from gluster_sidecar.storage_node.report.data import set_states
from gluster_sidecar.storage_node.report.replicas import CopyState, is_available, quorum
from gluster_sidecar.storage_node.sidecar.metrics import gauges

from tests.sidecar.status.states import catching_up, disk_lost, healthy, hung_disk, machine_dead, outage
from tests.sidecar.storage_node.planner.worlds import formed


@pytest.mark.parametrize(
    ("options", "needed"),
    [
        ({}, 2),
        ({"cluster.quorum-type": "none"}, 1),
        ({"cluster.quorum-type": "fixed", "cluster.quorum-count": "3"}, 3),
    ],
)
def test_the_quorum_follows_the_volumes_options(options, needed):
    volume = formed(1, 2, 3, replication=3).cluster(1).pool.volume
    assert quorum(replace(volume, options=options)) == needed


def test_an_unknown_copy_makes_no_set_available_and_no_outage():
    assert is_available([CopyState.IN_SYNC, CopyState.UNKNOWN, CopyState.DOWN], 2) is None
    assert is_available([CopyState.IN_SYNC, CopyState.LOST, CopyState.DOWN], 2) is False
    assert is_available([CopyState.IN_SYNC, CopyState.CATCHING_UP, CopyState.DOWN], 2) is True


@pytest.mark.parametrize(
    ("scene", "in_sync", "told"),
    [
        (healthy, [2, 2], DataState.WELL),
        (catching_up, [2, 1], DataState.DEGRADED),
        (machine_dead, [1, 2], DataState.DEGRADED),
        (disk_lost, [1, 2], DataState.DEGRADED),
        (hung_disk, [2, 1], DataState.DEGRADED),
        (outage, [2, 0], DataState.UNAVAILABLE),
    ],
)
def test_status_metrics_and_events_agree(scene, in_sync, told):
    objects = scene()
    cluster = picture(objects).cluster
    metrics = dict(gauges._of_volume(cluster, cluster.pool.volume))
    assert [len(one.in_sync) for one in status(objects).sets] == in_sync
    assert [metrics["gluster_set_copies_in_sync", number] for number in "12"] == in_sync
    assert worst(set_states(cluster)) is told
