"""A machine uses a folder that it knows under one parent, and that another machine has moved to a second."""

import os

import pytest

from tests.integration.mounts.held_mounts import PLACE, held_mount
from tests.integration.sharing.pools import CLIENTS, applications, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("moves"), "1x3") as pool:
        yield pool


@pytest.fixture
def queue(pool):
    with applications(pool) as start:
        a, b = start(0), start(1)
        b.each([("call", "mkdir", name) for name in ("new", "work", "done", "new/job", "new/job/input")])
        yield a, b, f"/m/{start.name}"


@pytest.mark.parametrize("parent", ["done", "new"])
def test_it_moves_the_folder_on(queue, parent):
    a, b, _ = queue
    for job in range(20):
        b.call("mkdir", f"new/{job}")
        b.call("mknod", f"new/{job}/file")
        a.call("rename", f"new/{job}", f"work/{job}")
        b.call("rename", f"work/{job}", f"{parent}/{job}")
        assert a.call("listdir", f"{parent}/{job}") == ["file"]


def test_a_working_directory_follows(queue):
    a, b, top = queue
    b.call("chdir", "new/job")
    a.call("rename", "new/job", "work/job")
    b.stat(f"{top}/work/job")
    b.call("rename", f"{top}/work/job", f"{top}/done/job")
    assert b.call("getcwd") == f"{top}/done/job"


@pytest.mark.parametrize("hands_over", [False, True])
def test_the_next_folder_of_the_former_name_keeps_its_path(pool, queue, hands_over):
    a, _, top = queue
    top = top.replace("/m", PLACE, 1)
    with held_mount(pool, CLIENTS[1]) as holder, applications(pool) as start:
        b = start(1)
        b.call("open", f"{top}/new/job", os.O_RDONLY)
        a.call("rename", "new/job", "work/job")
        a.call("mkdir", "new/job")
        b.call("chdir", f"{top}/new/job")
        if hands_over:
            assert holder.replace() is None
        b.stat(f"{top}/work/job")
        assert b.call("getcwd") == f"{top}/new/job"


@pytest.mark.parametrize("look", ["stat work/job", "ls -l work"])
def test_a_mount_inside_it_stays(pool, queue, look):
    a, b, top = queue
    pool.shell(CLIENTS[1], f"cd {top}/new/job && mount -t tmpfs none input && touch input/above")
    a.call("rename", "new/job", "work/job")
    pool.shell(CLIENTS[1], f"cd {top} && {look}")
    b.call("rename", "work/job", "done/job")
    assert b.call("listdir", "done/job/input") == ["above"]
