"""Calls meet another machine's rename while that has reached only some bricks."""

import errno

import pytest

from tests.integration.bare import slow_disk
from tests.integration.sharing.pools import CLIENTS, LAYOUTS, applications, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

UNEVEN = slow_disk("rename,lookup", 0.02) | {"delay-gen.delay-percentage": "40"}
"""Each brick delays other requests, so the bricks see them in different orders."""
FOLDERS = ("a", "b", "b/d")
TREES = {("b", "a/c"): "a a/c a/c/d", ("a", "b/e"): "b b/d b/e", ("a", "b/d/e"): "b b/d b/d/e"}
"""What each rename makes of those folders."""


@pytest.fixture(scope="module", params=LAYOUTS)
def layout(request):
    return request.param


@pytest.fixture(scope="module")
def pool(tmp_path_factory, layout):
    with shared_volume(tmp_path_factory.mktemp("renames"), layout, UNEVEN) as pool:
        yield pool


def succeeds(worker):
    try:
        worker.end()
    except OSError as error:
        if error.errno not in (errno.EINVAL, errno.ENOENT):
            raise
        return False
    return True


def test_one_of_two_folders_moves_into_the_other(pool, layout):
    first, *others = TREES
    places = [(client, "/m") for client in CLIENTS] + [(node, "/data/brick") for node in LAYOUTS[layout][0]]
    with applications(pool) as start:
        a, b = start(0), start(1)
        for top, second in enumerate(others * 8):
            a.each([("call", "mkdir", f"{top}/{name}") for name in ("", *FOLDERS)])
            renames = (a, first), (b, second)
            for worker, _ in renames:
                worker.each([("stat", f"{top}/{name}") for name in FOLDERS])
            for worker, paths in renames:
                worker.begin("call", "rename", *(f"{top}/{path}" for path in paths))
            made = [TREES[paths].split() for worker, paths in renames if succeeds(worker)]
            for node, root in places:
                assert [sorted(pool.shell(node, f"cd {root}/{start.name}/{top} && find *").split())] == made


def test_a_name_that_is_replaced_all_the_time_is_always_found(pool):
    with applications(pool) as start:
        writers, reader = [start(0), start(0)], start(1)
        reader.write("f", "text")
        for number, writer in enumerate(writers):
            writer.each([("write", f"{number}-{turn}", "text") for turn in range(60)])
        for number, writer in enumerate(writers):
            writer.begin("each", [("call", "rename", f"{number}-{turn}", "f") for turn in range(60)])
        while not all(writer.has_answered() for writer in writers):
            assert reader.read("f") == "text"
        for writer in writers:
            writer.end()
