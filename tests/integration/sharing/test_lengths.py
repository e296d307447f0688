"""Readers get no zeros while another machine changes a file's length."""

import os

import pytest

from tests.integration.bare import slow_disk
from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, applications, shared_volume
from tests.sharing.promises import assert_many_readers_follow_logs

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.mark.parametrize("call", ["chmod", "link"])
def test_a_log_grows_beside_calls_whose_answers_set_its_length(tmp_path, call):
    slow_reads = slow_disk("read", 0.005) | {"performance.quick-read": "off"}
    with shared_volume(tmp_path, "1x3", slow_reads) as pool, applications(pool) as start:
        assert_many_readers_follow_logs(start, call, logs=100, local_lines=3)


@pytest.mark.parametrize("event", ["local chmod", "remote append"])
def test_sendfile_finds_a_shorter_end_despite_an_event_during_its_read(tmp_path, event):
    with shared_volume(tmp_path, "1x3", slow_disk("read", 2)) as pool, applications(pool) as start:
        writer, reader, neighbour = start(0), start(1), start(1)
        wchan = f"cat /proc/{reader.call('getpid')}/wchan"
        for name in "abcdefgh":
            fd = writer.call("open", name, os.O_RDWR | os.O_CREAT | os.O_SYNC)
            writer.pwrite(fd, "x" * 400_000, 0)
            reader.stat(name)
            writer.call("ftruncate", fd, 70_000)
            reader.begin("copy_in_kernel", reader.call("open", name, os.O_RDONLY), "/tmp/copy", "sendfile")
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
