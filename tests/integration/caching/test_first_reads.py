"""A quiet file's first read is one lookup, which a folder's other files get ahead (fuse-leases.patch)."""

import os
import stat

import pytest

from tests.integration.bare import await_bricks, heal
from tests.integration.caching.quiet_files import NAMES, STORES_PAGES, grant, pool
from tests.integration.commands import wait_for
from tests.integration.machines import address
from tests.integration.sharing.pools import (
    CLIENT,
    CLIENTS,
    applications,
    await_volfile,
    counting_volume,
    cut_off,
    option,
    requests,
    start,
)
from tests.sharing.promises import FUTURE
from tests.tries import TRIES, assert_repeatable, new_names

__all__ = ["pool", "start"]

pytestmark = [pytest.mark.lab]
fetches_ahead = pytest.mark.skipif(not STORES_PAGES, reason="no pages are stored before Linux 6.12")

NODES = (1, 2, 3)
A, B = CLIENTS
FILES, READ_FIRST = 40, 30
BATCH = SPARE_GRANTS = 8
"""As in fuse-first-reads.c."""
FEW = 5
"""For the folders on a path."""
NOBODY = 65534


class Cold:
    """Folders of quiet files, which the reader has not seen."""

    def __init__(self, pool, start):
        self.pool, self.writer, self.reader, self.unused = pool, start(0), start(1), []

    def write(self, count):
        folders = new_names(count)
        for folder in folders:
            self.writer.call("mkdir", folder)
            self.writer.each([("write", f"{folder}/{number}", "old", FUTURE) for number in range(FILES)])
        return folders

    def await_quiet(self):
        self.writer.each([("write", name, "later") for name in NAMES])
        grant(self.pool, self.reader)

    def folder(self):
        if not self.unused:
            self.unused = self.write(TRIES)
            self.await_quiet()
        return self.unused.pop()

    def listed(self, folder=None):
        folder = folder or self.folder()
        return [f"{folder}/{name}" for name in self.reader.call("listdir", folder)]

    def unlisted(self):
        folder = self.folder()
        return [f"{folder}/{number}" for number in range(FILES)]

    def read(self, paths, text="old"):
        assert self.reader.each([("read", path) for path in paths]) == [text] * len(paths)

    def fetched_ahead(self):
        """Returns files that the bricks have sent, and that nobody has opened."""
        paths = []

        def are_fetched():
            paths[:] = self.listed()
            asked = requests(self.pool, lambda: self.read(paths[:READ_FIRST]))
            return asked["LOOKUP"] >= FILES and "OPEN" not in asked

        wait_for("the last files are fetched ahead", are_fetched)
        return paths[READ_FIRST:]


@pytest.fixture
def cold(pool, start):
    return Cold(pool, start)


@pytest.mark.parametrize("found", [Cold.listed, pytest.param(Cold.unlisted, marks=pytest.mark.thorough)])
def test_a_first_read_takes_one_lookup_and_no_open(pool, cold, found):
    def takes_one():
        paths = found(cold)
        asked = requests(pool, lambda: cold.read(paths))
        return asked["LOOKUP"] < 1.5 * FILES and asked.get("OPEN", 0) + asked.get("READ", 0) < FILES / 4

    assert_repeatable("each file takes one lookup", takes_one)


@fetches_ahead
@pytest.mark.thorough
def test_the_rest_of_a_folder_is_read_without_a_request(pool, cold):
    def needs_none():
        rest = cold.fetched_ahead()
        asked = requests(pool, lambda: cold.read(rest))
        return not asked.keys() & {"OPEN", "READ"} and asked.get("LOOKUP", 0) < FEW

    assert_repeatable("no brick is asked", needs_none)


def assert_changes_show(cold, start, paths):
    writer, reader, stranger = cold.writer, cold.reader, start(1)
    stranger.become(NOBODY, NOBODY)
    same_length, longer, replaced, deleted, private, shared, *_ = paths
    writer.write(same_length, "new", FUTURE)
    assert reader.read(same_length) == "new"
    writer.write(longer, "longer")
    assert reader.read(longer) == "longer"
    writer.each([("write", "another", "new", FUTURE), ("call", "rename", "another", replaced)])
    assert reader.read(replaced) == "new"
    writer.call("unlink", deleted)
    with pytest.raises(FileNotFoundError):
        reader.read(deleted)
    writer.call("chmod", private, 0o600)
    with pytest.raises(PermissionError):
        stranger.read(private)
    writer.call("chmod", shared, 0o604)
    assert stat.S_IMODE(stranger.stat(stranger.call("open", shared, os.O_RDONLY))["mode"]) == 0o604


@fetches_ahead
def test_an_open_sees_each_change_of_a_file_that_was_fetched_ahead(cold, start):
    assert_changes_show(cold, start, cold.fetched_ahead())


@pytest.mark.thorough
def test_a_first_open_sees_each_change_since_the_listing(cold, start):
    assert_changes_show(cold, start, cold.listed())


@fetches_ahead
@pytest.mark.thorough
def test_a_machine_sees_its_own_changes_of_files_that_it_fetches_ahead(cold):
    """Each change follows a read, whose batch may still be under way."""
    paths = cold.listed()
    steps, texts = [], []
    for read, written, shortened in zip(paths[:13], paths[13:26], paths[26:39], strict=True):
        steps += [("read", read), ("write", written, "new", FUTURE), ("call", "truncate", shortened, 1)]
        texts += [(written, "new"), (shortened, "o")]
    cold.reader.each(steps)
    assert [(path, cold.reader.read(path)) for path, _ in texts] == texts


@pytest.mark.thorough
@pytest.mark.parametrize(
    "found", [Cold.listed, Cold.unlisted, pytest.param(Cold.fetched_ahead, marks=fetches_ahead)]
)
def test_a_file_outlives_its_name_after_its_first_open(cold, found):
    """The lock needs the file on the bricks."""
    for path in found(cold)[:BATCH]:
        fd = cold.reader.call("open", path, os.O_RDONLY)
        cold.writer.call("unlink", path)
        cold.reader.lock("flock", fd, "LOCK_SH")
        assert (cold.reader.pread(fd), cold.reader.stat(fd)["nlink"]) == ("old", 0)


@fetches_ahead
@pytest.mark.thorough
def test_a_frozen_client_sees_the_changes_of_what_it_had_fetched_ahead(pool, cold):
    paths = cold.fetched_ahead()
    pool.shell(B, f"kill -STOP {CLIENT}")
    try:
        cold.reader.begin("each", [("read", path) for path in paths])
        cold.writer.each([("write", path, "new", FUTURE) for path in paths])
    finally:
        pool.shell(B, f"kill -CONT {CLIENT}")
    assert cold.reader.end() == ["new"] * len(paths)


@pytest.mark.thorough
def test_no_first_read_gets_a_copy_that_has_missed_a_write(pool, cold):
    before, after = cold.write(2)
    cold.await_quiet()
    listed_before = cold.listed(before)
    with option(pool, "cluster.self-heal-daemon", "off"), cut_off(pool, A, 1):
        await_bricks(pool, A, len(NODES) - 1)
        cold.writer.each([("write", f"{after}/{number}", "new", FUTURE) for number in range(FILES)])
        for path in listed_before:
            cold.writer.write(path, "new", FUTURE)
            cold.read([path], "new")
        cold.await_quiet()
        cold.read(cold.listed(after), "new")
    await_bricks(pool, A, len(NODES))
    heal(pool, *NODES)


@pytest.mark.thorough
def test_no_lookup_gets_a_grant_beside_another_machines_writer_without_quick_read(pool, cold):
    with option(pool, "performance.quick-read", "off"):
        for client in CLIENTS:
            await_volfile(pool, client, "performance/quick-read", there=False)
        [folder] = cold.write(1)
        first, *paths = (f"{folder}/{number}" for number in range(SPARE_GRANTS))
        writing = [cold.writer.call("open", path, os.O_WRONLY) for path in paths]
        cold.await_quiet()
        cold.read([first])
        for path, fd in zip(paths, writing, strict=True):
            reading = cold.reader.call("open", path, os.O_RDONLY)
            assert cold.reader.pread(reading) == "old"
            cold.writer.pwrite(fd, "new")
            cold.writer.call("fsync", fd)
            assert cold.reader.pread(reading) == "new"


@fetches_ahead
@pytest.mark.thorough
def test_a_late_fetch_stores_nothing_in_the_file_that_has_taken_its_node_id(tmp_path):
    """The second replica set answers late. Meanwhile the kernel forgets its files, and finds others."""
    table = "add table ip t; add chain ip t out { type filter hook output priority 0; }"
    drop = f"nft '{table}; add rule ip t out ip daddr {address(3)} drop'"
    delay = f"{drop}; (sleep 0.4; nft delete table ip t) >/dev/null &"
    with counting_volume(tmp_path, "2x2") as pool, applications(pool) as start:
        cold = Cold(pool, start)
        first_set = pool.files(1) / "data/brick" / start.name
        folders = cold.write(3)
        for folder in folders:
            cold.writer.call("mkdir", f"{folder}-others")
            cold.writer.each([("write", f"{folder}-others/{number}", "own") for number in range(3 * FILES)])
        cold.await_quiet()
        for folder in folders:
            near, others = (os.listdir(first_set / name) for name in (folder, f"{folder}-others"))
            cold.reader.call("chdir", f"/m/{start.name}/{folder}-others")
            cold.reader.call("open", f"../{folder}", os.O_PATH)  # so that the kernel keeps the folder
            listed = [path for path in cold.listed(f"../{folder}") if os.path.basename(path) in near]
            reads = [("read", path) for path in listed[-BATCH:]]
            late = [("call", "system", delay), reads[-1], ("forget_unused_files", "/m")]
            results = cold.reader.each([*reads[:-1], *late, *(("read", name) for name in others)])
            assert results == [*["old"] * (BATCH - 1), 0, "old", None, *["own"] * len(others)]
            cold.reader.call("listdir", f"../{folder}")  # its answer follows those of the fetches
            cold.read(others, "own")
