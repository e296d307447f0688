"""Two machines share files, with each layout and each profile that caches differently."""

import os
import random
from concurrent.futures import ThreadPoolExecutor

import pytest
from gluster_sidecar.contract.volume_options import PROFILES

from tests.effort import in_search
from tests.integration.bare import slow_disk
from tests.integration.sharing.pools import CLIENTS, applications, shared_volume
from tests.sharing.promises import BusyLogs, Promises, assert_many_readers_follow_logs

pytestmark = [pytest.mark.lab]
STACKS = [
    "1x3 general",
    *in_search(pytest.param("2x2 general", marks=pytest.mark.thorough)),
    pytest.param("2x2 small-files", marks=pytest.mark.thorough),
]
on_one_stack = pytest.mark.parametrize("pool", [STACKS[0], *in_search(*STACKS[1:])], indirect=True)
"""For long races between the kernel and the client."""


@pytest.fixture(scope="module", params=STACKS)
def pool(tmp_path_factory, request):
    layout, profile = request.param.split()
    with shared_volume(
        tmp_path_factory.mktemp("sharing"), layout, dict(PROFILES[profile]), clocks={CLIENTS[1]: 0}
    ) as pool:
        yield pool


@pytest.fixture
def start(pool):
    with applications(pool) as start:
        yield start


class TestPromises(Promises, BusyLogs):
    pass


@pytest.mark.thorough
@on_one_stack
@pytest.mark.parametrize("call", ["stat", "chmod", "link"])
def test_many_readers_follow_many_logs(start, call):
    assert_many_readers_follow_logs(start, call, logs=30)


def assert_exact_copies_of_shortened_logs(start):
    """The kernel's reads of one file must be answered out of order, so many files keep the client busy."""

    def follow(seed, writer, reader):
        chance, name, text = random.Random(seed), str(seed), ""
        fd, _ = (side.call("open", name, os.O_RDWR | os.O_CREAT | os.O_APPEND) for side in (writer, reader))
        for _ in range(60):
            if len(text) > 100_000:
                text = text[: chance.choice([0, 4096, len(text) // 2])]
                writer.call("ftruncate", fd, len(text))
            else:
                writer.pwrite(fd, more := "x" * chance.choice([140_144, 400_000]), len(text))
                text += more
            writer.call("fsync", fd)
            source = reader.call("open", name, os.O_RDONLY)
            copy = reader.copy_in_kernel(source, f"/tmp/copy-{seed}", "sendfile")
            reader.call("close", source)
            assert (len(copy), copy.count("\0")) == (len(text), 0)

    pairs = [(seed, start(0), start(1)) for seed in range(12)]
    with ThreadPoolExecutor(len(pairs)) as threads:
        list(threads.map(lambda pair: follow(*pair), pairs))


@pytest.mark.thorough
@on_one_stack
def test_sendfile_copies_logs_exactly_while_another_machine_shortens_them(start):
    assert_exact_copies_of_shortened_logs(start)


@pytest.mark.thorough
def test_sendfile_adds_no_zeros_if_some_reads_take_seconds(tmp_path):
    uneven = slow_disk("read", 2, percent=12)
    with shared_volume(tmp_path, "1x3", uneven) as pool, applications(pool) as start:
        assert_exact_copies_of_shortened_logs(start)


def test_a_machine_whose_clock_is_behind_moves_the_times(pool, start):
    """test_clocks.py has other changes and other clocks."""
    a, b = start(0), start(1)
    a.write("f", "old")
    before = a.stat("f")
    pool.set_clock(CLIENTS[1], -50)
    b.write("f", "new")
    pool.set_clock(CLIENTS[1], 0)
    assert a.read("f") == "new"
    after = a.stat("f")
    assert all(after[kind] > before[kind] for kind in ("mtime", "ctime"))
