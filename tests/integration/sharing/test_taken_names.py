"""No open finds a name that its own machine is taking away, once another machine has missed that name."""

import os
from functools import partial

import pytest

from tests.integration.bare import slow_disk
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, applications, shared_volume
from tests.sharing.remote import PROGRAMS, Remote

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
DELAY = 0.3
"""The kernel must keep the name for that long."""
RACE = '''
def can_open(name, flags):
    try:
        os.close(os.open(name, flags))
    except FileNotFoundError:
        return False
    return True


def await_loss(name):
    while can_open(name, os.O_RDWR):
        time.sleep(0.005)


def open_before_the_kernel_knows(change, name, flags, delay, is_missed):
    """Keeps the change's caller off the processor from its answer until the file `is_missed` exists."""
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    caller = threading.Thread(target=call, args=change)
    caller.start()
    time.sleep(delay / 2)  # its lookups are over
    exists(name)  # the walk then needs no request, during which the caller would run
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    try:
        while not os.path.exists(is_missed):
            pass
        return can_open(name, flags)
    finally:
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
        caller.join()
'''


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("taken"), "1x3", slow_disk("rename,unlink", DELAY)) as pool:
        yield pool


@pytest.mark.parametrize("flags", [os.O_RDONLY, os.O_RDWR])
@pytest.mark.parametrize("change", ["rename", "unlink"])
def test_an_open_does_not_find_what_another_machine_has_missed(pool, change, flags):
    folder = f"/m/{change}-{flags}"
    pool.shell(CLIENTS[0], f"mkdir {folder}")
    a, b = (Remote(pool.enter(client), folder, RACE + PROGRAMS) for client in CLIENTS)
    try:
        for turn in range(5):
            old, new, is_missed = f"old-{turn}", f"new-{turn}", f"run/{change}-{flags}-{turn}"
            # It stays open, so the file outlives its name.
            a.call("open", old, os.O_RDWR | os.O_CREAT)
            b.read(old)
            step = [change, old, new] if change == "rename" else [change, old]
            a.begin("open_before_the_kernel_knows", step, old, flags, DELAY, f"/{is_missed}")
            b.await_loss(old)
            (pool.files(CLIENTS[0]) / is_missed).touch()
            assert not a.end()
    finally:
        a.stop()
        b.stop()


def is_stored(pool, name, text):
    return text in "".join(pool.shell(node, f"cat /data/brick/{name} || true") for node in (1, 3))


def test_an_open_finds_no_replaced_file_that_its_set_has_yet_to_remove(tmp_path):
    """Each turn has other names, so some have the old file away from the set of its name."""
    with shared_volume(tmp_path, "2x2", slow_disk("unlink", DELAY)) as pool, applications(pool) as start:
        renamer, here, there = start(0), start(0), start(1)
        for turn in range(16):
            old, new, name = (f"{part}-{turn}" for part in ("old", "new", "name"))
            for text in (old, new):
                renamer.write(text, text)
            renamer.call("rename", old, name)
            renamer.begin("call", "rename", new, name)
            wait_for("a set has the new file", partial(is_stored, pool, f"{start.name}/{name}", new))
            assert (there.read(name), here.read(name)) != (new, old)
            renamer.end()
