"""A holder before 0.3.0 is displaced without a trace."""

import socket
from pathlib import Path
from types import SimpleNamespace

import pytest
from gluster_sidecar.csi import rpc
from gluster_sidecar.csi.holder import old_holder

pytestmark = pytest.mark.linux


def test_an_old_holder_that_ends_meanwhile_leaves_no_socket(tmp_path, monkeypatch):
    """A destroy ends it as soon as the last pod has gone, which is when its successor begins."""
    monkeypatch.chdir(tmp_path)  # a socket's path must be short
    monkeypatch.setattr(old_holder, "_has_child", lambda parent: False)
    with socket.socket(socket.AF_UNIX) as old:
        old.bind(rpc.SOCKET)
        old.listen()
        monkeypatch.setattr(old_holder, "time", SimpleNamespace(sleep=lambda seconds: old.close()))
        assert old_holder.displace(Path(rpc.SOCKET))
    assert list(tmp_path.iterdir()) == []
