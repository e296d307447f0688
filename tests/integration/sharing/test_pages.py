"""Programs get a file's bytes and numbers, whatever the kernel keeps of it."""

import os

import pytest

from tests.integration.commands import wait_for
from tests.integration.sharing.pools import CLIENTS, shared_volume, start  # noqa: F401

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A, B = CLIENTS
MIB = 1 << 20


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("pages"), "1x3") as pool:
        yield pool


@pytest.mark.parametrize("copy", ["cp f /tmp/f", "tar -Sc f | tar -C /tmp -x"])
def test_a_copy_has_what_a_mapping_has_not_sent(pool, start, copy):  # noqa: F811
    start(0).fill_mapping("f", 4 * MIB)
    assert pool.shell(A, f"cd /m/{start.name}; {copy}; tr -cd x </tmp/f | wc -c") == f"{4 * MIB}\n"


def test_a_closed_file_shows_its_holes_again(start):  # noqa: F811
    application = start(0)
    fd = application.call("open", "f", os.O_RDWR | os.O_CREAT)
    application.each([("pwrite", fd, "end", MIB), ("pread", fd, 1), ("call", "close", fd)])
    fd = application.call("open", "f", os.O_RDONLY)
    wait_for("the release arrives", lambda: application.call("lseek", fd, 0, os.SEEK_DATA) == MIB)


def test_inode_numbers_fit_a_signed_integer(pool, start):  # noqa: F811
    start(0).write("f", "")
    numbers = "import os; print(next(os.scandir()).inode(), os.stat('f').st_ino)"
    listed, found = pool.shell(B, f'cd /m/{start.name}; python3 -c "{numbers}"').split()
    assert int(listed) == int(found) < 1 << 63
