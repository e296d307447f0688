"""GlusterFS's own tests find no difference from Debian's build but those in differences.toml.

UPSTREAM_ONLY=features/trash.t,afr/ runs the tests whose names contain one of these words.
"""

import os
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import count

import pytest
from gluster_sidecar.contract.volume_options import DURABILITY, common

from tests.upstream import suite
from tests.upstream.verdicts import DIFFERENCES, LIKE_STOCK, ON_PURPOSE, PASSES, UNSTEADY, lines, verdict

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

OPTIONS = {"default": {}, "product": {**common(2, arbiter=False), **DURABILITY["acknowledged"]}}
"""Several patches act only with the product's options."""
AT_ONCE = 3 * os.cpu_count()
"""The tests wait more than they work."""


def selected():
    words = os.environ.get("UPSTREAM_ONLY", "").replace(",", " ").split() or [""]
    return [test for test in suite.chosen() if any(word in test for word in words)]


@pytest.mark.parametrize("options", OPTIONS)
def test_only_the_listed_differences_from_stock(tmp_path, options):
    ours, stock = (build(tmp_path, OPTIONS[options]) for build in (suite.ours, suite.stock))

    def judge(test):
        runs = count(1)
        found = verdict(
            lambda: ours.failures(test, tmp_path / test / f"{next(runs)}-ours"),
            lambda: stock.failures(test, tmp_path / test / f"{next(runs)}-stock"),
            lines(DIFFERENCES, test, options),
            lines(UNSTEADY, test, options),
        )
        print(f"{test}: {found} (runs: {next(runs) - 1})", flush=True)
        return found

    tests = selected()
    with ThreadPoolExecutor(AT_ONCE) as threads:
        verdicts = dict(zip(tests, threads.map(judge, tests), strict=True))
    counts, good = Counter(verdicts.values()), (PASSES, LIKE_STOCK, ON_PURPOSE)
    print(f"{len(tests)} tests with {options} options:", ", ".join(f"{counts[one]} {one}" for one in good))
    assert {test: found for test, found in verdicts.items() if found not in good} == {}, f"see {tmp_path}"
    assert counts[LIKE_STOCK] < max(len(tests) / 5, 2), "so many fail on both that the isolation is broken"
    assert tests


def test_each_listed_difference_is_of_a_test_that_runs():
    assert {one["test"] for one in DIFFERENCES + UNSTEADY} <= set(suite.chosen())
