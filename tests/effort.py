"""How many cases the property-based and exhaustive tests try: few in `make check`, all in a search."""

import os

from hypothesis import settings

THOROUGH_MINUTES = 180
"""The timeout of one test with the mark `thorough`."""

THOROUGH = os.environ.get("THOROUGH") == "1"


def examples(quick: int, thorough: int) -> settings:
    return settings(max_examples=thorough if THOROUGH else quick)


def in_search(*cases: object) -> tuple[object, ...]:
    """Returns the cases only in a search. They vary a test whose other cases take the same code paths."""
    return cases if THOROUGH else ()
