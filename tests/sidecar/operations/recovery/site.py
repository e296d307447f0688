"""A storage that has lost replica set 2: the real command, Job and tool on a local folder, with stand-ins for
Kubernetes and for the backups' Jobs."""

import io
import json
from collections import defaultdict
from contextlib import nullcontext
from copy import deepcopy
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from threading import Lock
from types import SimpleNamespace

from gluster_sidecar.claims.copies.runner import Copies
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.cli import common
from gluster_sidecar.cli.__main__ import main
from gluster_sidecar.cli.commands.backup.jobs import Jobs
from gluster_sidecar.cli.commands.job_templates import Template
from gluster_sidecar.codec import encode
from gluster_sidecar.common.formats.recovery import parse_recovery
from gluster_sidecar.common.kube.access import Changed
from gluster_sidecar.contract import (
    BACKUP,
    CLAIMS_NAME,
    CONTROLLER,
    RECOVERY_ANNOTATION,
    RESTORING_ANNOTATION,
    RESULT_ANNOTATION,
    STATUS_NAME,
    driver_name,
)
from gluster_sidecar.contract.changes import MAINTENANCE
from gluster_sidecar.contract.claims import FOLDER, directory
from gluster_sidecar.contract.jobs import JOB_VARIABLE
from gluster_sidecar.csi.controller import report
from gluster_sidecar.operations.backup import main as backup_job
from gluster_sidecar.operations.backup.catalog import Backup, Description
from gluster_sidecar.operations.jobs import lock
from gluster_sidecar.operations.jobs.helpers import HelperRunner
from gluster_sidecar.operations.jobs.operation import Patient
from gluster_sidecar.operations.jobs.runner import JobFailed
from gluster_sidecar.operations.orders import ITEMS, Outcome
from gluster_sidecar.operations.recovery import job
from gluster_sidecar.operations.recovery import main as tool
from gluster_sidecar.operations.recovery.survey import Survey
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.snapshot import picture

from tests.integration.operator.rig.api_server import selects
from tests.sidecar.status import states

GIB = 1 << 30
_WRITING = Lock()
TEMPLATE = Template({"labels": {}}, {"containers": [{"name": "backup", "volumeMounts": []}], "volumes": []})


def now():
    return datetime.now(UTC)  # noqa: TID251


@dataclass
class Kubernetes:
    site: "Site"
    namespace: str = "default"
    may_execute: bool = False

    def get(self, path, query):
        *_, above, last = path.split("/")
        with _WRITING:
            if above == "configmaps":
                return deepcopy(self.site.objects[above][last])
            items = deepcopy([*self.site.objects[last].values()])
        name, label = query.get("fieldSelector", "").partition("name=")[2], query.get("labelSelector", "")
        items = [item for item in items if name in ("", item["metadata"]["name"])]
        return {"items": [item for item in items if selects(label, item["metadata"]["labels"].get)]}

    def merge(self, name, change, kind="configmaps"):
        assert self.namespace == ("shop" if kind == "persistentvolumeclaims" else "default")
        self.site.reach(f"patch {kind}")
        with _WRITING:
            item, wanted = self.site.objects[kind][name], change.get("metadata", {})
            metadata = item["metadata"]
            if wanted.get("resourceVersion") not in (None, metadata["resourceVersion"]):
                raise Changed("the object has been modified")
            metadata["resourceVersion"] = str(int(metadata["resourceVersion"]) + 1)
            metadata["annotations"] |= wanted.get("annotations", {})
            item["spec"] |= change.get("spec", {})
            if "activeDeadlineSeconds" in item["spec"]:
                item["status"] = {"conditions": [{"type": "Failed", "status": "True"}]}

    def create(self, path, body):
        self.site.add("jobs", body["metadata"]["name"], body["metadata"]["labels"], **body["spec"])

    def execute(self, pod, container, command, seconds, stdin=""):
        assert len(" ".join(command)) < 8000, "a proxy refuses such a URL"
        verb, volume, _, *rest = command[command.index("gluster_sidecar.recovery") + 1 :]
        self.site.reach(verb)
        with self.site.patch.context() as patch:
            patch.setattr("sys.argv", ["", verb, volume, str(self.site.root), *rest])
            patch.setattr("sys.stdin", io.StringIO(stdin))
            return json.dumps(encode(tool.main()))


class Site:
    def __init__(self, folder, patch, capsys):
        self.root, self.patch, self.capsys = folder / "volume", patch, capsys
        self.objects, self.backups, self.restores = defaultdict(dict), [], []
        self.before = {}
        """What happens once, just before a step of that name."""
        (self.root / FOLDER).mkdir(parents=True)
        self.store = Store(self.root / FOLDER)
        self.provisioner = Provisioner(self.store, Copies(self.store, 1e9, now, lambda: True), 0, now)
        self.annotations = self.add("configmaps", STATUS_NAME)["metadata"]["annotations"]
        containers = [{"args": ["--trash-days=7"]}]
        self.add("deployments", CONTROLLER, template={"spec": {"containers": containers}})
        written = states.cluster()
        self.healthy = written.objects()
        written.world.down = written.world.lost = {3, 4}
        written.world.places = dict.fromkeys((3, 4), "/data/brick-2")
        written.world.used, written.world.free = dict.fromkeys((3, 4), 0), dict.fromkeys((3, 4), 200 * GIB)
        self.broken = written.objects()
        patch.setattr(common, "connect", lambda _: Reader(Kubernetes(self)))
        patch.setattr(Survey, "observe", self._observe)
        patch.setattr(job.RecoveryJob, "_await_bricks", lambda _: self._observe()[1])
        patch.setattr(Jobs, "listed", self._list)
        patch.setattr(Jobs, "execute", self._execute)
        patch.setattr(HelperRunner, "run", self._restore)
        patch.setattr(Template, "of_maintenance", lambda _: TEMPLATE.run_as(MAINTENANCE))
        patch.setattr(Template, "of_backups", lambda _: TEMPLATE.run_as(BACKUP))
        patch.setattr(tool, "LOCK", folder / "lock")
        patch.setattr(tool, "mounted", lambda *_: nullcontext(self.root))

    def reach(self, step):
        self.before.pop(step, lambda: None)()

    def add(self, kind, name, labels=(), **spec):
        metadata = {"name": name, "uid": "ours", "resourceVersion": "1", "annotations": {}}
        metadata |= {
            "namespace": "default",
            "labels": dict(labels),
            "creationTimestamp": "2020-01-01T00:00:00Z",
        }
        self.objects[kind][name] = {"metadata": metadata, "spec": spec, "status": {"phase": "Bound"}}
        return self.objects[kind][name]

    def folder(self, identity, **fields):
        """Returns the data folder, which has one file."""
        self.provisioner.create(Record(identity, GIB, now(), f"shop/{identity.split('-')[-1]}", **fields), 0)
        (data := self.root / directory(identity)).joinpath("table").write_text("old")
        return data

    def declare(self, name, attributes=None):
        csi = {"driver": driver_name("default"), "volumeHandle": f"pvc-{name}"}
        csi["volumeAttributes"] = attributes or {"directory": directory(f"pvc-{name}")}
        spec = {"claimRef": {"namespace": "shop", "name": name}, "capacity": {"storage": "1Gi"}}
        self.add("persistentvolumes", f"pvc-{name}", csi=csi, accessModes=["ReadWriteMany"], **spec)
        self.add("persistentvolumeclaims", name)

    def back_up(self, name, identity, storage="ours", size=3):
        self.backups.append(Backup(identity, now(), Description(f"shop/{name}"), True, storage, bytes=size))

    def publish(self):
        """Lets the controller read the records and report."""
        self.store.load()
        whole = report.report(report.Sources(self.provisioner, {}, 7, None, None))
        self.add("configmaps", CLAIMS_NAME)["data"] = {"report": json.dumps(encode(whole))}
        return whole

    def lose_records(self):
        for file in (*self.store.root.glob("*/.record.*"), *self.store.root.glob("*/meter")):
            file.unlink()

    def recover(self, *words, code=0):
        result = main(["recover", *words])
        output = "".join(self.capsys.readouterr())
        assert result == code, output
        return output

    @property
    def recovery(self):
        return parse_recovery(self.annotations.get(RECOVERY_ANNOTATION))

    def mark(self, name):
        metadata = self.objects["persistentvolumeclaims"][name]["metadata"]
        return metadata["annotations"].get(RESTORING_ANNOTATION, "")

    def _observe(self):
        objects = self.healthy if self.recovery else self.broken
        cluster = picture(objects).cluster
        cluster = replace(cluster, at=now(), notes=replace(cluster.notes, recovery=self.recovery))
        return cluster, replace(status(objects), backups="are switched on")

    def _list(self, *words):
        self.reach("list")
        repository = SimpleNamespace(open=lambda: self.backups)
        lister = SimpleNamespace(
            _repository=lambda: repository, _cluster=SimpleNamespace(identity=lambda: "ours", claims=list)
        )
        return backup_job.Job._listing(lister, backup_job._parser().parse_args(["list", *words])).backups

    def _execute(self, body, show, keep):
        name, (container,) = body["metadata"]["name"], body["spec"]["template"]["spec"]["containers"]
        self.reach("start")
        with self.patch.context() as patch:
            patch.setattr("sys.stdout", log := io.StringIO())
            patch.setenv(JOB_VARIABLE, name)
            self.add("jobs", name)
            patch.setattr("signal.signal", lambda *_: None)
            patch.setattr(Patient, "of", lambda _: Kubernetes(self))
            patch.setattr(
                lock, "take", lambda _: lock.Holder(False, now(), name, "default", (), "", False, {})
            )
            code = job.main(*container["args"][3:])
        *lines, last = log.getvalue().splitlines()
        for line in lines if code else (*lines, last):
            show(line)
        keep(self.objects["jobs"].pop(name)["metadata"]["annotations"][RESULT_ANNOTATION])
        if code:
            raise JobFailed(last)

    def _restore(self, name, container, orders):
        try:
            self.reach("restore")
        except JobFailed as error:
            return Outcome(failure=str(error))
        pod = self.objects["jobs"][name]["spec"]["template"]["spec"]
        assert pod["serviceAccountName"] == BACKUP, "with Workload Identity, no other can read the bucket"
        flags = pod["containers"][0]["args"][4:]
        self.restores.append([*flags, *(items := orders[ITEMS].split())])
        for item in items:
            self.objects["persistentvolumeclaims"][item.rpartition("/")[2]]["metadata"]["annotations"].clear()
        return Outcome(asides=("pvc-aside-0000",) if flags[1:] else ())
