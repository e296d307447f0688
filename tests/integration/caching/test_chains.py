"""Requests that follow each other go to a brick as one, and nobody loses anything by that."""

import fcntl
import os
import signal
import stat
import struct
import time
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

import pytest

from tests.integration.default_stack import WITNESS, default_stack
from tests.tries import new_names
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

FILES = 100
UNPACKED = (0o644, 30, 40, 4)
SET_FLAGS, GET_FLAGS, IMMUTABLE = 0x40086602, 0x80086601, 0x10
BY_THE_CLOCK = ("lookup", "getxattr", "inodelk", "xattrop")
"""The requests for a PVC's meter, of which a slow machine sends more for each file."""


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("chains")) as rig:
        yield rig


@pytest.fixture
def pvc(rig):
    yield rig.pvc()
    assert not rig.mend_all()


def rounds(client, work, names):
    """Returns the rounds that the work takes for each name."""
    kinds = client.rounds(lambda: [work(name) for name in names], len(names))
    return sum(count for kind, count in kinds.items() if kind not in BY_THE_CLOCK)


def open_on_bricks(rig):
    """Returns the names of the applications' files that a brick has open."""
    fds = [fd for node in rig.nodes for pid in rig.pids(node) for fd in Path(f"/proc/{pid}/fd").iterdir()]
    return {Path(os.path.realpath(fd)).name for fd in fds}


def test_new_files_are_unmarked_and_closed_together(rig, pvc):
    names = new_names(FILES)
    assert rounds(rig.a, lambda name: (pvc.a / name).write_text("text"), names) < 2.5
    wait_for("no mark", lambda: not rig.unhealed())
    wait_for("no descriptor", lambda: not open_on_bricks(rig) & {*names})
    for name in names:  # it would wait for a lock that has stayed
        (pvc.b / name).write_text("more")


@contextmanager
def frozen(pids):
    with ExitStack() as stack:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
            stack.callback(os.kill, pid, signal.SIGCONT)
        yield


def test_a_close_does_not_overtake_the_unlock_of_its_idle_file(rig, pvc):
    """The bricks find the chain of unlocks in their sockets, and the closes right behind it."""
    bricks = [pid for node in rig.nodes for pid in rig.pids(node)]
    names = new_names(20)
    files = [os.open(pvc.a / name, os.O_WRONLY | os.O_CREAT | os.O_EXCL) for name in names]
    with frozen(bricks):
        time.sleep(0.6)  # the locks go idle
        for file in reversed(files):
            os.close(file)
        time.sleep(0.2)  # the kernel releases the files after their closes
    wait_for("no mark", lambda: not rig.unhealed())
    for name in names:  # it would wait for a lock that has stayed
        (pvc.b / name).write_text("more")


def unpack(path, parts=(b"te", b"xt")):
    """Makes the calls of tar, and returns the open descriptor."""
    file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    for part in parts:
        os.write(file, part)
    os.utime(file, (1000, 2000))
    os.fchown(file, 30, 40)
    os.fchmod(file, 0o644)
    return file


def state(path):
    status = path.stat()
    return stat.S_IMODE(status.st_mode), status.st_uid, status.st_gid, status.st_size


def test_a_new_file_takes_one_request_at_its_close(rig, pvc):
    names = new_names(FILES)
    assert rounds(rig.a, lambda name: os.close(unpack(pvc.a / name)), names) < 2.6
    for name in names:
        assert {state(copy) for copy in pvc.copies(name).values()} == {UNPACKED}
        assert state(pvc.on(WITNESS) / name) == (*UNPACKED[:3], 0)
    for name in names[:10]:
        assert ((pvc.b / name).stat().st_mtime, (pvc.b / name).read_text()) == (2000, "text")


@pytest.mark.parametrize("call", [os.close, os.fsync])
def test_the_copies_have_a_new_file_when_the_call_returns(rig, pvc, call):
    client = rig.a.pid()
    for name in new_names(5):
        call(file := unpack(pvc.a / name))
        with frozen([client]):
            assert {(*state(copy), copy.read_text()) for copy in pvc.copies(name).values()} == {
                (*UNPACKED, "text")
            }
        if call is os.fsync:
            os.close(file)


def test_the_creator_sees_its_deferred_writes_and_others_soon_do(pvc):
    with open(pvc.a / "f", "xb+", buffering=0) as file:
        file.write(b"te")
        os.utime(file.fileno(), (1000, 2000))
        file.write(b"xt")
        seen = os.fstat(file.fileno())
        assert seen.st_size == 4
        assert seen.st_mtime > 2000
        wait_for("the contents", lambda: {copy.read_text() for copy in pvc.copies("f").values()} == {"text"})
    assert (pvc.b / "f").read_text() == "text"
    assert (pvc.b / "f").stat().st_mtime_ns == seen.st_mtime_ns


@contextmanager
def immutable(paths):
    with ExitStack() as stack:
        for path in paths:
            file = stack.enter_context(path.open("rb"))
            flags = fcntl.ioctl(file, GET_FLAGS, bytes(4))
            fcntl.ioctl(file, SET_FLAGS, struct.pack("I", struct.unpack("I", flags)[0] | IMMUTABLE))
            stack.callback(fcntl.ioctl, file, SET_FLAGS, flags)
        yield


def test_a_close_reports_deferred_writes_that_the_disks_refuse(pvc):
    """The copies become immutable, which fails a write through an open descriptor too."""
    for name in new_names(3):
        file = os.open(pvc.a / name, os.O_WRONLY | os.O_CREAT)
        with immutable(pvc.copies(name).values()):
            free = os.statvfs(pvc.a).f_bfree
            os.write(file, bytes(100 << 10))
            with pytest.raises(OSError, match=r"not permitted|not connected|Input/output"):
                os.close(file)
        assert os.statvfs(pvc.a).f_bfree >= free
        (pvc.a / name).unlink()


def commit(file, name):
    os.pwrite(file, name.encode().ljust(8192), 0)
    os.fdatasync(file)


def test_a_write_goes_with_its_sync(rig, pvc):
    (pvc.b / "log").write_bytes(bytes(8192))
    names = new_names(FILES)
    with open(pvc.a / "log", "rb+") as log:
        assert rounds(rig.a, partial(commit, log.fileno()), names) < 1.5
        assert {copy.read_text().strip() for copy in pvc.copies("log").values()} == {names[-1]}
        os.pwrite(log.fileno(), b"no sync follows".ljust(8192), 0)
        for copy in pvc.copies("log").values():
            wait_for("the write", lambda copy=copy: copy.read_text().strip() == "no sync follows")


def test_a_write_that_is_too_long_for_a_chain_is_synced_too(pvc):
    with open(pvc.a / "log", "xb") as log:
        for size in (100, 100, 512 << 10, (1 << 20) - 1, 1 << 20, 3 << 20):
            os.pwrite(log.fileno(), contents := os.urandom(size), 0)
            os.fsync(log.fileno())
            assert [copy.read_bytes() == contents for copy in pvc.copies("log").values()] == [True, True]


def test_writes_that_went_with_their_syncs_survive_a_power_cut(rig, pvc):
    with open(pvc.a / "log", "xb") as log:
        os.fsync(log.fileno())
        for name in (names := new_names(10)):
            commit(log.fileno(), name)
        rig.leave(1, 2, loses_power=True)
        rig.come_back(1, 2)
        assert {copy.read_text().strip() for copy in pvc.copies("log").values()} == {names[-1]}


def test_a_copy_that_refuses_a_write_is_blamed_before_its_sync_returns(pvc):
    with open(pvc.a / "log", "xb") as log:
        for name in new_names(5):
            commit(log.fileno(), name)
        good, bad = pvc.copies("log").values()
        with immutable([bad]):
            commit(log.fileno(), "last")
            assert good.read_text().strip() == "last"
            assert any(os.getxattr(good, "trusted.afr.data-client-1"))
    assert (pvc.b / "log").read_text().strip() == "last"


def test_the_creator_opens_its_file_again_without_a_request(rig, pvc):
    """As rsync does. On a busy machine, some locks go idle before that."""

    def copy(name):
        (pvc.a / name).write_text("text")
        os.utime(pvc.a / name, (1000, 2000))
        with open(pvc.a / name, "rb") as file:
            os.fchmod(file.fileno(), 0o640)

    names = new_names(FILES)
    assert rig.a.rounds(lambda: [copy(name) for name in names], FILES).get("open", 0) < 0.4
    assert {state(pvc.b / name) for name in names} == {(0o640, 0, 0, 4)}


def test_the_creators_open_sees_what_another_node_has_done(pvc):
    (pvc.a / "elsewhere").mkdir()
    for name in new_names(20):
        (pvc.a / name).write_text("text")
        os.link(pvc.b / name, pvc.b / "elsewhere" / name)
        with open(pvc.a / name, "rb") as file:
            assert os.fstat(file.fileno()).st_nlink == 2
    for name in new_names(20):
        (pvc.a / name).write_text("text")
        with open(pvc.a / name, "rb", buffering=0, opener=lambda path, _: os.open(path, os.O_DIRECT)) as file:
            (pvc.b / name).unlink()
            assert file.read() == b"text"


def test_the_locks_of_changed_attributes_go_together(rig, pvc):
    names = new_names(FILES)
    for name in names:
        (pvc.a / name).touch()
    kinds = rig.a.rounds(lambda: [(pvc.a / name).chmod(0o600) for name in names], FILES)
    assert kinds["inodelk"] + kinds.get("release", 0) < 1.7
    for name in names:  # it would wait for a lock that has stayed
        (pvc.a / name).chmod(0o640)
        (pvc.b / name).chmod(0o644)
    assert {state(copy)[0] for name in names for copy in pvc.copies(name).values()} == {0o644}
