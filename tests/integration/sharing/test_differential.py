"""A claim on two machines answers as ext4 does, also during maintenance and faults.

tests/differential/allowed.py has the exceptions.
"""

import pytest

from tests.differential.events import KINDS_AT_HOME
from tests.differential.runs import differences_beside_events
from tests.effort import in_search
from tests.integration.claims.provisioned import claims_on
from tests.integration.sharing.pools import THREE_COPIES

pytestmark = pytest.mark.lab


@pytest.mark.parametrize(
    ("layout", "seed"),
    [
        pytest.param("1x3", 1, id="1x3"),
        *in_search(
            pytest.param("2x2", 1001, id="2x2", marks=pytest.mark.thorough),
            pytest.param(THREE_COPIES, 2001, id=THREE_COPIES, marks=pytest.mark.thorough),
        ),
    ],
)
def test_random_calls_give_what_they_give_on_ext4(tmp_path, layout, seed):
    with claims_on(tmp_path, layout, disk_size="8G") as claims:
        assert differences_beside_events(claims, seed) == []


@pytest.mark.thorough
def test_they_do_so_in_a_home_and_while_it_is_released(tmp_path):
    with claims_on(tmp_path, "2x2", has_homes=True, disk_size="8G") as claims:
        assert differences_beside_events(claims, 3001, KINDS_AT_HOME) == []
