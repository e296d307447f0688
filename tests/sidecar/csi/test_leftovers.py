"""The driver's last pod on a machine takes its files away, unless a pod or a mount needs them."""

import socket
from pathlib import Path

import pytest
from gluster_sidecar.csi import leftovers, rpc


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(leftovers, "HOLDER_WAITS", 0)
    monkeypatch.chdir(tmp_path)  # a socket's path is short
    made = Path("driver")
    made.mkdir()
    (made / rpc.SOCKET).touch()
    return made


def test_only_empty_folders_of_this_driver_are_removed(folder):
    staging = folder.parent / "kubernetes.io/csi"
    for name in ("driver/empty", "driver/used", "other/empty"):
        (staging / name / "globalmount").mkdir(parents=True)
    (staging / "driver/used/globalmount/file").touch()
    leftovers.after_holder(folder)
    assert not folder.exists()
    assert sorted(map(str, staging.glob("*/*"))) == [f"{staging}/driver/used", f"{staging}/other/empty"]


def test_the_files_stay_while_the_other_pod_listens(folder):
    with socket.socket(socket.AF_UNIX) as plugin:
        plugin.bind(str(folder / leftovers.CSI_SOCKET))
        plugin.listen()
        leftovers.after_holder(folder)
    assert {path.name for path in folder.iterdir()} == {rpc.SOCKET, leftovers.CSI_SOCKET}


def test_the_holder_waits_for_a_plugin_that_ends_after_it(folder, monkeypatch):
    monkeypatch.setattr(leftovers, "HOLDER_WAITS", 600)
    with socket.socket(socket.AF_UNIX) as plugin:
        plugin.bind(str(folder / leftovers.CSI_SOCKET))
        plugin.listen()
        monkeypatch.setattr(leftovers.time, "sleep", lambda _: plugin.close())
        leftovers.after_holder(folder)
    assert not folder.exists()
