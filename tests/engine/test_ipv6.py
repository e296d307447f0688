"""A cluster whose first IP family is IPv6 is refused before it gets a disk, as a real API server tells."""

from __future__ import annotations

import secrets
from pathlib import Path

import pytest

from gluster_stack.resources.service import IPV4_ONLY
from tests.engine.project import Project
from tests.standins.conftest import Programs
from tests.standins.control_plane import ControlPlane

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

IPV4, IPV6 = "10.96.0.0/16", "fd00:96::/112"


@pytest.mark.parametrize(
    "services",
    [
        f"{IPV6},{IPV4}",
        IPV6,
        (f"{IPV4},{IPV6}"),
    ],
)
def test_only_a_cluster_with_ipv4_first_gets_disks(
    services: str, programs: Programs, installed: tuple[Path, Path], tmp_path: Path
) -> None:
    plane = ControlPlane(programs.kube, programs.etcd, tmp_path, f"glst-{secrets.token_hex(3)}", services)
    try:
        plane.start()
        project = Project(tmp_path / "project", *installed, plane, namespace="storage")
        if services.startswith(IPV4):
            with project.agent():
                project.go().ok()
            assert len(project.disks()) == 3
        else:
            assert "Traceback" not in project.go().failed(IPV4_ONLY).text
            assert project.disks() == {}
            project.run("destroy", "--skip-preview").ok()
            project.has_gone()
    finally:
        plane.stop()
