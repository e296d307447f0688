"""The preview of a shrink reports its cost, from the objects of a real API server."""

from __future__ import annotations

import json

import pytest
from gluster_sidecar import contract
from gluster_sidecar.contract import MemberKey, StatusKey

from tests.engine.project import Project

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

GIB = 1 << 30


def report(project: Project, name: str, data: dict[str, str]) -> None:
    """Writes a report as the sidecars do. The scripted sidecar has no disks to measure."""
    assert project.plane
    patch = json.dumps({"data": data})
    project.plane.kubectl("patch", "configmap", name, "-n", project.namespace, "--type=merge", "-p", patch)


def test_a_preview_of_a_shrink_tells_what_moves_and_whether_there_is_room(project: Project) -> None:
    project.configure(nodeCount=4, sampleApp=False)
    project.go().ok()
    bricks = [
        contract.format_brick(number, f"{contract.host_name(n, project.namespace)}:/data/brick", True)
        for number, nodes in ((1, (1, 2, 1001)), (2, (3, 4, 1002)))
        for n in nodes
    ]
    report(project, contract.STATUS_NAME, {StatusKey.BRICKS: "\n".join(bricks)})
    project.configure(nodeCount=2)
    for free, said in ((7, "3 GiB will move off storage nodes 3, 4: "), (1, "warning: There is no room for")):
        for node in range(1, 5):
            disk: dict[str, str] = {MemberKey.USED: str(3 * GIB), MemberKey.FREE: str(free * GIB)}
            report(project, contract.member_name(node), disk)
        assert said in project.run("preview").ok().text
