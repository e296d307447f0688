import pytest

from lab.paths import CHECKOUT
from tests.differential.allowed import ALLOWED
from tests.differential.comparison import is_amid_write


@pytest.mark.parametrize("key", ALLOWED)
def test_an_allowed_difference_is_in_the_manual(key):
    manual = " ".join((CHECKOUT / "docs" / ALLOWED[key].page).read_text().lower().split())
    assert ALLOWED[key].documented.lower() in manual


@pytest.mark.parametrize(
    ("size", "mode", "other", "fits"),
    [(5, "rw", 1, True), (10, "rw", 1, False), (5, "r", 1, False), (5, "rw", 2, False)],
)
def test_a_snapshot_amid_a_write_differs_in_nothing_else(size, mode, other, fits):
    def tree(size, mode="rw", other=1):
        return {"written": {"size": size, "contents": size, "mode": mode}, "other": {"size": other}}

    assert is_amid_write(tree(size, mode, other), tree(1), tree(9)) == fits
