"""The limits of a brick's inventory. `test_scrub.py` tests the comparison as a whole."""

from __future__ import annotations

from pathlib import Path

import pytest
from gluster_sidecar.cli.commands.scrub.differences import aligned, suspects
from gluster_sidecar.storage_node.tools import inventory
from gluster_sidecar.storage_node.tools.inventory import Inventory, InventoryRequest

pytestmark = pytest.mark.linux


@pytest.fixture(autouse=True)
def gfids(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(inventory, "gfid_at", lambda at: "same")


def test_an_arbiter_does_not_lack_the_later_pieces_of_a_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(inventory, "PIECE", 4096)
    (tmp_path / "large").write_bytes(bytes(8192))
    data, arbiter = (
        Inventory(str(tmp_path), InventoryRequest(arbiter=it)).answer().held for it in (False, True)
    )
    assert not list(suspects(aligned([iter(data), iter(data), iter(arbiter)]), 2))
    assert list(suspects(aligned([iter(data), iter(data[:-1]), iter(arbiter)]), 2)) == [("/large", 1)]


@pytest.mark.parametrize("folder", ["/../brick-out/in", "-out/in", "/link/in", "/link/", "/link/.", "/.."])
def test_no_query_escapes_the_brick(tmp_path: Path, folder: str) -> None:
    (tmp_path / "brick-out/in").mkdir(parents=True)
    (tmp_path / "brick-out/in/secret").touch()
    (tmp_path / "brick").mkdir()
    (tmp_path / "brick/link").symlink_to(tmp_path / "brick-out")
    for question in (
        InventoryRequest(folder),
        InventoryRequest(folder, below=False),
        InventoryRequest(after=(f"{folder}/a", 0)),
        InventoryRequest(after=(folder, 0)),
        InventoryRequest(places=((folder, 0), (f"{folder}/secret", 0))),
    ):
        found = Inventory(str(tmp_path / "brick"), question).answer().held
        assert {held.path for held in found if held.entry} <= {"/link"}, question
