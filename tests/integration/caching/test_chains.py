"""Requests that follow each other go to a brick as one, and nobody loses anything by that."""

import os
from pathlib import Path

import pytest

from tests.integration.default_stack import default_stack
from tests.tries import new_names
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

FILES = 100
BY_THE_CLOCK = ("lookup", "getxattr", "inodelk", "xattrop")
"""The requests for a PVC's meter, of which a slow machine sends more for each file."""


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("chains")) as rig:
        yield rig


@pytest.fixture
def pvc(rig):
    yield rig.pvc()
    assert not rig.mend_all()


def rounds(client, work, names):
    """Returns the rounds that the work takes for each name."""
    kinds = client.rounds(lambda: [work(name) for name in names], len(names))
    return sum(count for kind, count in kinds.items() if kind not in BY_THE_CLOCK)


def open_on_bricks(rig):
    """Returns the names of the applications' files that a brick has open."""
    fds = [fd for node in rig.nodes for pid in rig.pids(node) for fd in Path(f"/proc/{pid}/fd").iterdir()]
    return {Path(os.path.realpath(fd)).name for fd in fds}


def test_new_files_are_unmarked_and_closed_together(rig, pvc):
    names = new_names(FILES)
    assert rounds(rig.a, lambda name: (pvc.a / name).write_text("text"), names) < 2.5
    wait_for("no mark", lambda: not rig.unhealed())
    wait_for("no descriptor", lambda: not open_on_bricks(rig) & {*names})
    for name in names:  # it would wait for a lock that has stayed
        (pvc.b / name).write_text("more")
