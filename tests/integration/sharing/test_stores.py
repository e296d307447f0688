"""The real LMDB and Badger refuse a second machine, and move with all their keys."""

import shutil
import subprocess
import sys
from contextlib import contextmanager

import pytest

from lab.tools import programs
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, shared_volume

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A, B = CLIENTS
LMDB = """
import sys, lmdb
try:
    store = lmdb.open(sys.argv[1])
except lmdb.Error as error:
    sys.exit(print(error))
print("open")
for line in sys.stdin.buffer:
    with store.begin(write=True) as change:
        change.put(line, b"")
    print(store.stat()["entries"])
"""
"""It talks as lab/tools/badger does."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    badger = programs.badger(print)
    with shared_volume(tmp_path_factory.mktemp("stores"), "2x2") as pool:
        for machine in CLIENTS:
            shutil.copy(badger, pool.files(machine) / "data")
        yield pool


@contextmanager
def started(pool, machine, kind):
    """Yields the process, and its first line."""
    command = {
        "badger": [*pool.enter(machine), "/data/badger", "/m/badger"],
        "lmdb": [sys.executable, "-uc", LMDB, pool.files(machine) / "m/lmdb"],
    }[kind]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as store:
        yield store, store.stdout.readline().strip()


def put(store, key):
    print(key, file=store.stdin, flush=True)
    return int(store.stdout.readline())


@pytest.mark.parametrize("kind", ["lmdb", "badger"])
def test_a_store_is_open_on_one_machine_at_a_time(pool, kind):
    def moves():
        with started(pool, B, kind) as (store, answer):
            assert answer != "open" or put(store, "moved") == 3
            return answer == "open"

    with started(pool, A, kind) as (first, answer):
        assert (answer, put(first, "before")) == ("open", 1)
        with started(pool, B, kind) as (_, refusal):
            assert "temporarily unavailable" in refusal
        assert put(first, "after") == 2
    wait_for("it opens on the second machine", moves)
