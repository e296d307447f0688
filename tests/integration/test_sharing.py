"""Two machines share files, with each layout and each profile that caches differently."""

import pytest
from gluster_sidecar.contract.volume_options import PROFILES

from tests.integration.sharing import applications, shared_volume
from tests.sharing.promises import BusyLogs, Promises

pytestmark = [pytest.mark.lab]
STACKS = [
    "2x2 general",
    pytest.param("1x3 general", marks=pytest.mark.thorough),
    pytest.param("2x2 small-files", marks=pytest.mark.thorough),
]


@pytest.fixture(scope="module", params=STACKS)
def pool(tmp_path_factory, request):
    layout, profile = request.param.split()
    with shared_volume(tmp_path_factory.mktemp("sharing"), layout, dict(PROFILES[profile])) as pool:
        yield pool


@pytest.fixture
def start(pool):
    with applications(pool) as start:
        yield start


class TestPromises(Promises, BusyLogs):
    pass
