"""glusterd takes no peer for localhost: glusterd-localhost-peers.patch."""

import pytest

from tests.integration.bare import bare, become_peers
from tests.integration.machines import address

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_a_prober_whose_address_resolves_to_localhost_is_known_by_that_address(tmp_path):
    with bare(tmp_path, 1, 2) as pool:
        hosts = pool.files(2) / "etc/hosts"
        hosts.write_text(f"{address(1)} localhost\n{hosts.read_text()}")
        become_peers(pool, 1, 2)
        peers = pool.gluster(2, "peer", "status")
        assert address(1) in peers
        assert "localhost" not in peers
