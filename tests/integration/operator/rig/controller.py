"""The real CSI controller, one round at a time, and what Kubernetes' sidecars would ask of it."""

import json
import threading
from contextlib import suppress
from datetime import timedelta

from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.csi.controller import leader
from gluster_sidecar.csi.controller.service import attributes
from gluster_sidecar.errors import SidecarError

from . import clients, manifests
from .api_server import key_of, now
from .manifests import CLASS, PVCS, SHOP, STORAGE, VOLUMES
from .storage import CLAIMS

TRASH_DAYS = 7
_LEFT_OUT = (
    *("snapshot API", "snapshot class", "attachments", "deleted objects", "deferred deletions"),
    *("headroom", "schedules", "versions", "homes"),
)


class Controller(leader.Leader):
    def __init__(self, api):
        self._server, self._tasks = api, []
        self.ahead = timedelta()
        """How far its calendar is ahead."""
        leader._now = lambda: now() + self.ahead
        Informer.known = lambda informer: list(informer._list()[1].values())
        options = leader.Options(CLASS, TRASH_DAYS, overcommit_percent=0, copy_rate=10**6, evict=False)
        super().__init__(clients.Api(api.request), STORAGE, "controller", CLAIMS, options)
        self.leadership.holds_lease = lambda: True
        self.leadership._lease.term = "only", 1
        self._outbox.start = self._outbox.put = lambda *_: None
        (stopped := threading.Event()).set()
        self.run(stopped)
        self.round()

    def _every(self, stop, name, seconds, task, always=False):
        if name not in _LEFT_OUT:
            self._tasks.append(task)

    def round(self):
        for task in (*self._tasks, self._bind):
            with suppress(OSError, SidecarError):
                task()

    def call(self, method, arguments):
        try:
            return json.dumps({"result": self.operator_methods()[method](**json.loads(arguments))})
        except Refusal as refusal:
            return json.dumps({"error": str(refusal)})

    def snapshot(self, name, pvc, source):
        """Returns its ID; None if it has failed."""
        size = self.provisioner.ready(source, is_snapshot=False).size
        wanted = Record(f"snapshot-{name}", size, now(), f"{SHOP}/{name}", is_snapshot=True, source=source)
        while True:
            try:
                record = self.provisioner.create(wanted, 0.05)
            except (OSError, Refusal) as error:
                if isinstance(error, Refusal) and error.code is Code.ABORTED:
                    continue
                if copy := self.provisioner.copies.running(wanted.name):
                    copy.cancelled.set()
                    copy.ended.wait()
                self.provisioner.delete(wanted.name, is_snapshot=True)
                return None
            manifests.declare_snapshot(self._server, name, pvc, record)
            return record.id

    def _bind(self):
        for pvc in self._server.all(PVCS):
            if pvc["status"].get("phase") == "Bound":
                continue
            size, uid = pvc["spec"]["resources"]["requests"]["storage"], pvc["metadata"]["uid"]
            if volume := self._server.get(VOLUMES, None, pvc["spec"].get("volumeName")):
                csi = volume["spec"]["csi"]
            else:
                wanted = Record(f"pvc-{uid}", int(quantity(size)), now(), "/".join(key_of(pvc)))
                record = self.provisioner.create(wanted, 0)
                csi = {"volumeHandle": record.id, "volumeAttributes": attributes(record)}
            manifests.bind(self._server, *key_of(pvc), csi, size, pvc["spec"]["storageClassName"])
