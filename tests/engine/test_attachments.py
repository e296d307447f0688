"""Machines contend for ReadWriteOnce PVCs on a real API server.

tests/e2e/attachments/test_access_modes.py has pods.
"""

import ctypes
import itertools
import secrets
import ssl
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest
from gluster_sidecar.common.kube.attachments import Attachments
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.contract import MULTI_ATTACH_ANNOTATION, driver_name
from gluster_sidecar.contract.attachments import OUT_OF_SERVICE
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.controller.cluster import Cluster
from gluster_sidecar.csi.controller.detacher import Detacher
from gluster_sidecar.csi.plugin.attacher import Attacher
from gluster_sidecar.csi.target_store import Record
from gluster_sidecar.errors import Conflict

from lab.addresses import API_PORT
from tests.e2e.claims.teams import claim, pod
from tests.standins.control_plane import HOST
from tests.waiting import wait_for

pytestmark = pytest.mark.lab

CORE = "/api/v1/namespaces/default"
USE = Use("id", "data", pod="default/app/1")


@pytest.fixture
def api(plane):
    """Moves this thread, and those that it starts, into the server's network."""
    context = ssl.create_default_context(cafile=plane.folder / "ca.crt")
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.load_cert_chain(plane.folder / "admin.crt", plane.folder / "admin.key")
    with Path("/proc/thread-self/ns/net").open() as home, Path("/run/netns", plane.namespace).open() as there:
        assert ctypes.CDLL(None).setns(there.fileno(), 0) == 0
        yield Api(f"https://{HOST}:{API_PORT}", token_file=None, context=context)
        assert ctypes.CDLL(None).setns(home.fileno(), 0) == 0


@pytest.fixture
def new_volume(api):
    names = []

    def create(modes=("ReadWriteOnce",)):
        names.append(name := f"pvc-{secrets.token_hex(4)}")
        spec = {
            "accessModes": modes,
            "capacity": {"storage": "1Gi"},
            "claimRef": {"namespace": "default", "name": name},
            "csi": {"driver": driver_name("default"), "volumeHandle": name},
        }
        api.create("/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec})
        api.create(f"{CORE}/persistentvolumeclaims", claim(name, storage_class="", accessModes=modes))
        return name

    yield create
    for name in names:
        api.delete(f"{CORE}/persistentvolumeclaims/{name}", {})
        api.delete(f"/api/v1/persistentvolumes/{name}", {})


class Machine:
    def __init__(self, api, folder):
        self.name = f"machine-{secrets.token_hex(3)}"
        self.record = Record(folder / self.name)
        self.attacher = Attacher(api, "default", self.name, folder / self.name, lambda: None)

    def mount(self, volume, pod="app", use=USE):
        with self.attacher.attached(target := f"/{pod}/{volume}/mount", use):
            self.record.put(target, use)

    def unmount(self, volume, pod="app"):
        self.record.drop(f"/{pod}/{volume}/mount")
        assert self.attacher.sweep()


@pytest.fixture
def machines(api, tmp_path):
    return Machine(api, tmp_path), Machine(api, tmp_path)


def assert_waits(machine, volume, owner, pod="app"):
    with pytest.raises(Refusal, match=f"Multi-Attach error.* is mounted on {owner.name}"):
        machine.mount(volume, pod)


@pytest.mark.parametrize("mode", ["ReadWriteOnce", "ReadWriteOncePod"])
def test_a_second_machine_waits_for_the_last_unmount(machines, new_volume, mode):
    (first, second), volume = machines, new_volume([mode])
    first.mount(volume)
    first.mount(volume, "other")
    first.unmount(volume)
    assert_waits(second, volume, first)
    first.unmount(volume, "other")
    second.mount(volume)
    assert_waits(first, volume, second)


def test_one_of_twenty_machines_wins(api, new_volume, tmp_path):
    crowd, volume = [Machine(api, tmp_path) for _ in range(20)], new_volume()

    def attempt(machine):
        with suppress(Refusal):
            machine.mount(volume)

    with ThreadPoolExecutor(len(crowd)) as pool:
        for _ in range(3):
            list(pool.map(attempt, crowd))
            (winner,) = (machine for machine in crowd if machine.record.all())
            winner.unmount(volume)


def test_a_publish_keeps_its_attachment_until_it_has_failed(machines, new_volume):
    (first, second), volume = machines, new_volume()
    with first.attacher.attached(f"/app/{volume}/mount", USE):
        assert first.attacher.sweep()
        assert_waits(second, volume, first)
    assert first.attacher.sweep()
    second.mount(volume)


def test_a_delayed_detach_fails_after_a_new_publish(api, machines, new_volume):
    (first, _), volume, attachments = machines, new_volume(), Attachments(api, "default")
    first.mount(volume)
    (before,) = attachments.of_node(first.name)
    first.mount(volume, "next")
    with pytest.raises(Conflict):
        attachments.write(before, ())


def test_an_annotation_allows_several_nodes_and_running_pods_keep_their_mounts(api, machines, new_volume):
    (first, second), volume = machines, new_volume()

    def annotate(value):
        change = {"metadata": {"annotations": {MULTI_ATTACH_ANNOTATION: value}}}
        api.merge(f"{CORE}/persistentvolumeclaims/{volume}", change)

    first.record.put(f"/app/{volume}/mount", USE)
    assert first.attacher.sweep()
    assert_waits(second, volume, first)
    annotate("true")
    second.mount(volume)
    annotate("never")
    with pytest.raises(Refusal, match="multi-attach='never' must be true"):
        second.mount(volume, "next")
    annotate("False")
    second.mount(volume)  # the kubelet has restarted
    assert_waits(second, volume, first, "next")


def test_the_controller_annotates_a_volume_whose_class_allowed_several_nodes(api, machines, new_volume):
    (first, second), (allowed, other) = machines, (new_volume(), new_volume())
    cluster = Cluster(api, "default")
    wait_for("the volumes are known", lambda: other in (cluster.volumes() or ()))
    cluster.allow_several_nodes({allowed})
    for volume in (allowed, other):
        first.mount(volume)
    second.mount(allowed)
    assert_waits(second, other, first)


def test_readers_join_a_writer_only_with_read_only_many(machines, new_volume):
    (first, second), reading = machines, Use("id", "data", read_only=True)
    mixed, plain = new_volume(["ReadOnlyMany", "ReadWriteOnce"]), new_volume()
    second.mount(mixed, "reader", reading)
    second.mount(plain, "reader", reading)
    first.mount(mixed)
    assert_waits(second, mixed, first)
    assert_waits(first, plain, second)


def test_nothing_is_mounted_while_the_api_is_away(api, tmp_path):
    machine = Machine(Api(f"https://{HOST}:1", token_file=None, context=None), tmp_path)
    with pytest.raises(Refusal, match="cannot tell whether another node uses"):
        machine.mount("pvc-1")
    assert not machine.attacher.sweep()


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_silent_machine_keeps_a_claim_until_it_and_its_pod_are_given_up(
    api, machines, new_volume, is_deleted
):
    (first, second), idle, busy, shared = machines, new_volume(), new_volume(), new_volume()
    allowed = {"metadata": {"annotations": {MULTI_ATTACH_ANNOTATION: "true"}}}
    api.merge(f"{CORE}/persistentvolumeclaims/{shared}", allowed)
    for machine in machines:
        api.create("/api/v1/nodes", {"metadata": {"name": machine.name}})
        machine.mount(shared)
    first.mount(idle)
    first.mount(busy)
    stubborn = pod(busy, busy)
    stubborn["spec"] |= {"nodeName": first.name, "tolerations": [{"operator": "Exists"}]}
    if not is_deleted:  # Kubernetes deletes all pods of a deleted Node
        api.create(f"{CORE}/pods", stubborn)
    events, seconds = set(), itertools.count(0, 8)
    detacher = Detacher(api, "default", lambda *event: events.add(event[:2]), lambda: next(seconds))

    def await_event(volume, reason):
        wait_for(reason, lambda: detacher.round() or (f"default/{volume}", reason) in events)

    await_event(shared, "StorageMultiAttached")
    for _ in range(10):
        detacher.round()
    assert_waits(second, idle, first)
    node = f"/api/v1/nodes/{first.name}"
    if is_deleted:
        api.delete(node, {})
    else:
        api.merge(node, {"spec": {"taints": [{"key": OUT_OF_SERVICE, "effect": "NoExecute"}]}})
    await_event(idle, "StorageForceDetached")
    second.mount(idle)
    if not is_deleted:
        assert_waits(second, busy, first)
        api.delete(f"{CORE}/pods/{busy}", {"gracePeriodSeconds": 0})
    await_event(busy, "StorageForceDetached")
    second.mount(busy)
    detacher.stop()
    assert is_deleted or detacher.fenced == (first.name,)
    second.unmount(busy)
    assert first.attacher.sweep()
    with pytest.raises(Refusal, match="this node is fenced"):
        first.mount(busy, "next")
    first.unmount(busy)
    first.mount(busy, "next")
    for machine in machines[is_deleted:]:
        api.delete(f"/api/v1/nodes/{machine.name}", {})
