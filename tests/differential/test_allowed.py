import pytest

from lab.paths import CHECKOUT
from tests.differential.allowed import ALLOWED


@pytest.mark.parametrize("key", ALLOWED)
def test_an_allowed_difference_is_in_the_manual(key):
    manual = " ".join((CHECKOUT / "docs" / ALLOWED[key].page).read_text().lower().split())
    assert ALLOWED[key].documented.lower() in manual
