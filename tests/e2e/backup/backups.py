"""Backups on the lab, as an operator sets them up and uses them."""

import json
import subprocess
from contextlib import contextmanager
from pathlib import Path

from lab import s3
from lab.addresses import HUB
from tests import files

PASSWORD = "a password: with $(odd) signs"
NEVER = "0 0 29 2 *"
"""A schedule whose runs meet none of a test."""


@contextmanager
def switched_on(stack, folder, **more):
    """Yields an S3 server. Within the block, the stack's settings name it."""
    file = stack.project / "Pulumi.dev.yaml"
    usual = file.read_text()
    with s3.running(folder, stack.lab.paths.hub, HUB) as server:
        never = {"schedule": NEVER, "rehearsalSchedule": NEVER}
        for key, value in {"repository": server.repository("gluster"), **never, **more}.items():
            stack.pulumi("config", "set", "--plaintext", "--path", f"backup.{key}", str(value))
        yield server
    file.write_text(usual)


def give_secret(stack, password=PASSWORD):
    keys = {"RESTIC_PASSWORD": f"{password}\n", **s3.KEYS}
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "gluster-backup"},
        "stringData": keys,
    }
    stack.lab.kubectl("apply", "-f", "-", stdin=json.dumps(secret))


def start(stack, *words):
    """Starts `kubectl gluster backup`, with both outputs in one pipe."""
    return stack.started("backup", *words, stderr=subprocess.STDOUT)


def backup(stack, *words, code=0):
    return stack.checked("backup", *words, code=code)


def in_pod(team, pod, call):
    """Returns the value of a call of `tests.files`."""
    program = Path(files.__file__).read_text()
    program += f"import json\nfrom pathlib import Path\nprint(json.dumps({call}))"
    words = ("-n", team.namespace, "exec", "-i", pod, "--", "python3", "-")
    return json.loads(team.stack.lab.kubectl(*words, stdin=program))


def static_claim(namespace, name, folder):
    """Returns a PersistentVolume and its claim, as `GlusterClaim` declares them."""
    csi = {
        "driver": "gluster.gluster-stack.dev",
        "volumeHandle": f"{namespace}/{name}",
        "volumeAttributes": {"directory": folder, "makeDirectory": "true"},
    }
    shared = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
    volume = {**shared, "capacity": {"storage": "5Gi"}, "mountOptions": ["acl"], "csi": csi}
    claim = {**shared, "volumeName": f"{namespace}-{name}", "resources": {"requests": {"storage": "1Gi"}}}
    return [
        {"apiVersion": "v1", "kind": kind, "metadata": {"name": called}, "spec": spec}
        for kind, called, spec in (
            ("PersistentVolume", f"{namespace}-{name}", volume),
            ("PersistentVolumeClaim", name, claim),
        )
    ]
