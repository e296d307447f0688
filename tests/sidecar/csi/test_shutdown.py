"""At a reboot systemd signals every process, and nothing is unpublished."""

import os

import pytest

from tests.sharing.remote import Remote
from tests.sidecar.csi.machine import wait_for

pytestmark = pytest.mark.lab


@pytest.mark.parametrize(
    "others",
    [pytest.param("", marks=pytest.mark.thorough), "$(pgrep -x glusterfs)"],
    ids=["the holder", "its clients too"],
)
def test_a_container_saves_its_data_for_as_long_as_it_terminates(machine, pods, others):
    pod = pods().publish()
    container = pod.container("rprivate")
    application = Remote(["nsenter", "-t", str(container.pid()), "--mount", "--pid", "--root"], "/mnt/volume")
    names = [f"file-{number}" for number in range(20)]
    try:
        files = [application.call("open", name, os.O_RDWR | os.O_CREAT | os.O_TRUNC) for name in names]
        for fd in files:
            application.call("lockf", fd, os.F_LOCK, 0)
            application.pwrite(fd, "early")
        machine.shell(f": >/run/holder.log; kill -TERM $(cat /run/plugin.pid) {others}")
        machine.end_holder()
        wait_for("it waits or ends", lambda: "containers" in machine.log() or not machine.holder_runs())
        assert machine.holder_runs()
        for fd in files:
            application.pwrite(fd, "saved")
            application.call("fsync", fd)
    finally:
        application.stop()
        pod.containers.pop().stop()
        wait_for("the holder does not delay the reboot", lambda: not machine.holder_runs())
        log = machine.log()
        machine.start_holder()
    assert "is killed" not in log
    assert machine.shell("cat /data/brick/file-*") == "saved" * len(names)
