"""Which results of GlusterFS's tests count as a difference from stock."""

import pytest

from lab.glusterfs import series
from tests.upstream.verdicts import DIFFERENCES, LIKE_STOCK, ON_PURPOSE, PASSES, verdict


def runs(text):
    """Each call gives the failed lines of the next run; `|` separates the runs."""
    return (set(one.split()) for one in text.split("|")).__next__


@pytest.mark.parametrize(
    ("ours", "stock", "listed", "found"),
    [
        ("", "", "", PASSES),
        ("7||", "", "", PASSES),
        ("7||7|7", "||", "", "differs from stock in 7; then 7; then 7"),
        ("7", "7 9", "", LIKE_STOCK),
        ("7 9", "9", "7", ON_PURPOSE),
        ("7 9|7 9|7 9", "9|9|9", "", "differs from stock in 7; then 7; then 7"),
        ("7 8|7 8|7 9", "||", "7", "differs from stock in 8; then 8; then 9"),
        ("crash|", "", "", "differs from stock in crash"),
    ],
)
def test_a_failure_needs_stock_or_the_list_to_explain_it(ours, stock, listed, found):
    assert verdict(runs(ours), runs(stock), set(listed.split())) == found


def test_each_difference_names_its_patch_and_its_reason():
    names = {patch.name for patch in series.read()}
    for one in DIFFERENCES:
        assert one["patch"] in names
        assert one["reason"]
        assert one.get("options") in (None, "default", "product")
