"""`kubectl gluster split-brain` on folders that stand in for bricks. It backs up what it overwrites."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

import pytest
from gluster_sidecar.cli import __main__ as command
from gluster_sidecar.cli.commands import split_brain
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.model.disk_usage import Usage
from gluster_sidecar.storage_node.tools import versions

from tests.sidecar.cli.fakes import VIEW, Nodes, gfid_of
from tests.sidecar.status import states
from tests.sidecar.world import brick

pytestmark = pytest.mark.linux

FOLDER = "2026-01-01T00-00-00Z"


@pytest.fixture
def nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Nodes:
    """Files with the same path have the same GFID, unless their names begin with `other`."""

    def gfid(place: str) -> str:
        name = place.partition("/brick")[2]
        return gfid_of(place if Path(place).name.startswith("other") else name)

    monkeypatch.setattr(versions, "gfid_at", gfid)
    found = Nodes(tmp_path)
    for node in (1, 2, 3, 4):
        (tmp_path / str(node) / "brick").mkdir(parents=True)
    found.write(3, "a/report", "three")
    found.write(4, "a/report", "number four")
    found.list_entry("/a/report")
    return found


def shown(nodes: Any, what: str) -> str:
    return "\n".join(split_brain.format_entry(split_brain.find(nodes, VIEW, what)))


def settle(nodes: Any, what: str, node: int) -> list[str]:
    return list(split_brain.settle(nodes, VIEW, split_brain.find(nodes, VIEW, what), frozenset({node})))


@pytest.fixture
def connected(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    class Reader:
        source = nodes

        def read(self) -> object:
            return states.healthy()

    monkeypatch.setattr("gluster_sidecar.cli.common.connect", lambda options: Reader())


@pytest.mark.usefixtures("connected")
def test_a_whole_folder_is_listed_once_and_settled(nodes: Nodes, capsys: pytest.CaptureFixture[str]) -> None:
    paths = sorted(f"/many/{number}" for number in range(2 * split_brain.MOST + 1))
    for path in paths:
        nodes.write(3, path[1:], "three"), nodes.write(4, path[1:], "four")
    listed = {gfid_of(path): path for path in (*paths, "/a/report", "/many-more")}
    nodes.listed = {3: listed, 4: {gfid: f"&lt;gfid:{gfid}>" for gfid in listed}}
    assert command.main(["split-brain", "/many", "-o", "json"]) == 1
    assert [entry["path"] for entry in json.loads(capsys.readouterr().out)] == paths
    (nodes.disks / "3/brick" / paths[0][1:]).unlink()
    assert command.main(["split-brain", "/many", "--keep", "1", "--keep", "3"]) == 2
    assert f"1 of {len(paths)} entries are not settled" in capsys.readouterr().out
    assert [words[-1] for words in nodes.healed] == paths[1:]


@pytest.mark.usefixtures("connected")
def test_each_copy_is_shown_with_its_distinguishing_details(
    nodes: Nodes, capsys: pytest.CaptureFixture[str]
) -> None:
    assert command.main(["split-brain"]) == 1
    said = capsys.readouterr().out
    assert said.startswith("/a/report in set 2\n  storage node 3 (gke-storage-0003): 5 B, file, changed 20")
    assert "node 4 (gke-storage-0004): 11 B" in said
    assert f"sha256 {hashlib.sha256(b'three').hexdigest()[:16]}\n" in said
    assert "split-brain -n default /PATH --keep STORAGE-NODE" in said
    nodes.listed = {}
    assert command.main(["split-brain"]) == 0
    nodes.silent = {4}
    assert command.main(["split-brain"]) == 2
    assert "node 4 (gke-storage-0004) did not answer" in capsys.readouterr().out


def test_discarded_versions_are_backed_up_before_the_heal(nodes: Nodes) -> None:
    lines = settle(nodes, "/a/report", 3)
    place = f"split-brain/{FOLDER}/a/report"
    assert (nodes.disks / "4" / place).read_text() == "number four"
    assert lines[0] == (
        f"The version of storage node 4 (gke-storage-0004) is kept aside: default/gluster-4-x:/data/{place}"
        " (container glusterd)"
    )
    assert nodes.healed == [
        ("volume", "heal", "data", "split-brain", "source-brick", brick(3), "/a/report"),
    ]
    assert not (nodes.disks / "3/split-brain").exists()


def test_a_retry_does_not_overwrite_the_first_backup(nodes: Nodes) -> None:
    nodes.damaged = {"/a/report"}
    settle(nodes, "/a/report", 3)
    nodes.write(4, "a/report", "three")
    with pytest.raises(Unavailable, match="is there already"):
        settle(nodes, "/a/report", 3)
    assert len(nodes.healed) == 1


def test_without_room_or_an_answer_nothing_is_healed(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    nodes.silent = {4}
    with pytest.raises(Unavailable, match="could not be kept aside: kubectl has not answered"):
        settle(nodes, "/a/report", 3)
    nodes.silent = set()
    monkeypatch.setattr(versions, "usage", lambda folder: Usage(10_240, 2_048))
    monkeypatch.setattr(versions, "REFLINK", "--reflink=impossible")
    with pytest.raises(Unavailable, match=r"has no room for a copy of .*: 2 KiB is free"):
        settle(nodes, "/a/report", 3)
    assert nodes.healed == []


def test_a_refusal_quotes_the_glusterfs_error(nodes: Nodes) -> None:
    nodes.says = "Healing {} failed: File not in split-brain.\nVolume heal failed.\n"
    with pytest.raises(Unavailable, match="File not in split-brain"):
        settle(nodes, "/a/report", 3)


def test_a_file_that_stays_in_split_brain_is_not_called_settled(nodes: Nodes, capsys) -> None:
    nodes.damaged = {"/a/report"}
    listed, _ = split_brain.list_split_brain(nodes, VIEW)
    assert split_brain.settle_all(nodes, VIEW, listed, frozenset({3})) != 0
    assert "NOT settled after all: the chosen version of /a/report" in capsys.readouterr().out


@pytest.mark.parametrize("node", [1, 7])
def test_only_a_node_that_has_a_version_can_be_kept(nodes: Nodes, node: int) -> None:
    with pytest.raises(Unavailable, match="that has a version of it: 3 or 4"):
        settle(nodes, "/a/report", node)


def test_two_files_of_one_name_are_found_though_only_their_folder_is_listed(nodes: Nodes) -> None:
    for node in (3, 4):
        nodes.write(node, "a/other", f"of {node}")
    nodes.list_entry("/a")
    assert "Look at each: /a/other" in shown(nodes, "/a")
    assert "Choose the version to keep" in shown(nodes, "/a/other")
    nodes.says = "GFID split-brain resolved for file {}\n"
    assert settle(nodes, "/a/other", 4)[-1].startswith(
        "Settled: /a/other now has the version of storage node 4"
    )
    assert (nodes.disks / f"3/split-brain/{FOLDER}/a/other").read_text() == "of 3"


def test_a_file_and_a_folder_of_one_name_are_not_touched(nodes: Nodes) -> None:
    nodes.write(3, "b/other", "a file")
    nodes.write(4, "b/other/file", "in a folder")
    assert "GlusterFS cannot settle that" in shown(nodes, "/b/other")
    with pytest.raises(Unavailable, match="cannot settle that"):
        settle(nodes, "/b/other", 3)
    assert nodes.healed == []


def test_a_healthy_or_missing_path_is_reported_as_such(nodes: Nodes) -> None:
    for node in (1, 2):
        nodes.write(node, "well", "the same")
    with pytest.raises(Unavailable, match="/well is not in split-brain"):
        shown(nodes, "/well")
    with pytest.raises(Unavailable, match="no copy has /nowhere"):
        shown(nodes, "/nowhere")


def test_a_users_link_does_not_lead_out_of_the_brick(nodes: Nodes, tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("x")
    (nodes.disks / "3/brick/link").symlink_to(tmp_path)
    assert versions.look(str(nodes.disks / "3/brick"), "/link/secret", 0) is None
    assert versions.main(["keep", str(nodes.disks / "3/brick"), FOLDER, "/link/secret"]).error


def test_a_file_that_is_too_large_to_be_read_in_time_is_shown_without_its_sum(nodes: Nodes) -> None:
    seen = versions.look(str(nodes.disks / "3/brick"), "/a/report", 0)
    assert seen
    assert (seen.size, seen.content) == (5, "")


def test_an_outdated_image_is_reported(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    said = "/usr/bin/python3: No module named gluster_sidecar.tools.versions\n"
    monkeypatch.setattr(json, "dumps", lambda value: said)
    assert f"not known: {said.strip()}" in shown(nodes, "/a/report")
