"""Compares a test's result on the product's build with Debian's, and with the list of known differences."""

import tomllib
from pathlib import Path

from tests.upstream.suite import CRASH

LISTED = tomllib.loads(Path(__file__).with_name("differences.toml").read_text())
DIFFERENCES, UNSTEADY = LISTED["difference"], LISTED["unsteady"]
PASSES, LIKE_STOCK, ON_PURPOSE = "pass", "fail on stock too", "differ on purpose"
ATTEMPTS = 3
"""The tests judge times, and some fail at random on a busy machine. Upstream runs each twice."""


def lines(entries, test, options):
    """Returns the test's lines in these entries, for the options `default` or `product`."""
    listed = (one for one in entries if one["test"] == test and one.get("options", options) == options)
    return {str(line) for one in listed for line in one["lines"]}


def verdict(ours, stock, listed, unsteady=()):
    """Returns one of the three verdicts, or else what differs. `ours` and `stock` run the test. After an
    unexplained failure it must pass twice."""
    on_stock, unexplained, has_passed = set(unsteady), [], False
    while len(unexplained) < ATTEMPTS:
        failed = ours()
        if failed - listed - on_stock:
            on_stock |= stock()
        if not (own := failed - listed - on_stock):
            if has_passed or not unexplained:
                return ON_PURPOSE if failed - on_stock else LIKE_STOCK if failed else PASSES
            has_passed = True
            continue
        unexplained.append(", ".join(sorted(own)))
        if CRASH in own:  # luck at the next attempt does not excuse it
            break
    return f"differs from stock in {'; then '.join(unexplained)}"
