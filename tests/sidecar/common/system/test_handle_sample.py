"""The estimate of a brick's files."""

from __future__ import annotations

import os
import random
from pathlib import Path

import pytest
from gluster_sidecar.common.system import handle_sample
from gluster_sidecar.common.system.handle_sample import count_files

PATIENT = 600


def make_brick(brick: Path, files: int, read: int = 256) -> str:
    """Gives the handles random GFIDs. Leaves out those beyond the first `read` upper folders."""
    for fixed in ("00/00/00000000-0000-0000-0000-000000000001", "indices/xattrop/xattrop-1", "health_check"):
        (brick / ".glusterfs" / fixed).parent.mkdir(parents=True, exist_ok=True)
        (brick / ".glusterfs" / fixed).touch()
    dice = random.Random(1)
    for gfid in (dice.randbytes(16).hex() for _ in range(files)):
        if int(gfid[:2], 16) < read:
            (folder := brick / ".glusterfs" / gfid[:2] / gfid[2:4]).mkdir(parents=True, exist_ok=True)
            os.link(brick / ".glusterfs/health_check", folder / gfid)
    return str(brick)


@pytest.mark.parametrize("files", [0, 1, 300])
def test_few_files_are_counted_exactly(tmp_path: Path, files: int) -> None:
    assert count_files(make_brick(tmp_path, files), PATIENT) == files


def test_many_files_are_estimated_from_the_first_folders(tmp_path: Path) -> None:
    assert count_files(make_brick(tmp_path, 50_000, read=17), PATIENT) == pytest.approx(50_000, rel=0.06)


def test_full_folders_end_the_sample_early(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(handle_sample, "MOST_HANDLES", 1000)
    assert count_files(make_brick(tmp_path, 400_000, read=1), PATIENT) == pytest.approx(400_000, rel=0.1)


def test_a_slow_or_missing_brick_is_unknown(tmp_path: Path) -> None:
    assert count_files(str(tmp_path)) is None
    assert count_files(make_brick(tmp_path, 10), seconds=0) is None
