"""Claims of the stack's StorageClass, as a team in its own namespace declares and uses them."""

import json
from dataclasses import dataclass

from lab.images import PRODUCT
from tests.e2e.harness import Stack, wait_for

CLASS = "gluster-shared"
SNAPSHOTS = "snapshot.storage.k8s.io"


def claim(name, size="64Mi", mode="ReadWriteMany", storage_class=CLASS, **spec):
    wanted = {
        "accessModes": [mode],
        "storageClassName": storage_class,
        "resources": {"requests": {"storage": size}},
    }
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": wanted | spec,
    }


def snapshot(name, source):
    spec = {"source": {"persistentVolumeClaimName": source}}
    return {
        "apiVersion": f"{SNAPSHOTS}/v1",
        "kind": "VolumeSnapshot",
        "metadata": {"name": name},
        "spec": spec,
    }


def from_snapshot(name):
    return {"apiGroup": SNAPSHOTS, "kind": "VolumeSnapshot", "name": name}


def storage_class(name, **fields):
    kind = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "provisioner": "gluster.gluster-stack.dev",
    }
    return kind | {"metadata": {"name": name, "labels": {"of": "test"}}, **fields}


def spread_class(name="spread", **fields):
    return storage_class(name, parameters={"placement": "spread"}, **fields)


def pod_spec(*claims, machine=None, mount=None, **security):
    """Mounts each claim at /NAME, as charts do: not as root, and without mount propagation."""
    container = {
        "name": "app",
        "image": PRODUCT,
        "command": ["sleep", "infinity"],
        "volumeMounts": [{"name": name, "mountPath": f"/{name}", **(mount or {})} for name in claims],
    }
    return {
        "containers": [container],
        "volumes": [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in claims],
        "securityContext": {"runAsUser": 1000, "runAsGroup": 1000, **security},
        "terminationGracePeriodSeconds": 0,
        **({"nodeName": f"kn{machine}"} if machine else {}),
    }


def pod(name, *claims, **how):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": pod_spec(*claims, **how)}


def workload(kind, name, template, **spec):
    labels = {"app": name}
    shared = {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": template},
    }
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": shared | spec}


@dataclass(frozen=True)
class Team:
    stack: Stack
    namespace: str

    def kubectl(self, *words):
        return self.stack.kubectl("-n", self.namespace, *words)

    def apply(self, *objects):
        listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        self.stack.lab.kubectl("-n", self.namespace, "apply", "-f", "-", stdin=listed)

    def field(self, what, path):
        return self.kubectl("get", *what.split(), "--ignore-not-found", "-o", f"jsonpath={{{path}}}")

    def await_field(self, what, path, value):
        self.kubectl("wait", what, f"--for=jsonpath={{{path}}}={value}", "--timeout=300s")

    def bound(self, name):
        """Returns the name of the claim's PersistentVolume, which is its ID."""
        self.await_field(f"pvc/{name}", ".status.phase", "Bound")
        return self.field(f"pvc/{name}", ".spec.volumeName")

    def await_snapshot(self, name):
        self.await_field(f"volumesnapshot/{name}", ".status.readyToUse", "true")

    def run(self, name, *claims, **how):
        self.apply(pod(name, *claims, **how))
        self.kubectl("wait", "--for=condition=Ready", f"pod/{name}", "--timeout=300s")

    def shell(self, where, script):
        return self.kubectl("exec", where, "--", "sh", "-c", script).strip()

    def refusal(self, where, script):
        """Returns the error message of a script that must fail."""
        return self.shell(where, f"exec 2>&1; ! ({script})")

    def size(self, where, name):
        """What `df` shows as the size, in bytes."""
        return int(self.shell(where, f"df -B1 --output=size /{name}").split()[1])

    def await_event(self, words):
        wait_for(f"an Event says {words}", lambda: words in self.field("events", ".items[*].message"), 300)

    def listed(self, verb="list"):
        found = json.loads(self.stack.command("claims", verb, "-o", "json") or "[]")
        return (
            {one["claim"]: one for one in found["claims"]}
            if verb == "list"
            else {one["id"]: one for one in found}
        )

    def leave(self):
        """Deletes all that it has declared, and waits until that keeps no destroy waiting."""
        self.kubectl("delete", "deployments,statefulsets,pods,volumesnapshots,pvc", "--all", "--timeout=300s")
        self.stack.kubectl("delete", "storageclasses", "-l", "of=test")
        self.stack.kubectl("delete", "namespace", self.namespace, "--wait=false")
        marks = ("get", "configmap", "gluster-claims", "-o", "jsonpath={.metadata.annotations}")
        wait_for(
            "the controller lists none", lambda: f"{self.namespace}/" not in self.stack.kubectl(*marks), 300
        )


def folders(stack):
    """Returns the IDs in the volume."""
    return set(
        stack.kubectl(
            "exec", "deployment/gluster-controller", "-c", "controller", "--", "ls", "/claims"
        ).split()
    )
