"""When a machine lets go of a PVC, and how long its fence lasts. tests/engine has the races."""

import itertools

import pytest
from gluster_sidecar.common.kube.attachments import Attachments
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.contract import MULTI_ATTACH_ANNOTATION
from gluster_sidecar.contract.attachments import FORGET_SECONDS, OUT_OF_SERVICE
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.controller.detacher import FENCE_SECONDS, Detacher
from gluster_sidecar.csi.plugin.attacher import Attacher
from gluster_sidecar.csi.target_store import Record
from gluster_sidecar.errors import ApiError

NODES = "/api/v1/nodes"
WRITER, READER = Use("id", "data"), Use("id", "data", read_only=True)


class Kubernetes:
    """Has one PVC, and no pods."""

    def __init__(self, *modes):
        self._objects, self._versions = {}, itertools.count(1)
        spec = {
            "accessModes": ["ReadWriteOnce", *modes],
            "claimRef": {"namespace": "team", "name": "data"},
            "csi": {"volumeAttributes": {MULTI_ATTACH_ANNOTATION: "false"}},
        }
        self.create("/api/v1/persistentvolumes", {"metadata": {"name": "pv", "uid": "1"}, "spec": spec})
        self.create("/api/v1/namespaces/team/persistentvolumeclaims", {"metadata": {"name": "data"}})

    def get(self, path, query=None):
        if query is None:
            if path not in self._objects:
                raise ApiError("not found", 404)
            return self._objects[path]
        items = [item for key, item in self._objects.items() if key.startswith(path)]
        if label := query.get("labelSelector"):
            items = [item for item in items if label in item["metadata"]["labels"]]
        return {"metadata": {"resourceVersion": "1"}, "items": items}

    def create(self, path, body):
        self.replace(f"{path}/{body['metadata']['name']}", body)

    def replace(self, path, body):
        body["metadata"]["resourceVersion"] = str(next(self._versions))
        self._objects[path] = body

    def delete(self, path, options):
        del self._objects[path]


class Machine:
    def __init__(self, api, file):
        self.record = Record(file)
        self.attacher = Attacher(api, "storage", file.name, file, lambda: None)

    def mount(self, pod, use=WRITER):
        with self.attacher.attached(target := f"/{pod}/pv/mount", use):
            self.record.put(target, use)

    def unmount(self, pod):
        self.record.drop(f"/{pod}/pv/mount")
        assert self.attacher.sweep()


def leave_a_reader(machine):
    machine.mount("reader", READER)
    machine.mount("writer")
    machine.unmount("writer")


def test_a_writer_moves_away_from_a_reader_with_read_only_many(tmp_path):
    api = Kubernetes("ReadOnlyMany")
    leave_a_reader(first := Machine(api, tmp_path / "a"))
    Machine(api, tmp_path / "b").mount("writer")
    with pytest.raises(Refusal, match="is mounted on b"):
        first.mount("writer")


def test_a_reader_keeps_a_pvc_without_read_only_many(tmp_path):
    api = Kubernetes()
    leave_a_reader(Machine(api, tmp_path / "a"))
    with pytest.raises(Refusal, match="is mounted on a"):
        Machine(api, tmp_path / "b").mount("writer")


class Outage:
    """Machine `a` has the PVC, and is out of service."""

    def __init__(self, folder):
        self.api, self._now = Kubernetes(), 0
        node = {"metadata": {"name": "a"}, "spec": {"taints": [{"key": OUT_OF_SERVICE}]}, "status": {}}
        self.api.create(NODES, node)
        self.machine = Machine(self.api, folder / "a")
        self.machine.mount("writer")
        self._detacher = Detacher(self.api, "storage", lambda *event: None, lambda: self._now)

    def leases_after(self, seconds):
        self._now += seconds
        for _ in range(2):  # the second sees what the first has written
            self._detacher.round()
        leases = Attachments(self.api, "storage").of_node("a")
        return {"fence" if lease.is_fence else "attachment" for lease in leases}


@pytest.fixture
def outage(tmp_path, monkeypatch):
    monkeypatch.setattr(Informer, "known", lambda informer: [*informer._list()[1].values()])
    outage = Outage(tmp_path)
    assert outage.leases_after(0) == {"attachment", "fence"}
    assert outage.leases_after(FENCE_SECONDS) == {"fence"}
    return outage


def test_an_old_fence_outlasts_a_node_that_is_deleted_and_registers_again(outage):
    node = outage.api.get(f"{NODES}/a")
    for _ in range(2):
        outage.api.create(NODES, node)
        assert outage.leases_after(2 * FORGET_SECONDS) == {"fence"}
        outage.api.delete(f"{NODES}/a", {})
        assert outage.leases_after(1) == {"fence"}
    assert outage.leases_after(FORGET_SECONDS) == set()


def test_a_returning_leader_waits_for_a_fence_that_another_has_just_set(outage):
    outage.machine.unmount("writer")
    outage.machine.mount("next")
    Detacher(outage.api, "storage", lambda *event: None).round()
    assert outage.leases_after(1) == {"attachment", "fence"}
    assert outage.leases_after(FENCE_SECONDS) == {"fence"}
