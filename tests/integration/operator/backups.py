"""What the repository has, by restic's own account."""

import json
import tempfile
from functools import cache
from pathlib import Path

from . import files
from .rig import repository
from .rig.manifests import SHOP


def complete(pvc=None):
    """Returns their IDs, the newest first."""
    return [
        snapshot["id"]
        for snapshot in reversed(_snapshots(repository.snapshot_ids()))
        if "complete" in snapshot["tags"] and "/" in snapshot["hostname"]
        if pvc is None or snapshot["hostname"] == f"{SHOP}/{pvc}"
    ]


@cache
def tree(backup):
    with tempfile.TemporaryDirectory() as folder:
        repository.restic("restore", f"--target={folder}", backup)
        (top,) = Path(folder).iterdir()
        return files.tree(top)


@cache
def _snapshots(ids):
    return json.loads(repository.restic("snapshots", "--json")) if ids else []
