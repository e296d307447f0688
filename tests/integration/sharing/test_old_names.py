"""No call succeeds by a name that another machine has renamed away."""

import os
import time
from contextlib import suppress

import pytest

from tests.integration.bare import slow_disk
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import (
    CLIENTS,
    LAYOUTS,
    PATIENT,
    applications,
    cut_off,
    is_locked,
    shared_volume,
)

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_folder_that_a_rename_saves_from_removal_stays_usable(tmp_path, layout):
    with (
        shared_volume(tmp_path, layout, PATIENT | slow_disk("rename", 2)) as pool,
        applications(pool) as start,
    ):
        a, b = start(0), start(1)
        a.call("mkdir", "current")
        b.call("mkdir", "next")
        held = [b.call("open", name, os.O_RDONLY) for name in ("current", "next")]

        a.begin("call", "rename", "current", "first")
        wait_for("the rename has its locks", lambda: a.has_answered() or is_locked(pool, "current"))
        b.call("rename", "next", "current")
        a.end()

        b.stat("current")
        with cut_off(pool, CLIENTS[1], *LAYOUTS[layout][0]):
            b.begin("call", "rmdir", "current")
            a.call("rename", "current", "second")
            a.call("mkdir", "current")
        b.end()

        for name in ("first", "second"):
            a.call("mknod", f"{name}/file")
        assert [b.call("listdir", fd) for fd in held] == [["file"], ["file"]]
        assert sorted(a.call("listdir", ".")) == ["first", "second"]


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("names"), "2x2", PATIENT) as pool:
        yield pool


@pytest.fixture
def start(pool):
    with applications(pool) as start:
        yield start


def test_a_stat_of_the_new_name_does_not_revive_the_old_one(start):
    a, b = start(0), start(1)
    a.call("mkdir", "archive")
    for number, (source, target) in enumerate([(".", "."), (".", "archive"), ("/m", "/m")] * 10):
        old, new = f"{source}/log-{number}", f"{target}/rotated-{number}"
        a.call("mknod", old)
        b.stat(old)
        a.call("rename", old, new)
        b.stat(new)
        with pytest.raises(FileNotFoundError):
            b.call("open", old, os.O_WRONLY)


def test_only_one_of_two_equal_renames_of_a_folder_succeeds(start):
    a, b = start(0), start(1)
    for number in range(100):
        rename = ("call", "rename", f"job-{number}", f"taken-{number}")
        a.call("mkdir", f"job-{number}")
        b.stat(f"job-{number}")
        a.begin(*rename)
        time.sleep(number % 20 / 2000)
        b.begin(*rename)
        successes = 0
        for worker in (a, b):
            with suppress(FileNotFoundError):
                worker.end()
                successes += 1
        assert successes == 1


def test_a_slow_rename_loses_each_race_for_the_same_folder(pool, start):
    a, b = start(0), start(1)
    a.call("mkdir", "step-0")
    for number in range(4):
        old, new = f"step-{number}", f"step-{number + 1}"
        with cut_off(pool, CLIENTS[1]):
            # In one shell, so that the old name is still cached when the rename begins.
            cache = f"cd /m/{start.name} && for i in 1 2 3; do ls -l . {old}; done"
            pool.shell(CLIENTS[1], f"{cache} && nft add rule ip t out ip protocol tcp drop")
            b.begin("call", "rename", old, new)
            a.call("rename", old, new)
        with pytest.raises(FileNotFoundError):
            b.end()


def test_a_name_that_a_rename_has_taken_exists(start):
    a, b = start(0), start(1)
    b.call("mknod", "file")
    for kind in ("mkdir", "mknod"):
        for call in (["mkdir"], ["mkfifo"], ["link", "file"], ["symlink", "file"]):
            old, new = f"draft-{kind}-{call[0]}", f"final-{kind}-{call[0]}"
            a.call(kind, old)
            b.stat(old)
            a.call("rename", old, new)
            with pytest.raises(FileExistsError):
                b.call(*call, new)
