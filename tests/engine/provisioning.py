"""The real CSI controller with the stack's rights, Kubernetes' own sidecars and its snapshot controller.

A small ext4 stands in for the volume. As a program, this is the controller with a calendar that can be ahead.
"""

import json
import os
import socket
import subprocess
import sys
import time
from contextlib import ExitStack, contextmanager
from datetime import timedelta
from pathlib import Path

import yaml
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.contract import CONTROLLER, CONTROLLER_PORT, SNAPSHOTS_ANNOTATION, claims

from lab.addresses import API_PORT
from tests.standins.control_plane import HOST
from tests.waiting import wait_for

STORAGE = "storage"
KINDS = ("ServiceAccount", "Role", "RoleBinding", "AdmissionPolicy", "AdmissionPolicyBinding", "StorageClass")
ENVIRONMENT = {**os.environ, "PYTHONPATH": f"{Path(__file__).parents[2]}:{Path(__file__).parents[2]}/sidecar"}


def awaited(what, look):
    """Returns the first answer that is not empty."""
    answers = []
    wait_for(what, lambda: answers.append(look()) or answers[-1])
    return answers[-1]


class Provisioning:
    def __init__(self, plane, folder, stack):
        self.plane, self.folder, self.root, self._stack = plane, folder, folder / "volume", stack
        self._controller, self._ahead, self._parts = None, timedelta(), []

    def start(self):
        from gluster_stack.resources.csi_controller import NO_GROUP_SNAPSHOTS
        from lab import csi_images
        from lab.tools import programs
        from tests.engine.paper_machines import api_as, apply, declared

        plane, disk = self.plane, self.folder / "disk"
        self.root.mkdir()
        subprocess.run(["mkfs.ext4", "-q", "-m0", disk, "100M"], check=True, capture_output=True)
        subprocess.run(["mount", "-o", "loop", disk, self.root], check=True)
        self._stack.callback(subprocess.run, ["umount", "--lazy", self.root], check=True)
        plane.kubectl("apply", "--server-side", "-f", str(csi_images.snapshot_crds(print)))
        plane.kubectl("create", "namespace", STORAGE)
        stack = declared((*KINDS, "CSIDriver", "Deployment", "ConfigMap"), namespace=STORAGE)
        (deployment,) = (one for one in stack if one["kind"] == "Deployment")
        needless = ("gluster-member", "gluster-plan", "gluster-settled")
        apply(
            plane,
            [one for one in stack if one != deployment and not one["metadata"]["name"].startswith(needless)],
        )
        pod, self._programs = deployment["spec"]["template"], programs.csi(print)
        self._containers = {one["name"]: one["args"] for one in pod["spec"]["containers"]}
        pod["metadata"] |= {"name": CONTROLLER, "namespace": STORAGE}
        apply(
            plane,
            [{"apiVersion": "v1", "kind": "Pod", **pod, "spec": pod["spec"] | {"priorityClassName": ""}}],
        )
        self._run(
            self._programs / "snapshot-controller", f"--kubeconfig={plane.kubeconfig}", NO_GROUP_SNAPSHOTS
        )
        self.api, self._login = api_as(plane, STORAGE, CONTROLLER), self.login(STORAGE, CONTROLLER)
        self.pass_time(timedelta())
        self.start_controller()
        wait_for(
            "there is a class for snapshots", lambda: plane.kubectl("get", "volumesnapshotclass", "-oname")
        )

    def _run(self, *words):
        with (self.folder / f"{Path(words[0]).name}.log").open("ab") as log:
            command = self.plane.inside(*map(str, words))
            process = subprocess.Popen(command, stdout=log, stderr=log, env=ENVIRONMENT)
        self._stack.callback(process.wait)
        self._stack.callback(process.kill)
        return process

    def start_controller(self):
        flags = self._containers[claims.CONTAINER][len(claims.COMMAND) :]
        own = (
            sys.executable,
            "-m",
            __name__,
            self.folder,
            self.plane.folder,
            *flags,
            "--overcommit-percent=0",
        )
        self._parts = [self._run("unshare", "--uts", *own)]
        access = (f"--kubeconfig={self._login}", f"--csi-address={self.folder}/csi.sock")
        for name in ("csi-provisioner", "csi-snapshotter"):
            self._parts.append(self._run(self._programs / name, *self._containers[name], *access))

    def kill_controller(self):
        for process in self._parts:
            process.kill()
            process.wait()

    def pass_time(self, duration):
        """The calendar begins at a full hour, so that no other comes by itself."""
        if not self._ahead:
            self._ahead = timedelta(minutes=60 - time.gmtime().tm_min)
        self._ahead += duration
        (draft := self.folder / "draft").write_text(str(self._ahead.total_seconds()))
        draft.rename(self.folder / "ahead")

    def login(self, namespace, account="default"):
        """Returns a kubeconfig with the token of that account."""
        config = yaml.safe_load(self.plane.kubeconfig.read_text())
        for user in config["users"]:
            user["user"] = {"token": self.plane.kubectl("create", "token", "-n", namespace, account).strip()}
        (file := self.folder / f"{namespace}.kubeconfig").write_text(json.dumps(config))
        return file

    def namespace(self, name):
        self.plane.kubectl("create", "namespace", name)
        wait_for("it has an account", lambda: self.items(name, "serviceaccounts"))

    def items(self, namespace, kind):
        listed = json.loads(self.plane.kubectl("get", kind, "-n", namespace, "-ojson"))["items"]
        return {item["metadata"]["name"]: item for item in listed}

    def create(self, namespace, kind, name, spec, **metadata):
        version = "v1" if kind == "PersistentVolumeClaim" else "snapshot.storage.k8s.io/v1"
        manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}
        self.plane.kubectl("create", "-n", namespace, "-f", "-", stdin=json.dumps(manifest))

    def claim(self, namespace, name, schedule="", **spec):
        """Returns the folder with its files."""
        spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}, **spec}
        spec["storageClassName"] = f"{STORAGE}-shared"
        self.create(
            namespace, "PersistentVolumeClaim", name, spec, annotations={SNAPSHOTS_ANNOTATION: schedule}
        )
        return self.files(namespace, name)

    def files(self, namespace, name):
        def volume():
            claim = self.items(namespace, "pvc").get(name)
            return claim and claim["status"]["phase"] == "Bound" and claim["spec"]["volumeName"]

        attributes = self.plane.get("pv", awaited(f"{name} is bound", volume))["spec"]["csi"][
            "volumeAttributes"
        ]
        return self.root / attributes["directory"].removeprefix(f"{claims.FOLDER}/")

    def snapshot(self, namespace, name, claim):
        self.create(namespace, "VolumeSnapshot", name, {"source": {"persistentVolumeClaimName": claim}})
        wait_for(f"{name} is ready", lambda: name in self.ready(namespace))

    def ready(self, namespace):
        items = self.items(namespace, "volumesnapshots").items()
        return sorted(name for name, item in items if (item.get("status") or {}).get("readyToUse"))

    def events(self, namespace, reason):
        return [one["message"] for one in self.items(namespace, "events").values() if one["reason"] == reason]

    def metrics(self):
        """Empty while the controller is down."""
        command = self.plane.inside("curl", "--noproxy", "*", "--silent", f"{HOST}:{CONTROLLER_PORT}/metrics")
        lines = subprocess.run(command, capture_output=True, text=True).stdout.splitlines()
        return {name: float(value) for name, value in (one.rsplit(" ", 1) for one in lines if one[0] != "#")}


@contextmanager
def provisioning_on(plane, folder):
    with ExitStack() as stack:
        (made := Provisioning(plane, folder, stack)).start()
        yield made


def _run_controller(folder, keys):
    from gluster_sidecar.csi.controller import __main__, leader, operator

    socket.sethostname(CONTROLLER)
    os.environ["GLUSTER_SIDECAR_K8SNAMESPACE"] = STORAGE
    api = Api(f"https://{HOST}:{API_PORT}", token_file=keys / f"{CONTROLLER}.token", context=keys / "ca.crt")
    Api.in_cluster = lambda _: api
    claims.MOUNT_POINT, claims.CSI_SOCKET = folder / "volume", folder / "csi.sock"
    operator.SOCKET = folder / "operator.sock"
    now = leader._now
    leader._now = lambda: now() + timedelta(seconds=float((folder / "ahead").read_text()))
    os._exit(__main__.main())


if __name__ == "__main__":
    _run_controller(Path(sys.argv.pop(1)), Path(sys.argv.pop(1)))
