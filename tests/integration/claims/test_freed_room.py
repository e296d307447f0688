"""A claim that two machines write gives no error while there is room."""

import pytest

from tests.integration.claims.provisioned import MIB, B, claims_on
from tests.integration.commands import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("crowded"), "1x3") as made:
        yield made


def test_the_room_that_another_machine_has_just_freed_can_be_used(claims):
    claim, content = claims.new(20 * MIB), bytes(15 * MIB)
    claims.recount()
    for turn in range(4):
        (claims.path(claim) / str(turn)).write_bytes(content)
        wait_for("the other machine knows", lambda: claims.used(claim, B) > len(content))
        (claims.path(claim, B) / str(turn)).unlink()
