"""The life of a stack on the real engine: what `preview`, `up` and `destroy` promise."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from tests.engine.project import Project
from tests.engine.stack_state import disks_of

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

EVERYTHING = {
    "nodeCount": 3,
    "replication": 3,
    "arbiter": True,
    "spareCount": 1,
    "zones": ["us-east1-b", "us-east1-c", "us-east1-d"],
    "snapshotHours": 24,
    "profile": "small-files",
    "volumeOptions": {"network.ping-timeout": 7},
    "tolerations": [{"key": "storage", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 60}],
    "nodeSelector": {"pool": "storage"},
    "checkCluster": False,  # the API server has no such Nodes
    "glusterdRequests": {"cpu": 1, "memory": "1Gi"},
    "glusterdLimits": {"memory": "2Gi"},
    "sidecarLimits": {"cpu": "1"},
}


def test_growth_only_adds_and_a_spare_becomes_a_node(project: Project) -> None:
    project.configure(nodeCount=2, spareCount=1, sampleApp=False)
    project.go().ok()
    project.unchanged()
    project.run("refresh", "--skip-preview").ok()
    project.unchanged()
    before = project.everything()
    project.configure(nodeCount=4)
    planned = project.steps()
    # Node 3 was the spare; 4 and 5 are new.
    assert planned.pop("update") == ["gluster-member-3", "gluster-plan", "gluster-settled"]
    assert set(planned) == {"create"}
    names = {
        name.removesuffix("-disk").removesuffix("-hold").removesuffix("-volume") for name in planned["create"]
    }
    assert {name.rpartition("-")[2] for name in names} == {"4", "5", "1002"}
    project.go().ok()
    project.unchanged("--refresh")
    assert before.items() <= project.everything().items()
    project.configure(nodeCount=2, spareCount=0)
    assert set(project.steps()) == {"delete", "update"}
    project.go().ok()
    project.run("destroy", "--skip-preview").ok()
    project.has_gone()


def test_a_settings_change_touches_only_the_expected_resources(project: Project) -> None:
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    pods = project.node_pods()
    settings: dict[str, tuple[object, dict[str, list[str]]]] = {
        "profile": ("small-files", {"update": ["gluster-plan", "gluster-settled"]}),
        "graceSeconds": (600, {"update": ["gluster-plan", "gluster-settled"]}),
        "sleepSeconds": (9, {"update": [f"gluster-{of}" for of in (1, 2, 1001, "plan", "settled")]}),
        "snapshotHours": (6, {"create": [f"gluster-{of}snapshots" for of in ("1-", "2-", "1001-", "")]}),
    }
    planned: dict[str, set[str]] = {}
    for setting, (value, touched) in settings.items():
        project.configure(**{setting: value})
        for operation, names in touched.items():
            planned.setdefault(operation, set()).update(names)
        assert {op: set(names) for op, names in project.steps().items()} == planned, setting
    project.go().ok()
    project.unchanged("--refresh")
    assert not project.node_pods() & pods, "rolled"


def test_the_api_server_knows_every_field_that_is_written(project: Project) -> None:
    project.configure(**EVERYTHING)
    project.go().ok()
    project.unchanged("--refresh")
    assert project.plane
    resources = project.saved()["checkpoint"]["latest"]["resources"]
    objects = [
        r["inputs"] for r in resources if r["type"].startswith("kubernetes:") and "metadata" in r["inputs"]
    ]
    assert len(objects) > 30
    strict = ("apply", "--server-side", "--dry-run=server", "--validate=strict", "--force-conflicts")
    whole = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    project.plane.kubectl(*strict, "--field-manager=test", "-f", "-", stdin=whole)
    objects[0]["metadata"]["nonsense"] = "x"
    with pytest.raises(AssertionError, match="nonsense"):
        project.plane.kubectl(*strict, "-f", "-", stdin=json.dumps(objects[0]))


def test_only_the_lost_disk_is_recreated(project: Project) -> None:
    """This is also the documented way to give a node a new disk: delete it at Google, then run `up`."""
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    before = project.everything()
    lost = "gluster-persistent-storage-node-2-disk"
    for file in (project.folder / "disks").rglob(f"{lost}.*"):
        file.unlink()
    assert project.steps() == {"create": ["gluster-2-disk"]}
    project.go().ok()
    after = project.everything()
    assert before.keys() == after.keys()
    assert {name for name in before if before[name] != after[name]} <= {lost}
    project.unchanged("--refresh")


def test_disks_restored_from_their_snapshots_are_kept(project: Project) -> None:
    """docs/how-to/snapshots.md recreates the disks under their old names. The stand-in has no snapshots, so
    the test keeps the files and gives them the metadata of restored disks."""
    project.configure(nodeCount=2, sampleApp=False, snapshotHours=6)
    project.go().ok()
    before = project.disks()
    for file in (project.folder / "disks").rglob("*-disk.json"):
        described = json.loads(file.read_text())
        file.write_text(json.dumps({**described, "snapshot": f"global/snapshots/{file.stem}-1"}))
    project.run("refresh", "--skip-preview").ok()
    assert "global/snapshots" in json.dumps(project.saved())
    assert project.steps() == {}
    project.go().ok()
    assert project.disks() == before


Make = Callable[[], Project]


def test_two_stacks_in_two_namespaces_leave_each_other_alone(project: Project, new_project: Make) -> None:
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    other = new_project()
    other.configure(sampleApp=False)
    other.variables["GLUSTER_LAB_DISKS"] = project.env["GLUSTER_LAB_DISKS"]
    other.go().failed("disks/gluster-persistent-storage-node-1-disk' already exists")
    other.run("destroy", "--skip-preview").ok()
    other.configure(diskPrefix="second")
    other.go().ok()
    before = project.everything()
    assert {"gluster-persistent-storage-node-1-disk", "second-node-1-disk"} <= before.keys()
    project.unchanged("--refresh")
    other.run("destroy", "--skip-preview").ok()
    after = project.everything()
    assert {name for name in before if name not in after} == disks_of(2, "second")
    project.unchanged("--refresh")


def test_a_second_stack_in_the_same_namespace_is_refused(project: Project, new_project: Make) -> None:
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    before = project.everything()
    other = new_project()  # its agent idles
    other.configure(namespace=project.namespace, sampleApp=False, diskPrefix="second")
    other.go().failed('"gluster-foundation" already exists')
    other.run("destroy", "--skip-preview").ok()
    assert project.everything() == before
