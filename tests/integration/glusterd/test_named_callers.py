"""glusterd names a caller by its UUID, whatever its address: glusterd-named-callers.patch."""

import re

import pytest
from gluster_sidecar.contract.witnesses import FIRST_WITNESS as WITNESS

from tests.integration.machines import address
from tests.integration.pool import running
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_no_peer_is_known_by_the_address_from_which_it_reaches_a_witness(tmp_path):
    with running(tmp_path, 1, 2, WITNESS) as pool:
        for node in (1, 2):
            bridge = address(200 + node)
            pool.ip(
                node, f"addr add {bridge}/32 dev eth0", f"route add {address(WITNESS)} dev eth0 src {bridge}"
            )
        pool.want(1, 2, WITNESS)
        pool.settled(1, 2, WITNESS)
        for node in (1, 2, WITNESS):
            stored = pool.shell(node, "cat /var/lib/glusterd/peers/*")
            names = set(re.findall(r"^hostname\d+=(.*)", stored, re.MULTILINE))
            assert names == {host(other) for other in (1, 2, WITNESS) if other != node}
