"""Calls meet another machine's rename while that has reached only some bricks."""

from errno import EINVAL, EISDIR, ENOENT, ENOTDIR

import pytest

from tests.integration.bare import slow_disk
from tests.integration.sharing.pools import CLIENTS, LAYOUTS, applications, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

UNEVEN = slow_disk("rename,lookup", 0.02, percent=40)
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


def succeeds(worker, *refusals):
    error = worker.errno()
    assert error in (0, *refusals)
    return not error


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
            made = [TREES[paths].split() for worker, paths in renames if succeeds(worker, EINVAL, ENOENT)]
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


def test_a_deleted_files_name_goes_to_a_new_file_or_to_a_folder(pool):
    """The deleted file uses up the first of the kernel's two tries."""
    with applications(pool) as start:
        mover, writers = start(0), [start(1), start(1)]
        for turn in range(25):
            file, folder = f"f{turn}", f"d{turn}"
            mover.each([("write", file, ""), ("call", "mkdir", folder)])
            writers[0].each([("stat", file), ("stat", folder)])
            mover.call("unlink", file)
            mover.begin("call", "rename", folder, file)
            for writer in writers:
                writer.begin("write", file, "text")
            written = [succeeds(writer, EISDIR) for writer in writers]
            assert written == [not succeeds(mover, ENOTDIR)] * len(writers)
