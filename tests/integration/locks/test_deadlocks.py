"""All pairs of operations on names, against each other from two machines. design/glusterfs.md has the order
of the locks that lets each of them end."""

import itertools

import pytest

from tests.integration.bare import heal
from tests.integration.sharing.pools import LAYOUTS, applications, shared_volume
from tests.sharing.remote import together

pytestmark = [pytest.mark.lab]

LOOPS = {
    "folder": [("mkdir", "t"), ("rmdir", "t")],
    "folder inside": [("mkdir", "t/d"), ("rmdir", "t/d")],
    "file": [("write", "t"), ("unlink", "t")],
    "file inside": [("write", "t/f"), ("unlink", "t/f")],
    "symlink": [("symlink", "x", "t"), ("unlink", "t")],
    "link": [("write", "f"), ("link", "f", "t/f"), ("unlink", "t/f"), ("link", "f", "t"), ("unlink", "t")],
    "rename file": [("write", "f"), ("rename", "f", "t"), ("rename", "t", "f")],
    "move file": [("write", "f"), ("rename", "f", "t/f"), ("rename", "t/f", "f")],
    "rename folder": [("mkdir", "u"), ("rename", "u", "t"), ("rename", "t", "u")],
    "move folder": [("mkdir", "u"), ("rename", "u", "t/d"), ("rename", "t/d", "u")],
    "move into it": [("mkdir", "t"), ("mkdir", "u"), ("rename", "t", "u/d"), ("rename", "u/d", "t")],
    "modes": [("chmod", "t", 0o755), ("chmod", "t/f", 0o644), ("listdir", "t"), ("chmod", "f", 0o644)],
}
"""Each undoes itself, so that its steps meet those of the other machine in every state."""
PAIRS = list(itertools.combinations_with_replacement(LOOPS, 2))


@pytest.fixture(scope="module", params=["2x2", pytest.param("1x3", marks=pytest.mark.thorough)])
def layout(request):
    return request.param


@pytest.fixture(scope="module")
def pool(tmp_path_factory, layout):
    with shared_volume(tmp_path_factory.mktemp("deadlocks"), layout) as pool:
        yield pool


def race(pool, first, second, seconds):
    """Fails if a call hangs. Returns how many steps succeeded."""
    with applications(pool) as start:
        a, b = start(0), start(1)
        if not {first, second} & {"file", "symlink", "rename file"}:
            a.call("mkdir", "t")
        results = together((a, "repeat", LOOPS[first], seconds), (b, "repeat", LOOPS[second], seconds))
    return sum(one.get("done", 0) for one in results)


def test_a_folder_is_removed_while_one_is_made_in_it(pool):
    assert race(pool, "folder", "folder inside", 8)


@pytest.mark.thorough
def test_no_pair_of_operations_hangs(pool, layout):
    assert [pair for pair in PAIRS if not race(pool, *pair, 1.5)] == []
    heal(pool, *LAYOUTS[layout][0])
