"""The image's restic has a backend for each kind of repository that the settings accept."""

import subprocess

import pytest
from gluster_sidecar.contract.backup_settings import SCHEMES

from lab import rootfs

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.mark.parametrize("scheme", [*SCHEMES, "azure"])
def test_a_scheme_is_offered_only_if_restic_knows_it(scheme):
    """The address is empty, so that restic stops before it connects to anything."""
    restic = ["unshare", "--net", rootfs.image() / "usr/bin/restic", "--no-cache", "--insecure-no-password"]
    done = subprocess.run(
        [*restic, f"--repo={scheme}:", "cat", "config"], capture_output=True, text=True, timeout=60
    )
    assert done.returncode
    assert ("invalid backend" not in done.stderr) == (scheme in SCHEMES), done.stderr
