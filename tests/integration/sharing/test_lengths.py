"""Readers get no zeros while another machine changes a file's length."""

import os
import time

import pytest

from tests.integration.bare import slow_disk
from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, held_mount
from tests.integration.sharing.pools import CLIENTS, applications, shared_volume
from tests.sharing import remote
from tests.sharing.promises import assert_many_readers_follow_logs

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
STALE_SECONDS = 4
"""Twice what docs/sharing.md allows. A test cannot poll instead, because an `fstat` corrects the length."""


@pytest.mark.parametrize("call", ["chmod", "link"])
def test_a_log_grows_beside_calls_whose_answers_set_its_length(tmp_path, call):
    slow_reads = slow_disk("read", 0.005) | {"performance.quick-read": "off"}
    with shared_volume(tmp_path, "1x3", slow_reads) as pool, applications(pool) as start:
        assert_many_readers_follow_logs(start, call, logs=100, local_lines=3)


@pytest.mark.parametrize(
    ("event", "reopens"), [("local chmod", True), ("local chmod", False), ("remote append", True)]
)
def test_sendfile_finds_a_shorter_end_despite_an_event_during_its_read(tmp_path, event, reopens):
    with shared_volume(tmp_path, "1x3", slow_disk("read", 2)) as pool, applications(pool) as start:
        writer, reader, neighbour = start(0), start(1), start(1)
        wchan = f"cat /proc/{reader.call('getpid')}/wchan"
        for name in "abcdefgh":
            fd = writer.call("open", name, os.O_RDWR | os.O_CREAT | os.O_SYNC)
            writer.pwrite(fd, "x" * 400_000, 0)
            source = reader.call("open", name, os.O_RDONLY)
            writer.call("ftruncate", fd, 70_000)
            if reopens:
                reader.call("close", source)
                source = reader.call("open", name, os.O_RDONLY)
            reader.begin("copy_in_kernel", source, "/tmp/copy", "sendfile")
            wait_for(
                "the reader waits for a page",
                lambda: "_bit" in pool.shell(CLIENTS[1], wchan) or reader.has_answered(),
            )
            if event == "local chmod":
                neighbour.call("chmod", name, 0o600)
            else:
                writer.pwrite(fd, "x" * 10, 70_000)
            copy = reader.end()
            assert copy.count("x") == len(copy) >= 70_000


@pytest.mark.parametrize("offset", [0, 6000], ids=["overwritten", "extended"])
def test_an_open_follows_a_new_mode_although_the_pages_are_stale_too(tmp_path, offset):
    """The kernel asks once for the mode, and ignores the answer if the client drops pages meanwhile."""
    with shared_volume(tmp_path, "1x3") as pool, applications(pool) as start:
        writer, reader, user = start(0), start(1), start(1)
        user.become(7, 7)
        for name in "abcdefgh":
            fd = writer.call("open", name, os.O_RDWR | os.O_CREAT | os.O_SYNC, 0o444)
            writer.pwrite(fd, "x" * 6000, 0)
            source = reader.call("open", name, os.O_RDONLY)
            assert len(reader.copy_in_kernel(source, "/tmp/copy", "sendfile")) == 6000
            writer.pwrite(fd, "y" * 1000, offset)
            writer.call("fchmod", fd, 0o666)
            writer.call("close", fd)
            user.call("open", name, os.O_WRONLY)


def test_a_mounted_file_opens_although_it_has_a_new_mode_and_a_new_name(tmp_path):
    """Either takes the kernel's only second try."""
    with shared_volume(tmp_path, "1x3") as pool, applications(pool) as start:
        writer, reader, user = start(0), start(1), start(1)
        user.become(7, 7)
        for name in "abcdefgh":
            writer.write(name, "text")
            reader.pread(reader.call("open", name, os.O_RDONLY))
            pool.shell(CLIENTS[1], f"touch /tmp/{name}; mount --bind /m/{start.name}/{name} /tmp/{name}")
            writer.each([("call", "chmod", name, 0o666), ("call", "rename", name, f"{name}.1")])
            user.call("open", f"/tmp/{name}", os.O_WRONLY)


def test_sendfile_reads_a_file_that_was_shortened_before_its_open(tmp_path):
    """The open gives the kernel the length, and with it a page for which there is only one READ."""
    uncached = {"performance.stat-prefetch": "off"}
    with shared_volume(tmp_path, "1x3", uncached) as pool, applications(pool) as start:
        writer, reader = start(0), start(1)
        for name, length in (("a", 1), ("b", 1000), ("c", 5000)):
            fd = writer.call("open", name, os.O_RDWR | os.O_CREAT | os.O_SYNC)
            writer.pwrite(fd, "x" * 6000, 0)
            earlier = reader.call("open", name, os.O_RDWR)
            assert len(reader.copy_in_kernel(earlier, "/tmp/copy", "sendfile")) == 6000
            writer.call("ftruncate", fd, length)
            assert reader.stat(name)["size"] == length
            source = reader.call("open", name, os.O_RDWR)
            assert reader.copy_in_kernel(source, "/tmp/copy", "sendfile") == "x" * length


@pytest.fixture
def open_files(tmp_path):
    """Yields a client's holder, a reader that has long files open through it, a writer, and those files."""
    with (
        shared_volume(tmp_path, "1x3") as pool,
        held_mount(pool, CLIENTS[0]) as holder,
        remote.applications([pool.enter(CLIENTS[0])], PLACE) as start_reader,
        remote.applications([pool.enter(CLIENTS[1])], "/m") as start_writer,
    ):
        reader, writer, names = start_reader(0), start_writer(0), [str(number) for number in range(40)]
        writer.each([("write", name, "x" * 400_000) for name in names])
        yield holder, reader, writer, {name: reader.call("open", name, os.O_RDONLY) for name in names}


@pytest.mark.parametrize("when", ["before", "after"])
def test_a_new_client_finds_the_end_of_an_open_file_that_was_shortened(open_files, when):
    holder, reader, writer, files = open_files
    fds, truncations = list(files.values()), [("call", "truncate", name, 70_000) for name in files]
    if when == "before":
        writer.each(truncations)
    assert holder.replace() is None
    if when == "after":
        time.sleep(STALE_SECONDS)
        writer.each(truncations)
    time.sleep(STALE_SECONDS)
    assert {reader.call("lseek", fd, 0, os.SEEK_END) for fd in fds[:5]} == {70_000}
    for fd in fds[5:]:
        reader.lock("flock", fd, "LOCK_SH")
        assert len(reader.copy_in_kernel(fd, "/tmp/copy", "sendfile")) == 70_000


def test_a_new_client_adds_no_zeros_to_a_shortened_file_that_grows_again(open_files):
    holder, reader, writer, files = open_files
    writer.each([("call", "truncate", name, 70_000) for name in files])
    assert holder.replace() is None
    time.sleep(STALE_SECONDS)
    for name, fd in files.items():
        writer.pwrite(writer.call("open", name, os.O_WRONLY | os.O_SYNC), "x" * 10, 70_000)
        assert reader.stat(fd)["size"] == 70_010
        assert len(reader.copy_in_kernel(fd, "/tmp/copy", "sendfile")) == 70_010


def test_a_new_client_seeks_to_the_end_of_a_shortened_file_that_grows_again(open_files):
    holder, reader, writer, files = open_files
    writer.each([("call", "truncate", name, 70_000) for name in files])
    for _ in range(2):
        assert holder.replace() is None
    time.sleep(STALE_SECONDS)
    for name, fd in files.items():
        writer.pwrite(writer.call("open", name, os.O_WRONLY | os.O_SYNC), "x" * 10, 70_000)
        assert reader.call("lseek", fd, 0, os.SEEK_END) == 70_010
