"""Each descriptor's fsync reports a lost write once, as on Linux."""

import errno
import os
import secrets
from contextlib import contextmanager

import pytest

from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, held_mount
from tests.integration.sharing.pools import CLIENTS, LAYOUTS, shared_volume
from tests.sharing.remote import applications

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A = CLIENTS[0]
NODES = LAYOUTS["1x3"][0]


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("errors"), "1x3", disk_size="512M") as pool:
        yield pool


@pytest.fixture
def holder(pool):
    with held_mount(pool, A) as holder:
        yield holder


@pytest.fixture
def application(pool, holder):
    with applications([pool.enter(A)], f"{PLACE}/{secrets.token_hex(4)}") as start:
        yield start(0)


def opened(application, name="table", flags=os.O_RDWR | os.O_CREAT):
    return application.call("open", name, flags)


def errno_of(application, *call):
    try:
        application.call(*call)
    except OSError as error:
        return error.errno
    return 0


def two_syncs(application, fd):
    return [errno_of(application, "fsync", fd) for _ in range(2)]


@contextmanager
def full_disks(pool):
    def has_room():
        return "room" in pool.shell(
            A, "dd if=/dev/zero of=/m/probe bs=1M count=1 conv=fsync && echo room; true"
        )

    for node in NODES:
        pool.shell(node, "fallocate -l $(($(df --output=avail /data | tail -1) - 256))K /data/full")
    wait_for("the bricks are full", lambda: not has_room())
    yield
    for node in NODES:
        pool.shell(node, "rm /data/full")
    wait_for("the bricks have room", has_room)


def test_each_descriptor_learns_of_a_crash(holder, application):
    writer, syncer, reader = opened(application), opened(application), opened(application, flags=os.O_RDONLY)
    application.pwrite(writer, "page")
    assert holder.crash() is None
    newcomer = opened(application)
    for fd in (syncer, reader, newcomer):
        assert two_syncs(application, fd) == [errno.EIO, 0]
        assert holder.replace() is None
    assert two_syncs(application, opened(application)) == [0, 0]


def test_an_unseen_error_outlives_the_descriptors_the_inodes_and_the_client(pool, holder, application):
    names = [str(number) for number in range(300)]
    writers = [opened(application, name) for name in names]
    application.each([("pwrite", fd, "page") for fd in writers])
    assert holder.crash() is None
    assert {errno_of(application, "close", fd) for fd in writers} == {errno.EIO}
    pool.shell(A, f"LIBMOUNT_FORCE_MOUNT2=always mount -i -o remount {PLACE}")  # drops its unused dentries
    assert holder.replace() is None
    assert holder.crash() is None
    for name in names:
        assert two_syncs(application, opened(application, name)) == [errno.EIO, 0]


def test_a_crash_after_a_close_or_a_sync_is_no_error(holder, application):
    closed, synced, syncer = (opened(application) for _ in range(3))
    application.each([("pwrite", fd, "page") for fd in (closed, synced)])
    application.each([("call", "close", closed), ("call", "fsync", synced)])
    assert holder.crash() is None
    assert two_syncs(application, syncer) == [0, 0]


def test_another_close_does_not_swallow_the_error_of_a_full_disk(pool, application):
    writer, passer_by, syncer = (opened(application) for _ in range(3))
    application.each([("pwrite", writer, "old"), ("call", "fsync", writer)])
    with full_disks(pool):
        application.pwrite(writer, "x" * 500_000, 1 << 20)
        errno_of(application, "close", passer_by)
    assert errno_of(application, "close", writer) == errno.ENOSPC
    assert two_syncs(application, syncer) == [errno.ENOSPC, 0]
    assert application.read("table").count("x") < 500_000
    application.write("table", "new")
    assert two_syncs(application, opened(application)) == [0, 0]
