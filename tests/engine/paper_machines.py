"""The real scheduler and controllers with the stack's objects, on Nodes that have no kubelet."""

import ctypes
import json
import os
import threading
from contextlib import contextmanager, suppress

from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.errors import ApiError

from gluster_stack.layout import HOSTNAME_KEY
from lab.addresses import API_PORT
from tests.stack.recording import record
from tests.standins.control_plane import HOST

RUNNING = {
    "phase": "Running",
    "conditions": [{"type": kind, "status": "True"} for kind in ("PodScheduled", "Ready")],
}


@contextmanager
def network_of(plane):
    """Moves this thread, and those that it starts, to the control plane's network."""
    setns = ctypes.CDLL(None).setns
    own, other = (
        os.open(path, os.O_RDONLY) for path in ("/proc/self/ns/net", f"/run/netns/{plane.namespace}")
    )
    assert setns(other, 0) == 0
    try:
        yield
    finally:
        setns(own, 0)
        os.close(own)
        os.close(other)


def api_as(plane, namespace, account):
    token = plane.folder / f"{account}.token"
    token.write_text(plane.kubectl("create", "token", "-n", namespace, account))
    return Api(f"https://{HOST}:{API_PORT}", token_file=token, context=plane.folder / "ca.crt")


def declared(kinds, **settings):
    """Returns the manifests of the stack's objects whose types end in one of `kinds`."""
    requests = record(**settings).requests.values()
    objects = [request.object for request in requests if request.type.endswith(kinds)]
    return json.loads(json.dumps(objects), parse_float=lambda text: int(float(text)))


def apply(plane, manifests):
    plane.kubectl("apply", "--server-side", "-f", "-", stdin="\n".join(map(json.dumps, manifests)))


def add_machine(api, name, **allocatable):
    """It takes no pod of ours until `open_machine`."""
    resources = {"cpu": "8", "memory": "8Gi", "pods": "110", **allocatable}
    status = {"capacity": resources, "allocatable": resources}
    api.create(
        "/api/v1/nodes", {"metadata": {"name": name, "labels": {HOSTNAME_KEY: name}}, "status": status}
    )


def open_machine(api, name):
    labels = {"kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
    api.merge(f"/api/v1/nodes/{name}", {"metadata": {"labels": labels}, "spec": {"taints": None}})


@contextmanager
def kubelets(api):
    """Reports bound pods as ready, and removes deleted ones after two rounds. It admits every pod."""
    stop = threading.Event()

    def run():
        stopping = set()
        while not stop.wait(0.5):
            for pod in api.get("/api/v1/pods", {"fieldSelector": "spec.nodeName!="})["items"]:
                meta = pod["metadata"]
                path = f"/api/v1/namespaces/{meta['namespace']}/pods/{meta['name']}"
                with suppress(ApiError):  # it is gone
                    if meta["uid"] in stopping:
                        api.delete(path, {"gracePeriodSeconds": 0})
                    elif "deletionTimestamp" in meta and not meta.get("finalizers"):
                        stopping.add(meta["uid"])
                    elif pod["status"]["phase"] == "Pending":
                        states = [
                            {"name": c["name"], "state": {"running": {}}} for c in pod["spec"]["containers"]
                        ]
                        api.merge(f"{path}/status", {"status": {**RUNNING, "containerStatuses": states}})

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
