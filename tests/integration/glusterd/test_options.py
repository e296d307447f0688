"""The preview knows the same volume options as the image's glusterd."""

import pytest

from gluster_stack.values.validators import KNOWN_OPTIONS
from tests.integration.bare import bare
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_the_list_of_options_is_that_of_glusterd(tmp_path):
    with bare(tmp_path, 1) as pool:
        pool.gluster(1, "volume", "create", "data", f"{host(1)}:/data/brick", "force")
        rows = pool.gluster(1, "volume", "get", "data", "all").splitlines()[2:]
        rows += pool.gluster(1, "volume", "get", "all", "all").splitlines()[2:]
    assert {row.split()[0] for row in rows if row.strip()} == set(KNOWN_OPTIONS)
