"""A name that a heal has hidden counts as no link (afr-hidden-links.patch)."""

import pytest

from tests.integration.bare import remount
from tests.integration.sharing.pools import CLIENTS, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
NODES, CLIENT = (1, 2, 3), CLIENTS[0]


def test_a_name_that_awaits_the_sweep_counts_as_no_link(tmp_path):
    """The test makes that name by hand, where no sweep removes it. Each copy has one, as any may be read."""
    with shared_volume(tmp_path, "1x3") as pool:
        files = {f"{node}-{number}": node for node in NODES for number in range(10)}
        pool.shell(CLIENT, f"cd /m; touch {' '.join(files)}")
        for name, node in files.items():
            brick = pool.files(node) / "data/brick"
            (brick / f".glusterfs/hidden-{name}").hardlink_to(brick / name)
        remount(pool, CLIENT, bricks=len(NODES))
        for change in ("true", "chmod 600"):
            counts = pool.shell(CLIENT, f"cd /m; {change} {' '.join(files)}; stat -c %h {' '.join(files)}")
            assert set(counts.split()) == {"1"}
