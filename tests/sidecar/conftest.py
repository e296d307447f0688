"""Fixtures shared by the tests of the commands and of the status page."""

from __future__ import annotations

from pathlib import Path

import pytest


@pytest.fixture
def kubectl(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Installs a fake `kubectl` that answers from files. A missing file stands for a forbidden request."""
    program = tmp_path / "kubectl"
    program.write_text(
        f"""#!/bin/sh
case "$*" in
*watch=true*) while [ ! -e {tmp_path}/changed ]; do sleep 0.05; done; echo '{{}}'; exec sleep 600 ;;
*"config view"*) printf storage ;;
*"get --raw /api/v1/nodes"*) cat {tmp_path}/kube_nodes ;;
*"/namespaces/storage/configmaps?"*) cat {tmp_path}/maps ;;
*"/namespaces/storage/pods?"*) cat {tmp_path}/pods ;;
*"/namespaces/storage/events?"*) cat {tmp_path}/events ;;
*leases*) cat {tmp_path}/lease ;;
*"configmaps/gluster-observed"*) cat {tmp_path}/observed ;;
*"/log?"*previous*) echo "no previous container" >&2; exit 1 ;;
*"/log?"*) echo "mounts with password=hunter22" ;;
*exec*/var/log/glusterfs*) echo " 7:  option password hunter22"; echo "option auth.a-1.password hunter22" ;;
*exec*"volume status"*) echo "Status of volume: data" ;;
*) echo "not expected: $*" >&2; exit 1 ;;
esac
"""
    )
    program.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    return tmp_path
