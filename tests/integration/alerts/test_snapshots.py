"""Disks that really fill up make a schedule give way, and a controller that is killed stops it."""

import os
from datetime import timedelta

import pytest
from gluster_sidecar.contract import SNAPSHOTS_ANNOTATION

from tests.engine.provisioning import awaited, provisioning_on
from tests.integration.alerts.prometheus import READ, Prometheus
from tests.standins.conftest import plane, programs
from tests.waiting import wait_for

__all__ = ["plane", "programs"]

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


class OfController(Prometheus):
    def _scrape(self):
        series = (
            (*key.removesuffix("}").partition("{"), value) for key, value in self.pool.metrics().items()
        )
        return {
            f'{name}{{namespace="default",{labels}}}': value
            for name, _, labels, value in series
            if name in READ
        }


def test_a_schedule_without_room_and_without_a_controller(plane, tmp_path):
    with provisioning_on(plane, tmp_path) as storage:
        prometheus, no_sidecar = OfController(storage), ["GlusterMetricsMissing"]
        files = storage.claim("default", "files")
        (files / "old").write_bytes(os.urandom(3 << 20))
        plane.kubectl(
            "annotate", "--overwrite", "-n", "default", "pvc/files", f"{SNAPSHOTS_ANNOTATION}=hourly=9"
        )
        wait_for("there is a snapshot", lambda: storage.ready("default"))
        (files / "old").unlink()
        storage.pass_time(timedelta(hours=1))
        _, newest = awaited("there are two", lambda: len(names := storage.ready("default")) == 2 and names)
        disk = os.statvfs(files)
        (files / "large").write_bytes(bytes(int((disk.f_bavail - 0.08 * disk.f_blocks) * disk.f_frsize)))
        wait_for("the oldest has given way", lambda: storage.ready("default") == [newest])
        storage.pass_time(timedelta(hours=1))
        prometheus.fires("GlusterSnapshotFailing", may=no_sidecar)
        assert storage.events("default", "ScheduledSnapshotRemoved")
        (files / "large").unlink()
        prometheus.fires(may=no_sidecar)
        storage.kill_controller()
        prometheus.fires("GlusterSnapshotsStopped", may=no_sidecar)
