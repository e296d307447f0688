"""The warning about disks that SELinux relabels."""

from pathlib import Path

import pytest
from gluster_sidecar.storage_node.daemon.own_disk import check_disk


@pytest.mark.parametrize(
    ("options", "warns"),
    [
        ("rw", False),
        ("rw,seclabel", True),
        ("rw,rootcontext=system_u:object_r:local_t:s0,seclabel", True),
        ('rw,context="system_u:object_r:container_file_t:s0:c1,c2",seclabel', False),
    ],
)
def test_a_label_on_each_file_gets_a_warning(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, options: str, warns: bool
) -> None:
    (tmp_path / "gluster-node.json").write_text("{}")
    check_disk(tmp_path, {}, f"36 35 8:16 / {tmp_path} rw - ext4 /dev/sdb {options}")
    assert ("mount option context=" in caplog.text) == warns
