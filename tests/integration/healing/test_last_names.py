"""Heals of copies that disagree on the names of a file (afr-last-names.patch)."""

import os
import secrets

import pytest
from gluster_sidecar.common.gluster.gfid import gfid_at, handle_of
from gluster_sidecar.storage_node.daemon.blame import blame
from gluster_sidecar.storage_node.daemon.dirty_marking import FOLDER

from tests.integration.bare import bare, become_peers, heal, mount, start_volume
from tests.integration.writer import copy_of

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
CLIENT = 4


@pytest.fixture(scope="module", params=[(1, 2), (1, 2, 3)], ids=["two copies", "three copies"])
def nodes(request):
    return request.param


@pytest.fixture(scope="module")
def pool(nodes, tmp_path_factory):
    with bare(tmp_path_factory.mktemp("names"), *nodes, CLIENT) as pool:
        for node in nodes[1:]:
            become_peers(pool, 1, node)
        start_volume(pool, *nodes)
        mount(pool, CLIENT, bricks=len(nodes))
        yield pool


@pytest.fixture
def top(pool):
    """A folder with the folders `old` and `new`."""
    pool.shell(CLIENT, f"mkdir -p /m/{(name := secrets.token_hex(4))}/old /m/{name}/new")
    return name


def brick(pool, node):
    return pool.files(node) / "data/brick"


def move_on_one_copy(pool, source, target):
    """As a rename that a power cut has undone on all copies but the first."""
    source, target = brick(pool, 1) / source, brick(pool, 1) / target
    if target.exists():
        os.unlink(handle_of(str(brick(pool, 1)), gfid_at(str(target))))
    source.rename(target)
    for key in os.listxattr(target):
        if key.startswith("trusted.gfid2path."):  # a brick's rename drops this record of the old name
            os.removexattr(target, key)
    if target.is_dir():
        handle, parent = handle_of(str(brick(pool, 1)), gfid_at(str(target))), gfid_at(str(target.parent))
        os.unlink(handle)
        os.symlink(f"../../{parent[:2]}/{parent[2:4]}/{parent}/{target.name}", handle)


def heal_from(pool, nodes, sources, folder):
    sinks = [f"data-client-{node - 1}" for node in nodes if node not in sources]
    for node in sources:
        blame(str(brick(pool, node)), f"/{folder}", FOLDER, sinks)
    heal(pool, *nodes)


def contents(pool, nodes, top):
    """Returns the files below `top`, on which all copies must agree."""
    first, *others = (copy_of(pool, node, f"brick/{top}") for node in nodes)
    assert others == [first] * len(others)
    return {path: text for path, (_, text) in first.items() if text}


def heal_both_ways(pool, nodes, top, first="old"):
    """Each folder's source is a copy on which it lacks the moved file."""
    sources = {"old": nodes[:1], "new": nodes[1:]}
    for folder in sorted(sources, key=lambda folder: folder != first):
        heal_from(pool, nodes, sources[folder], f"{top}/{folder}")


@pytest.mark.parametrize(("first", "last"), [("old", "new"), ("new", "old")])
@pytest.mark.parametrize("file", ["moved", "moved/file"], ids=["file", "folder"])
def test_what_only_one_copy_has_moved_keeps_a_name(pool, nodes, top, file, first, last):
    pool.shell(CLIENT, f"cd /m/{top}/old; mkdir -p $(dirname {file}); printf synced > {file}")
    move_on_one_copy(pool, f"{top}/old/moved", f"{top}/new/moved")
    heal_both_ways(pool, nodes, top, first)
    assert contents(pool, nodes, top) == {f"{last}/{file}": "synced"}


def test_it_gets_another_name_if_the_source_has_a_file_there(pool, nodes, top):
    pool.shell(CLIENT, f"cd /m/{top}; printf moved > old/file; printf replaced > new/file")
    gfid = gfid_at(str(brick(pool, 1) / top / "old/file"))
    move_on_one_copy(pool, f"{top}/old/file", f"{top}/new/file")
    heal_both_ways(pool, nodes, top)
    assert contents(pool, nodes, top) == {"new/file": "replaced", f"new/file.recovered-{gfid}": "moved"}


def test_a_file_that_the_source_has_deleted_stays_deleted(pool, nodes, top):
    pool.shell(CLIENT, f"printf deleted > /m/{top}/old/file")
    os.unlink(handle_of(str(brick(pool, 1)), gfid_at(str(file := brick(pool, 1) / top / "old/file"))))
    file.unlink()
    heal_from(pool, nodes, nodes[:1], f"{top}/old")
    assert contents(pool, nodes, top) == {}
