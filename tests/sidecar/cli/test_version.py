"""`kubectl gluster version`, and `image-context` from a checkout."""

from __future__ import annotations

import io
import subprocess
import sys
import tarfile
from collections.abc import Mapping
from pathlib import Path

import pytest
from gluster_sidecar import __version__
from gluster_sidecar.cli.__main__ import main
from gluster_sidecar.cli.commands import image_context, version
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import NODE_LABEL

from lab.releases import V0_1_0
from tests.releases import source
from tests.sidecar.objects import Object

SIDECAR = Path(__file__).resolve().parents[3] / "sidecar"


def pod(name: str, digest: str, state: str = "running") -> Object:
    status = {"name": "sidecar", "image": "storage:latest", "imageID": digest, "state": {state: {}}}
    return {"metadata": {"name": name}, "status": {"containerStatuses": [status]}}


class Rolling:
    """Nodes with three images of one name. The question runs in the files of the pod's release."""

    namespace = "storage"

    def get(self, path: str, query: Mapping[str, str]) -> Object:
        nodes = [pod("new", "1"), pod("new", "1"), pod("old", "2"), pod("shut", "3"), pod("x", "", "waiting")]
        return {"items": nodes if query["labelSelector"] == NODE_LABEL else []}

    def execute(self, pod: str, container: str, command: tuple[str, ...], seconds: float = 0) -> str:
        if pod == "shut":
            raise Unavailable("forbidden")
        folder = SIDECAR if pod == "new" else source(V0_1_0) / "sidecar"
        return subprocess.check_output([sys.executable, "-B", *command[1:]], cwd=folder, text=True)


def test_each_image_of_a_roll_is_named() -> None:
    assert list(version.of_cluster(Rolling())) == [
        f"storage nodes: {__version__} in 2 pods, image storage:latest",
        "storage nodes: 0.1.0 or older in 1 pod, image storage:latest",
        "storage nodes: not known (forbidden) in 1 pod, image storage:latest",
        "clients: none runs in namespace storage",
    ]


@pytest.mark.parametrize(("words", "code"), [(["--client"], 0), ([], 2)])
def test_its_own_version_needs_no_cluster(
    words: list[str], code: int, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["version", *words]) == code
    assert capsys.readouterr().out == f"kubectl-gluster: {__version__}\n"


def test_the_context_has_all_that_the_dockerfile_copies() -> None:
    image_context.write(archive := io.BytesIO())
    archive.seek(0)
    with tarfile.open(fileobj=archive) as opened:
        packed = set(opened.getnames())
    lines = map(str.split, (SIDECAR / "Dockerfile").read_text().splitlines())
    copies = [words for words in lines if words[:1] == ["COPY"] and not words[1].startswith("--from")]
    patterns = [pattern for words in copies for pattern in words[1:-1]]
    files = (file for pattern in patterns for top in SIDECAR.glob(pattern) for file in (top, *top.rglob("*")))
    copied = {str(file.relative_to(SIDECAR)) for file in files if file.is_file() and file.suffix != ".pyc"}
    assert packed == {"Dockerfile", *copied}
