"""Divides the tests that need no root between `make test` and `make rest-of-check`.

`--tier=quick` runs those that are fast and need only what macOS has too. `--tier=rest` runs the others.
"""

from pathlib import Path

import pytest

TESTS = Path(__file__).resolve().parent
MARKS_OF_THE_REST = {"linux", "slow", "tools"}
MARKS_OF_NEITHER = {"browser", "lab"}
LINUX_FOLDERS = (
    "differential",
    "e2e",
    "engine",
    "fuzz",
    "integration",
    "overlap",
    "samples",
    "sharing",
    "upstream",
)
"""The quick tier does not even import these. Nearly all of their tests need real parts."""


def pytest_addoption(parser):
    parser.addoption("--tier", choices=("quick", "rest"), help="one part of the tests that need no root")


def needs_linux(path):
    return f"{path}/".startswith(tuple(f"{TESTS}/{name}/" for name in LINUX_FOLDERS))


def pytest_ignore_collect(collection_path, config):
    if config.getoption("tier") != "quick":
        return None
    is_module = collection_path.suffix == ".py" and not collection_path.name.startswith("test_")
    # In search of doctests, pytest would import every module, also those for Linux alone.
    if needs_linux(collection_path) or (is_module and b">>>" not in collection_path.read_bytes()):
        return True
    return None


def tier_of(item):
    marks = {mark.name for mark in item.iter_markers()}
    if marks & MARKS_OF_NEITHER:
        return None
    return "rest" if marks & MARKS_OF_THE_REST or needs_linux(item.path) else "quick"


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    if tier := config.getoption("tier"):
        config.hook.pytest_deselected(items=[item for item in items if tier_of(item) != tier])
        items[:] = [item for item in items if tier_of(item) == tier]
