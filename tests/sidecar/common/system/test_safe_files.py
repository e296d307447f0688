"""The atomic write, and the path walk that follows no link."""

import os
from pathlib import Path

import pytest
from gluster_sidecar.common.system.atomic import atomic_write
from gluster_sidecar.common.system.nofollow import open_directory
from gluster_sidecar.csi.holder import mounts


def test_a_failed_write_keeps_the_old_text(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("old")
    with pytest.raises(UnicodeError), atomic_write(tmp_path / "file") as stream:
        stream.writelines(["new", "\ud800"])
    assert (tmp_path / "file").read_text() == "old"


def test_a_private_file_does_not_inherit_the_mode_of_a_leftover(tmp_path: Path) -> None:
    (tmp_path / "key.new").touch(0o644)
    with atomic_write(tmp_path / "key", private=True) as stream:
        stream.write("secret")
    assert (tmp_path / "key").stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("names", [["link"], ["link", "child"]])
@pytest.mark.linux
def test_no_link_is_followed(tmp_path: Path, names: list[str]) -> None:
    (tmp_path / "real/child").mkdir(parents=True)
    (tmp_path / "link").symlink_to("real")
    with pytest.raises(NotADirectoryError), open_directory(tmp_path, names, os.O_RDONLY):
        pass


def test_the_holder_creates_a_pods_directory_but_not_behind_a_link(tmp_path: Path) -> None:
    handle = mounts.open_directory(str(tmp_path), "team/app", make=True)
    assert os.path.samefile(handle, tmp_path / "team/app")
    os.close(handle)
    (tmp_path / "link").symlink_to("team")
    with pytest.raises(NotADirectoryError):
        mounts.open_directory(str(tmp_path), "link/other", make=True)
    assert os.listdir(tmp_path / "team") == ["app"]
