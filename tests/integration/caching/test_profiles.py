"""One client reads what another writes, with every profile, on real daemons."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from gluster_sidecar.contract.volume_options import COMMON, PROFILES

from bench import pool as bench
from lab import rootfs
from tests.integration.caching import staleness

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
PROMISED_SECONDS = 2
"""See docs/sharing.md."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[bench.Pool]:
    made = bench.Pool(tmp_path_factory.mktemp("profiles"), rootfs.image())
    try:
        made.start()
        yield made
    finally:
        made.stop()


@pytest.mark.parametrize("profile", PROFILES)
def test_every_change_is_seen_by_other_clients(pool: bench.Pool, profile: str) -> None:
    """An entry that stays cached forever is a wrong file in a pod."""
    pool.create(profile, {**COMMON, **PROFILES[profile]})
    with pool.mounted(profile, "here") as here, pool.mounted(profile, "there") as there:
        ages = pool.run_script(Path(staleness.__file__), here, there, "5", "--stale-answers")
    assert max(ages.values()) <= PROMISED_SECONDS, ages
