"""A claim on two machines answers as ext4 does, but for tests/differential/allowed.py."""

import pytest
from gluster_sidecar.contract.claims import directory

from tests.differential.runs import differences
from tests.integration.claims import A, claims_on, mount_for
from tests.integration.sharing import CLIENTS, LAYOUTS

pytestmark = pytest.mark.lab
SEQUENCES = 40


@pytest.mark.parametrize("layout", LAYOUTS)
def test_random_calls_give_what_they_give_on_ext4(tmp_path, layout):
    with claims_on(tmp_path, layout, disk_size="8G") as claims:
        for client in CLIENTS:
            mount_for(claims.pool, client, directory("any"), "/plain", claims.bricks)
        claims.pool.shell(A, "mount -o remount,noatime /data")
        enter = [["nsenter", *claims.pool.into(client)] for client in CLIENTS]
        mounts = {True: ["/pods"] * 2, False: ["/plain"] * 2}
        assert differences(claims, enter, mounts, "/data/local", SEQUENCES) == []
