"""What one claim may keep in the client that it shares with others."""

import errno
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial

import pytest
from gluster_sidecar.csi.holder.targets import LIMITING

from tests.integration.claims.provisioned import MIB, A, B, claims_on
from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, held_mount
from tests.integration.sharing.pools import PATIENT

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("budgets"), "1x3", PATIENT) as made:
        yield made


@contextmanager
def client_with(claims, *options):
    """Yields its holder, and a function that returns a claim's folder."""
    with held_mount(claims.pool, A, [f"xlator-option={option}" for option in (LIMITING, *options)]) as holder:
        yield holder, partial(claims.path, place=PLACE)


def error_of(action):
    try:
        action()
    except OSError as error:
        return error.errno
    return 0


def test_a_claim_with_too_many_open_files_opens_no_more_and_others_do(claims):
    greedy, other = claims.new(16 * MIB), claims.new(16 * MIB)
    with client_with(claims, "fuse.open-files=50") as (holder, folder), ExitStack() as files:
        top = folder(greedy)
        opened = [files.enter_context((top / str(number)).open("wb", buffering=0)) for number in range(49)]
        files.enter_context(os.scandir(top))
        for _ in ("before a hand-over", "after it"):
            assert error_of((top / "0").read_bytes) == errno.ENFILE
            assert error_of(lambda: (top / "new").write_text("")) == errno.ENFILE
            assert error_of(lambda: os.listdir(top)) == errno.ENFILE
            assert not (top / "new").exists()
            opened[0].write(b"written")
            (folder(other) / "file").write_text("text")
            assert holder.replace() is None
        assert holder.limits() == [["open-files", 50, greedy.id]] * 2
        opened[0].close()
        wait_for("a close makes room", lambda: not error_of((top / "0").read_bytes))
    assert (claims.path(greedy, B) / "0").read_bytes() == b"written" * 2


def test_listings_that_would_pass_the_limit_together_are_all_whole(claims):
    claim, names = claims.new(16 * MIB), {f"{number:0250}" for number in range(600)}
    with client_with(claims, "fuse.listed-mib=1") as (holder, folder), ExitStack() as handles:
        for name in names:
            (folder(claim) / name).touch()
        listings = [handles.enter_context(os.scandir(folder(claim))) for _ in range(24)]
        halves = [{next(listing).name for _ in range(300)} for listing in listings]
        assert holder.replace() is None
        for half, listing in zip(halves, listings, strict=True):
            assert sorted([*half, *(entry.name for entry in listing)]) == sorted(names)
        assert holder.limits() == []


def test_a_listing_past_the_limit_fails_and_is_never_cut_short(claims):
    greedy, other = claims.new(16 * MIB), claims.new(16 * MIB)
    names = {f"{number:0250}" for number in range(400)}
    with client_with(claims, "fuse.listed-mib=1") as (holder, folder), ExitStack() as handles:
        top = folder(greedy)
        for name in names:
            (top / name).touch()

        def list_and_keep():
            handle = os.open(top, os.O_RDONLY)
            handles.callback(os.close, handle)
            entries = handles.enter_context(os.scandir(handle))
            assert {next(entries).name for _ in names} == names

        errors = [error_of(list_and_keep) for _ in range(320)]
        # A listing takes an eighth to a fourth of the limit, and files take 32 times the limit.
        assert (errors[:128], errors[-3:]) == ([0] * 128, [errno.ENOMEM] * 3)
        assert os.listdir(folder(other)) == []
        assert holder.limits() == [["listed-mib", 1, greedy.id]]
        handles.close()
        wait_for("the closes make room", lambda: not error_of(lambda: os.listdir(top)))
        assert set(os.listdir(top)) == names


def test_a_claim_cannot_fill_the_client_with_writes_that_the_bricks_have_not_taken(claims):
    claim, block = claims.new(512 * MIB), os.urandom(MIB // 2)
    with client_with(claims) as (holder, folder), ExitStack() as stack, ThreadPoolExecutor() as pool:
        paths = [folder(claim) / str(number) for number in range(400)]
        files = [stack.enter_context(path.open("wb", buffering=0)) for path in paths]
        for file in files:  # a first write asks the bricks whether the file has capabilities
            file.write(b"x")
        written = []
        brick = claims.pool.host_pid(1, "glusterfsd")
        os.kill(brick, signal.SIGSTOP)
        try:
            result = pool.submit(lambda: [written.append(os.pwrite(f.fileno(), block, 0)) for f in files])
            wait_for("a write waits", lambda: result.done() or holder.has_waiting_write())
            assert 0 < sum(written) <= 64 * MIB
        finally:
            os.kill(brick, signal.SIGCONT)
        result.result()
    assert {(claims.path(claim, B) / path.name).read_bytes() for path in paths} == {block}
