"""The driver on a real volume: what pods see at every moment, whatever dies."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import grpc
import pytest
from gluster_sidecar.contract import claims
from gluster_sidecar.csi.proto import csi_pb2 as csi

from tests.sidecar.csi.kubelet import MODE, Driver, Pod, capability, refused
from tests.sidecar.csi.machine import Container, Machine, wait_for

pytestmark = pytest.mark.lab
STATUS = grpc.StatusCode
GONE = ("Transport endpoint is not connected", "Software caused connection abort")
"""The kernel's errors for a FUSE mount whose process has died."""


# --- publish and unpublish


def test_publish_and_unpublish_twice_each(pods: Any, machine: Machine) -> None:
    pod = pods()
    for _ in range(2):
        pod.publish()
        assert pod.layers() == ["tmpfs", "fuse.glusterfs"]
    machine.shell(f"echo hello > {pod.target}/twice; rm {pod.target}/twice")
    for _ in range(2):
        pod.end()
        assert pod.layers() == []
        assert not pod.is_there()


def test_a_concurrent_call_for_the_same_target_is_aborted(pods: Any, machine: Machine) -> None:
    """Otherwise an unpublish could finish before the mount that it should remove exists."""
    pod = pods()

    def is_aborted(call: Any) -> bool:
        try:
            call(target_path=pod.target)
        except grpc.RpcError as error:
            if error.code() != STATUS.ABORTED:
                raise
            return True
        return False

    def publish_as_the_kubelet() -> None:
        while is_aborted(pod.driver.publish):  # an unpublish of the loop below may be the one under way
            pass

    machine.shell("pkill -STOP -x glusterd")
    with ThreadPoolExecutor(1) as kubelet:
        first = kubelet.submit(publish_as_the_kubelet)
        try:
            wait_for("the first call is under way", lambda: is_aborted(pod.driver.unpublish))
            assert is_aborted(pod.driver.publish)
        finally:
            machine.shell("pkill -CONT -x glusterd")
        first.result()
    assert pod.layers() == ["tmpfs", "fuse.glusterfs"]


def test_two_pods_share_one_client_and_see_each_others_files(pods: Any, machine: Machine) -> None:
    one, two = pods().publish(), pods().publish()
    assert len(machine.clients()) == 1
    machine.shell(f"echo from one > {one.target}/shared")
    assert machine.shell(f"cat {two.target}/shared") == "from one\n"
    machine.shell(f"rm {two.target}/shared")


def test_other_options_are_another_client(pods: Any, machine: Machine) -> None:
    pods().publish()
    pods().publish(volume_capability=capability(mount_flags=["entry-timeout=1"]))
    assert len(machine.clients()) == 2


def test_a_read_only_pod_cannot_write(pods: Any, machine: Machine) -> None:
    pod = pods().publish(readonly=True)
    container = pod.container()
    assert "Read-only file system" in container.shell("echo x > /mnt/volume/x").stderr
    machine.break_mounts()
    wait_for("it is mounted again", lambda: container.shell("ls /mnt/volume").returncode == 0)
    assert "Read-only file system" in container.shell("echo x > /mnt/volume/x").stderr


READ_ONLY = {
    "borrower": ({claims.OWNER_ATTRIBUTE: "pvc-owner", claims.READ_ONLY_ATTRIBUTE: "true"}, capability()),
    "snapshot": ({claims.READ_ONLY_ATTRIBUTE: "true"}, capability()),
    "mode": ({}, capability(MODE.MULTI_NODE_READER_ONLY)),
    "option": ({}, capability(mount_flags=["ro"])),
}
MAKE_WRITABLE = "mount -o remount,bind,rw /mnt/volume"
"""From 1.2 on, runc does this for each container whose pod does not say `readOnly`."""


def test_a_runtime_cannot_make_a_read_only_pvc_writable(pods: Any, machine: Machine) -> None:
    folder = {"directory": "owner", "makeDirectory": "true"}
    readers = {  # first, so that a reader has to create the folder
        kind: pods().publish(volume_context=folder | marks, volume_capability=access).container()
        for kind, (marks, access) in READ_ONLY.items()
    }
    owner = pods().publish(volume_id="pvc-owner", volume_context=folder)
    machine.shell(f"echo shared > {owner.target}/file")

    def reads(container: Container) -> bool:
        return container.shell(f"{MAKE_WRITABLE} && cat /mnt/volume/file").stdout == "shared\n"

    for disturb in (lambda: None, machine.break_mounts):
        disturb()
        for kind, container in readers.items():
            wait_for("it reads", partial(reads, container))
            assert "Read-only file system" in container.shell("rm -f /mnt/volume/file").stderr, kind
    wait_for("the owner is mounted again", owner.answers)
    machine.shell(f"rm {owner.target}/file")


def test_the_folder_beneath_a_lost_mount_is_not_published(pods: Any, machine: Machine) -> None:
    """A client's mount can go after the holder has checked it, and before its child opens it."""
    pod, place = pods(), "/run/unmounted"
    use = {"volume_id": "v", "volume": "data", "directory": "new", "make_directory": True}
    request = json.dumps({"place": place, "uses": {pod.target: use}, "without_floor": [pod.target]})
    answer = machine.shell(f"mkdir {place}; python3 -m gluster_sidecar.csi.holder.bind_mount '{request}'")
    assert pod.layers() == []
    assert "has lost its mount" in answer
    machine.shell(f"rmdir {place}")


def test_set_uid_programs_and_device_nodes_do_nothing(pods: Any, machine: Machine) -> None:
    writer, reader = pods().publish(), pods().publish(readonly=True)
    machine.shell(f"cd {writer.target} && cp /usr/bin/id id && chmod 4755 id && mknod null c 1 3")
    containers = [writer.container(), reader.container()]
    assert [harm(one) for one in containers] == ["1000 closed", "1000 closed"]
    restart_client(machine, [writer, reader])
    assert [harm(one) for one in containers] == ["1000 closed", "1000 closed"]
    machine.shell(f"cd {writer.target} && rm id null")


def harm(container: Container) -> str:
    """Returns the UID that a user gets from a setuid-root program, and whether a device is readable."""
    user = container.shell("setpriv --reuid=1000 --regid=1000 --clear-groups /mnt/volume/id -u")
    device = container.shell("cat /mnt/volume/null")
    return f"{user.stdout.strip()} {'open' if device.returncode == 0 else 'closed'}"


def test_republishing_with_other_options_is_refused(pods: Any) -> None:
    pod = pods().publish()
    words = refused(STATUS.ALREADY_EXISTS, pod.publish, readonly=True)
    assert "read-only" in words
    assert pod.layers() == ["tmpfs", "fuse.glusterfs"]


def test_a_volume_that_is_not_there_is_not_found_and_leaves_nothing(pods: Any) -> None:
    pod = pods()
    words = refused(STATUS.NOT_FOUND, pod.publish, volume_context={"volume": "nope"})
    assert "no started volume nope" in words
    assert not pod.is_there()


@pytest.mark.parametrize(
    "target",
    [
        "/etc/mount",
        "/var/lib/kubelet/pki",
        "/var/lib/kubelet/pods/x/volumes/kubernetes.io~secret/token",
        "/var/lib/kubelet/pods/x/volumes/kubernetes.io~csi/../kubernetes.io~secret",
        "/var/lib/kubelet/pods/x/volumes/kubernetes.io~csi/pv/mount/link",
    ],
)
def test_a_target_elsewhere_is_refused(driver: Driver, target: str) -> None:
    for call in (driver.publish, driver.unpublish):
        assert "not directly below" in refused(STATUS.INVALID_ARGUMENT, call, target_path=target)


def test_a_foreign_mount_is_left_alone(machine: Machine, driver: Driver) -> None:
    target = machine.target("foreign")
    machine.shell(f"mkdir {target}; mount -t tmpfs theirs {target}; touch {target}/file")
    for call in (driver.publish, driver.unpublish):
        assert "theirs" in refused(STATUS.FAILED_PRECONDITION, call, target_path=target)
    machine.shell(f"test -e {target}/file; umount {target}; rmdir {target}")


def test_unpublish_never_deletes_the_contents_of_a_folder(machine: Machine, driver: Driver) -> None:
    target = machine.target("left")
    machine.shell(f"mkdir {target}; touch {target}/file")
    refused(STATUS.INTERNAL, driver.unpublish, target_path=target)
    machine.shell(f"test -e {target}/file; rm -r {target}")
    driver.unpublish(target_path=target)


# --- directories


def test_a_directory_of_the_volume(pods: Any, machine: Machine) -> None:
    whole, part, missing = pods().publish(), pods(), pods()
    words = refused(STATUS.NOT_FOUND, missing.publish, volume_context={"directory": "team/a"})
    assert "makeDirectory" in words
    part.publish(volume_context={"directory": "team/a", "makeDirectory": "true"})
    machine.shell(f"echo in a > {part.target}/file")
    assert machine.shell(f"cat {whole.target}/team/a/file") == "in a\n"
    container = part.container()
    machine.break_mounts()
    wait_for("it is mounted again", lambda: container.shell("ls /mnt/volume").stdout == "file\n")
    machine.shell(f"rm -r {whole.target}/team")


def test_a_symbolic_link_is_not_followed(pods: Any, machine: Machine) -> None:
    whole = pods().publish()
    machine.shell(f"ln -s /etc {whole.target}/out")
    for directory in ("out", "out/ssl"):
        refused(STATUS.NOT_FOUND, pods().publish, volume_context={"directory": directory})
    machine.shell(f"rm {whole.target}/out")


# --- fsGroup


def as_group(container: Container, group: int, script: str) -> str:
    """Runs a script as a non-root user with an extra group, like an fsGroup. Returns output and errors."""
    done = container.shell(f"setpriv --reuid=1000 --regid=1000 --groups={group} sh -c '{script}' 2>&1")
    return done.stdout


def modes(pod: Pod) -> list[str]:
    return pod.machine.shell(f"cd {pod.target} && stat -c '%n %g %a' . old old/file").splitlines()


def test_an_fsgroup_may_write_in_its_folder_and_nothing_below_is_touched(pods: Any, machine: Machine) -> None:
    whole = pods().publish()
    machine.shell(f"cd {whole.target} && mkdir -p groups/old && echo 1 > groups/old/file")
    folder = {"directory": "groups"}
    plain = pods().publish(volume_context=folder)
    assert "Permission denied" in as_group(plain.container(), 2000, "touch /mnt/volume/new")
    reader = pods().publish(
        volume_context=folder, readonly=True, volume_capability=capability(volume_mount_group="2000")
    )
    assert modes(reader) == [". 0 755", "old 0 755", "old/file 0 644"], "a reader changes nothing"
    one = pods().publish(volume_context=folder, volume_capability=capability(volume_mount_group="2000"))
    said = as_group(one.container(), 2000, "mkdir /mnt/volume/new && stat -c %g:%A /mnt/volume/new")
    assert said == "2000:drwxr-sr-x\n"
    assert modes(one) == [". 2000 2775", "old 0 755", "old/file 0 644"]
    other = pods().publish(volume_context=folder, volume_capability=capability(volume_mount_group="3000"))
    assert modes(other)[0] == ". 2000 2775", "what is another group's is not taken from it"
    assert "belongs to another group" in machine.log()
    assert as_group(other.container(), 3000, "cat /mnt/volume/old/file") == "1\n"
    machine.shell(f"rm -r {whole.target}/groups")


def test_a_new_folder_does_not_inherit_the_group_of_another_claim(pods: Any, machine: Machine) -> None:
    made = {"makeDirectory": "true"}
    first, second = (
        pods().publish(
            volume_context={"directory": folder, **made},
            volume_capability=capability(volume_mount_group=group),
        )
        for folder, group in (("above", "1000"), ("above/below", "2000"))
    )
    assert (
        as_group(second.container(), 2000, "touch /mnt/volume/new && stat -c %g /mnt/volume/new") == "2000\n"
    )
    assert machine.shell(f"stat -c %g {first.target}") == "1000\n"
    machine.shell(f"rm -r {pods().publish().target}/above")


# --- process failures


def test_a_plugin_crash_does_not_affect_mounts(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    container = pod.container()
    container.shell(
        "(while ! [ -e /tmp/stop-writing ]; do echo x >> /mnt/volume/log || echo failed >> /tmp/errors; done)"
        " >/dev/null 2>&1 &"
    )
    for _ in range(3):
        before = int(container.shell("stat -c %s /mnt/volume/log").stdout or 0)
        machine.kill_plugin()
        wait_for("it writes on", partial(has_grown, container, before))
    container.shell("touch /tmp/stop-writing")
    assert container.shell("cat /tmp/errors").stdout == ""
    container.shell("rm /mnt/volume/log")
    pod.publish()


def has_grown(container: Container, before: int) -> bool:
    return int(container.shell("stat -c %s /mnt/volume/log").stdout or 0) > before


def has_new_client(machine: Machine, old: str) -> bool:
    return machine.clients() not in ([], [old])


def has_layers(pod: Pod, number: int) -> bool:
    return len(pod.layers()) == number


def guarded_writer(container: Container) -> None:
    """Creates files on the volume in a loop, and records the result of each attempt."""
    container.shell(
        "(n=0; while ! [ -e /tmp/stop-creating ]; do n=$((n+1));"
        " touch /mnt/volume/n$n 2>>/tmp/refusals && echo n$n >> /tmp/made; done) >/dev/null 2>&1 &"
    )


@pytest.mark.parametrize("propagation", ["rslave", "rprivate"])
def test_a_dead_mount_is_an_error_and_never_the_bare_folder(
    pods: Any, machine: Machine, propagation: str
) -> None:
    pod = pods().publish()
    container = pod.container(propagation)
    machine.shell("rm -f /tmp/made /tmp/refusals /tmp/stop-creating")
    guarded_writer(container)
    wait_for("it makes files", lambda: machine.shell("cat /tmp/made 2>/dev/null || true") != "")
    for round_ in range(2):
        (old,) = machine.clients()
        machine.break_mounts()
        wait_for("another client runs", partial(has_new_client, machine, old))
        wait_for("it is laid on top", pod.answers)
        assert len(pod.layers()) == (3 + round_ if propagation == "rslave" else 3)
        fresh = pod.container(propagation)
        assert fresh.shell("ls /mnt/volume").returncode == 0, "a container that is started again has it"
    reached = container.shell("ls /mnt/volume").returncode == 0
    assert reached is (propagation == "rslave")
    container.shell("touch /tmp/stop-creating")
    refusals = set(container.shell("cat /tmp/refusals").stdout.splitlines())
    assert all(any(words in line for words in GONE) for line in refusals), refusals
    made = machine.shell("sort /tmp/made").split()
    there = set(machine.shell(f"ls {pod.target}").split())
    assert made
    assert set(made) <= there, "a file was made somewhere that is not the volume"
    for _ in range(len(pod.layers()) - 1):
        machine.shell(f"umount -l {pod.target}")
    assert pod.layers() == ["tmpfs"], "even without any client there is a floor"
    assert machine.enter(machine.init(), f"touch {pod.target}/x").returncode != 0
    pod.publish()
    machine.shell(f"cd {pod.target} && rm -f n*")


def restart_client(machine: Machine, pods: list[Pod]) -> None:
    """Ends the mount and waits until a new one lies over the targets."""
    (old,) = machine.clients()
    machine.break_mounts()
    wait_for("another client runs", partial(has_new_client, machine, old))
    for pod in pods:
        wait_for("it is laid on top", pod.answers)


def has_volume(container: Container) -> bool:
    return container.shell("ls /mnt/volume").returncode == 0


def test_restarts_of_a_client_pile_up_no_mounts(pods: Any, machine: Machine) -> None:
    """This holds while containers start and stop. Running containers get each new client's mount."""
    own = {"volume_capability": capability(mount_flags=["negative-timeout=1"])}  # a fresh client
    plain, watched, idle = pods().publish(**own), pods().publish(readonly=True, **own), pods().publish(**own)
    whole = machine.container("/var/lib/kubelet", propagation="rslave")  # like an agent that sees all mounts
    first, private = watched.container(), plain.container("rprivate")
    for _ in range(5):
        last = watched.container()
        restart_client(machine, [plain, watched, idle])
        wait_for("who was there at first has it", partial(has_volume, first))
        wait_for("who came last has it", partial(has_volume, last))
        assert "Read-only file system" in last.shell("echo x > /mnt/volume/x").stderr
        last.stop()
        watched.containers.remove(last)
    assert not has_volume(private), "nothing reaches it, and it keeps nothing"
    assert idle.layers() == plain.layers() == ["tmpfs", "fuse.glusterfs", "fuse.glusterfs"]
    # The tmpfs floor, the mounts of the first and of the just stopped container, and the live mount.
    assert watched.layers() == ["tmpfs", *["fuse.glusterfs"] * 3]
    seen = whole.shell(f"grep -c {watched.target.removeprefix('/var/lib/kubelet')} /proc/self/mountinfo")
    whole.stop()
    assert int(seen.stdout) == 2 * 4, "the machine's and its own"
    restart_client(machine, [plain, watched, idle])
    assert watched.layers() == ["tmpfs", "fuse.glusterfs", "fuse.glusterfs"]
    wait_for("who was there at first has it", partial(has_volume, first))


def test_a_new_holder_resumes_from_its_predecessor(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    container = pod.container()
    container.shell("echo before > /mnt/volume/file")
    machine.kill_holder()
    machine.kill_plugin()  # it would keep the mount alive
    assert any(words in container.shell("cat /mnt/volume/file").stderr for words in GONE)
    assert "does not answer" in refused(STATUS.UNAVAILABLE, pod.driver.unpublish, target_path=pod.target)
    machine.start_holder()
    wait_for("it is mounted again", lambda: container.shell("cat /mnt/volume/file").stdout == "before\n")
    pod.publish()
    container.shell("rm /mnt/volume/file")


def test_a_terminating_holder_waits_for_its_pods(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    container = pod.container()
    machine.end_holder()
    assert container.shell("echo last > /mnt/volume/words").stderr == ""
    assert machine.holder_runs()
    pod.end()
    wait_for("it ends", lambda: not machine.holder_runs())
    assert "is still in use" not in machine.log()
    machine.start_holder()
    after = pods().publish()
    assert machine.shell(f"cat {after.target}/words && rm {after.target}/words") == "last\n"


def test_a_holder_that_ends_does_not_wait_for_ever(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    machine.end_holder()
    wait_for("it ends", lambda: not machine.holder_runs())
    assert f"{pod.target} is still in use" in machine.log()
    assert machine.clients() == []
    machine.start_holder()
    wait_for("the next one serves the same mount", pod.answers)
    assert has_layers(pod, 2)


def test_after_a_restart_of_the_machine_nothing_is_mounted_by_itself(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    machine.kill_holder()
    machine.shell(f"umount -l {pod.target}; umount -l {pod.target}")
    machine.start_holder()
    assert pod.layers() == []
    assert machine.clients() == []
    pod.publish()
    assert pod.layers() == ["tmpfs", "fuse.glusterfs"]


def test_a_lost_record_takes_no_mount_away(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    container = pod.container()
    machine.kill_holder()
    machine.shell("echo nonsense > /var/lib/kubelet/plugins/default.gluster-stack.dev/published.json")
    machine.start_holder()
    pod.publish()  # as the kubelet does after a restart
    assert container.shell("ls /mnt/volume").returncode == 0


def test_a_holder_resumes_from_a_record_of_another_version(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    container = pod.container()
    machine.kill_holder()
    record = machine.root / "var/lib/kubelet/plugins/default.gluster-stack.dev/published.json"
    uses = json.loads(record.read_text())
    uses[pod.target]["color"] = "green"
    record.write_text(json.dumps({**uses, f"{pod.target}-other": {"volume": 7}}))
    machine.start_holder()
    wait_for("it is mounted again", lambda: container.shell("ls /mnt/volume").returncode == 0)
    assert list(json.loads(record.read_text())) == [pod.target], "nothing is mounted at the other"


# --- stats


def test_stats_are_those_of_df(pods: Any, machine: Machine) -> None:
    pod = pods().publish()
    answer = pod.driver.stats(volume_path=pod.target)
    usage = {u.unit: u for u in answer.usage}
    total, available = map(int, machine.shell(f"df -B1 --output=size,avail {pod.target} | tail -1").split())
    assert usage[csi.VolumeUsage.BYTES].total == total > 0
    assert usage[csi.VolumeUsage.BYTES].available == available
    assert usage[csi.VolumeUsage.INODES].total > 0
    assert not answer.volume_condition.abnormal


def test_stats_of_what_is_not_published_are_not_found(machine: Machine, driver: Driver) -> None:
    for path in (machine.target("never"), "/etc"):
        refused(STATUS.NOT_FOUND, driver.stats, volume_path=path)


def test_single_node_access_modes_are_mounted_the_same_way(pods: Any) -> None:
    for mode in (MODE.SINGLE_NODE_WRITER, MODE.MULTI_NODE_READER_ONLY):
        pod = pods().publish(volume_capability=capability(mode))
        assert pod.layers() == ["tmpfs", "fuse.glusterfs"]
