"""Snapshots that lose files. tests/integration/test_backup_snapshots.py has real ones."""

from unittest.mock import Mock

import pytest
from gluster_sidecar.backup import save
from gluster_sidecar.backup.catalog import Description
from gluster_sidecar.backup.cluster import LiveClaim
from gluster_sidecar.backup.repository import Saved
from gluster_sidecar.backup.restic import Failed
from gluster_sidecar.backup.snapshots import Snapshots
from gluster_sidecar.errors import ApiError

from tests.integration.claims import now


def test_a_snapshot_that_is_deleted_before_it_is_ready_fails_only_its_claim():
    api = Mock(get=Mock(side_effect=ApiError("not found", status=404)))
    claim = LiveClaim(Description("a/b"), "uid", "folder")
    with pytest.raises(Failed, match="snapshot was deleted"), Snapshots(api, "storage", print).of(claim):
        pass


@pytest.mark.parametrize("moves", [False, True])
@pytest.mark.parametrize("is_frozen", [False, True])
def test_no_later_pass_excuses_what_has_vanished_from_a_snapshot(tmp_path, is_frozen, moves):
    passes = [Saved("1", errors={str(tmp_path / "file"): "no such file or directory"}), Saved("2")]
    repository = Mock(save=Mock(side_effect=passes), removed=lambda *_: ())
    source = save.Source(Description("a/b"), tmp_path, may_have_moved=lambda: moves, is_frozen=is_frozen)
    assert [*save.save(repository, source, "storage", now(), None).errors] == ["/file"] * is_frozen
