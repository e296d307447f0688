"""No call succeeds by a name that another machine has renamed away."""

import os
import time
from contextlib import suppress

import pytest

from tests.integration.sharing.pools import applications, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture
def start(tmp_path):
    with shared_volume(tmp_path, "2x2") as pool, applications(pool) as start:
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
