"""Which snapshots count as one version of a file."""

import os
from datetime import UTC, datetime

from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.cli.commands.file import screen
from gluster_sidecar.contract.claims import DATA
from gluster_sidecar.contract.file_versions import Answer
from gluster_sidecar.csi.controller.version_lookup import VersionLookup

NOW = datetime(2027, 1, 4, tzinfo=UTC)


def test_a_change_that_keeps_the_size_and_the_time_is_a_version(tmp_path):
    store, days = Store(tmp_path), ("wednesday", "tuesday", "monday")
    snapshots = {day: Record(day, 1, NOW, id=f"snapshot-{day}") for day in days}
    new, old, shared = files = [store.folder(one.id) / DATA / "file" for one in snapshots.values()]
    for file in files:
        file.parent.mkdir(parents=True)
    for file, text in ((new, "new"), (old, "old")):
        file.write_text(text)
        os.utime(file, (0, 0))
    os.link(old, shared)
    versions = VersionLookup(None, "", "", store, "", None)._versions(snapshots, ("file",))
    rows = [line.split() for line in screen(Answer(NOW, versions=(*versions,)))]
    assert [(row[0], " ".join(row[7:])) for row in rows[1:]] == [
        ("wednesday", ""),
        ("tuesday", "also in 1 older snapshot"),
    ]
