"""A volume hangs: its brick is stopped, so the client accepts requests and never answers them.

Even SIGKILL does not end a process that waits for such an answer. Everything else must keep working.
"""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from typing import Any

import grpc
import pytest

from tests.sidecar.csi.kubelet import Driver, Pod, capability, refused
from tests.sidecar.csi.machine import Machine, running, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
STATUS = grpc.StatusCode
HUNG = (STATUS.UNAVAILABLE, STATUS.ABORTED)
MANY = 24
"""More claims than the plugin has workers."""


@pytest.fixture(scope="module")
def machine() -> Iterator[Machine]:
    with running() as made:
        made.shell(
            # Like a hung disk: the brick's connection stays alive, and no timeout ends the wait.
            "gluster --mode=script volume set data network.ping-timeout 0"
            " && gluster --mode=script volume create well member:/data/well"
            " && gluster --mode=script volume start well"
        )
        yield made


@pytest.fixture
def driver(machine: Machine) -> Iterator[Driver]:
    made = Driver(machine.socket)
    yield made
    made.channel.close()


@contextmanager
def hung(machine: Machine) -> Iterator[None]:
    machine.shell("pkill -STOP -f '^/usr/sbin/glusterfsd .*data-brick'")
    try:
        yield
    finally:
        machine.shell("pkill -CONT -f '^/usr/sbin/glusterfsd .*data-brick'")


def askers(machine: Machine) -> list[str]:
    """Returns the holder's helper processes that are querying a mount."""
    script = (
        "pgrep -f '^(stat|/usr/bin/stat) -f|^[^ ]*python3 -m gluster_sidecar.csi.holder.bind_mount' || true"
    )
    return machine.shell(script).split()


def code_of(call: Any, **fields: Any) -> grpc.StatusCode | None:
    """Returns the call's error code, or None if it succeeded."""
    try:
        call(**fields)
    except grpc.RpcError as error:
        code = error.code()
        assert isinstance(code, grpc.StatusCode)
        return code
    return None


def threads(machine: Machine) -> int:
    """Counts the holder's threads."""
    return len(machine.shell("ls /proc/$(cat /run/holder.pid)/task").split())


def is_mounted(pod: Pod) -> bool:
    return code_of(pod.publish) is None


def test_claims_that_hang_at_startup_block_no_other_mount(pods: Any, machine: Machine) -> None:
    """Each claim has its own options, and therefore its own client."""
    sick = [pods() for _ in range(MANY)]
    with hung(machine), ThreadPoolExecutor(MANY) as kubelet:
        calls = [
            kubelet.submit(
                code_of,
                pod.publish,
                volume_capability=capability(mount_flags=[f"attribute-timeout={number}"]),
            )
            for number, pod in enumerate(sick)
        ]
        wait_for("clients are started", lambda: len(machine.clients()) >= 4)
        well = pods().publish(volume_context={"volume": "well"})
        machine.shell(f"touch {well.target}/file && rm {well.target}/file")
        assert all(call.result() in HUNG for call in calls)
        assert len(askers(machine)) <= MANY
        for pod in sick:
            pod.end()
            assert not pod.is_there()
    machine.kill_clients()  # they wait for the kubelet's next attempt


def test_a_hung_client_blocks_no_other_calls(pods: Any, machine: Machine, driver: Driver) -> None:
    old, new, well = pods().publish(), pods(), pods()
    before = threads(machine)
    with hung(machine):
        words = refused(STATUS.UNAVAILABLE, new.publish)
        assert "volume data does not answer" in words
        assert "gluster volume status data" in words, "the way out"
        for _ in range(5):
            assert driver.stats(volume_path=old.target).volume_condition.abnormal
            assert code_of(new.publish) in HUNG
        assert len(askers(machine)) == 1, "one waits for an answer, and no second one beside it"
        wait_for("no thread is left behind", lambda: threads(machine) <= before)
        assert "volume data does not answer" in machine.log()
        well.publish(volume_context={"volume": "well"})
        new.end()
        assert not new.is_there()
    wait_for("it is mounted when the volume answers again", partial(is_mounted, new))
    wait_for("it is well", lambda: not driver.stats(volume_path=old.target).volume_condition.abnormal)
    assert askers(machine) == []


def test_a_pod_with_a_hung_client_can_be_removed(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    with hung(machine):
        refused(STATUS.UNAVAILABLE, pods().publish)
        pod.end()
        assert not pod.is_there()
        wait_for("its client ends, and whoever asked it", lambda: machine.clients() == askers(machine) == [])


def test_a_hung_client_is_replaced_after_it_is_killed(pods: Any, machine: Machine, driver: Driver) -> None:
    """The process itself hangs and accepts no requests. The test applies the fix that the error names."""
    old, new = pods().publish(), pods()
    container = old.container()
    (client,) = machine.clients()
    machine.shell(f"kill -STOP {client}")
    assert f"client process {client}" in refused(STATUS.UNAVAILABLE, new.publish)
    assert driver.stats(volume_path=old.target).volume_condition.abnormal
    machine.shell(f"kill -9 {client}")
    wait_for("it is mounted", partial(is_mounted, new))
    wait_for("who runs has it again", lambda: container.shell("ls /mnt/volume").returncode == 0)
    wait_for("it is well", lambda: not driver.stats(volume_path=old.target).volume_condition.abnormal)


def test_a_client_that_does_not_exit_is_killed_and_blocks_nothing(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    machine.shell(f"kill -STOP {machine.clients()[0]}")
    pod.end()
    assert not pod.is_there()
    wait_for("it is killed", lambda: machine.clients() == [])
    pods().publish()
