"""The flags of a bind mount, on this kernel."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.lab
BIND = """
import os, pathlib
from gluster_sidecar.csi.holder import mounts
mounts._NOSYMFOLLOW *= {has_flag}
mounts.bind("source", "target", read_only=True, scratch=pathlib.Path("aside").absolute(), no_symlinks=True)
os.stat("target/link")
"""


@pytest.mark.parametrize(
    ("has_flag", "error"), [(True, "Too many levels of symbolic links"), (False, "ignores nosymfollow")]
)
def test_no_link_is_followed_even_if_the_kernel_ignores_the_flag(tmp_path, has_flag, error):
    for name in ("source", "target"):
        (tmp_path / name).mkdir()
    (tmp_path / "source/link").symlink_to("/")
    command = ["unshare", "--mount", sys.executable, "-c", BIND.format(has_flag=has_flag)]
    environment = {"PYTHONPATH": ":".join(sys.path)}
    done = subprocess.run(command, cwd=tmp_path, env=environment, stderr=subprocess.PIPE, text=True)
    assert error in done.stderr
