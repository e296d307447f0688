"""A roll keeps each node on its machine, and nothing else changes a controller for that."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from tests.stack.connection.test_kubectl import kubectl
from tests.stack.kubelet import Object
from tests.stack.recording import record_main, settings


def declared(folder: Path, deployed: Object | None, machine: str = "", **config: Any) -> Object:
    """Returns the controller of node 1 after an `up` that finds `deployed`, with its pod on that machine."""
    metadata = {"creationTimestamp": "", "ownerReferences": [{"name": "gluster-1"}]}
    pod = {"metadata": metadata, "spec": {"nodeName": machine}}
    (folder / "pods").write_text(json.dumps({"items": [pod]}))
    (folder / "controllers").write_text(json.dumps({"items": [deployed] if deployed else []}))
    kubectl(
        folder, f'cd {folder}; case "$*" in */pods*) /bin/cat pods;; */repl*) /bin/cat controllers;; esac'
    )
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", str(folder))
        recording = record_main(settings(**config), preview=True)
    return recording.one("kubernetes:core/v1:ReplicationController", "gluster-1").object


def test_only_a_new_template_follows_the_pod(tmp_path: Path) -> None:
    first = declared(tmp_path, None)
    assert declared(tmp_path, first, "machine-a", nodeCount=4) == first
    rolled = declared(tmp_path, first, "machine-a", sleepSeconds=7)
    assert "machine-a" in json.dumps(rolled)
    assert declared(tmp_path, rolled, "machine-b", sleepSeconds=7, nodeCount=4) == rolled
    assert "machine-b" in json.dumps(declared(tmp_path, rolled, "machine-b"))
    assert "machine-a" in json.dumps(declared(tmp_path, rolled)), "it has no machine at the moment"
