"""A copy costs what has changed, and survives faults of its controller and of the bricks."""

import errno
import os
import subprocess
import sys
from contextlib import ExitStack, closing
from functools import partial

import pytest
from gluster_sidecar.claims.copies.engine import on_bricks, steps
from gluster_sidecar.claims.copies.engine.tree_copy import TreeCopy
from gluster_sidecar.claims.copies.engine.writer import BricksChangedError
from gluster_sidecar.claims.store.bricks import Bricks
from gluster_sidecar.claims.store.meter import Meter

from lab.releases import NEWEST
from tests.effort import THOROUGH
from tests.files import described
from tests.integration.bare import add_set, bricks_away, heal, power_on
from tests.integration.claims.claim_writers import IN_ORDER, PAGES, SCRIBBLER, check_order, writing
from tests.integration.claims.provisioned import MIB, A, B, claims_on
from tests.integration.commands import wait_for
from tests.integration.rebalance.moves import has_ended
from tests.integration.sharing.pools import cut_off, requests
from tests.random_changes import change, copy_beside_changes
from tests.releases import source

pytestmark = pytest.mark.lab
NODES, SIZE = (1, 2, 3), 256 * MIB


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("copies"), "1x3", disk_size="4G") as claims:
        yield claims


class Copy:
    """Of a new claim, pass by pass. Pods see that at `files`."""

    def __init__(self, claims):
        self.claim = claims.new(SIZE)
        self.files, folder = claims.path(self.claim, B), claims.provisioner.store.folder(self.claim.id)
        self.source, self.draft = folder / "data", folder / "draft"
        self.draft.mkdir()

    def fill(self, count=60):
        (self.files / "small").mkdir()
        for number in range(count):
            (self.files / f"small/{number}").write_bytes(os.urandom(1000))
        (self.files / "db").write_bytes(os.urandom(16 * MIB))

    def opened(self):
        return closing(TreeCopy(self.source, self.draft / "data", self.draft))

    def change_a_page(self):
        with (self.files / "db").open("r+b") as file:
            os.pwrite(file.fileno(), os.urandom(4096), MIB)
            os.fsync(file.fileno())

    def complete(self, running=None):
        """Returns how many bytes it has read."""
        amounts = []
        with ExitStack() as stack:
            running = running or stack.enter_context(self.opened())
            assert running.has_journal
            assert any(running.make_pass(amounts.append) for _ in range(10))
            running.finish(amounts.append)
        assert described(self.draft / "data") == described(self.source)
        return sum(amounts)


@pytest.fixture
def copy(claims):
    return Copy(claims)


def contents_on(claims, copy, node):
    top = claims.pool.files(node) / f"data/brick/.gluster-claims/{copy.claim.id}/draft/data"
    return {path.relative_to(top): path.read_bytes() for path in top.rglob("*") if path.is_file()}


@pytest.mark.parametrize("seed", range(10 if THOROUGH else 1))
@pytest.mark.thorough
def test_a_copy_follows_random_changes_through_restarts(copy, monkeypatch, seed):
    monkeypatch.setattr(steps, "MOST_TASKS", 4)
    copy_beside_changes(copy.source, copy.draft, seed, partial(change, copy.files))


def test_small_files_are_written_in_batches_and_none_is_synced_alone(claims, copy):
    copy.fill()
    claims.pool.gluster(1, "volume", "profile", "data", "start")
    counts = requests(claims.pool, lambda: claims.snapshot(copy.claim))
    assert max(counts.get(request, 0) for request in ("CREATE", "OPEN", "FSYNC", "SETATTR")) < 30


def test_the_next_controller_copies_only_the_changed_range(copy):
    copy.fill()
    assert copy.complete() == 16 * MIB + 60_000
    copy.change_a_page()
    (copy.files / "db").rename(copy.files / "small/db")
    assert copy.complete() == 4096


COPY_AS_RELEASED = """
import sys
from pathlib import Path
from gluster_sidecar.csi.claims.copy_engine.tree_copy import TreeCopy

running = TreeCopy(*map(Path, sys.argv[1:]))
assert any(running.make_pass(lambda _: None) for _ in range(10))
running.checkpoint()
running.close()
"""


@pytest.mark.thorough
def test_a_copy_goes_on_from_a_checkpoint_of_the_last_release(copy):
    copy.fill()
    command = [sys.executable, "-c", COPY_AS_RELEASED, copy.source, copy.draft / "data", copy.draft]
    subprocess.run(command, cwd=source(NEWEST) / "sidecar", check=True)
    copy.change_a_page()
    assert copy.complete() == 4096


def test_a_busy_file_is_copied_about_once(claims, copy, monkeypatch):
    copy.fill(0)
    amounts, pread, ask = [], os.pread, on_bricks.copy
    monkeypatch.setattr(
        on_bricks, "copy", lambda *asked: (done := ask(*asked)) and (amounts.append(done.bytes_read) or done)
    )
    monkeypatch.setattr(os, "pread", lambda fd, size, at: amounts.append(size) or pread(fd, size, at))
    with writing(claims.pool, B, claims.inside(copy.claim), PAGES, "pages"):
        claims.snapshot(copy.claim)
    assert 1 <= sum(amounts) / (16 * MIB) < 1.3


def test_pods_cannot_ask_the_bricks(copy):
    with pytest.raises(OSError, match=os.strerror(errno.EOPNOTSUPP)):
        Bricks(copy.files).sets()


@pytest.mark.thorough
def test_a_writer_that_outruns_the_copy_is_slowed(claims, copy, monkeypatch):
    copy.fill(0)
    monkeypatch.setattr(claims.provisioner.copies.throttle, "_rate", 4e6)
    holds, set_terms = [], Meter.set

    def record_holds(meter, **terms):
        set_terms(meter, **terms)
        if "hold" in terms:
            holds.append(bool(terms["hold"]))

    monkeypatch.setattr(Meter, "set", record_holds)
    with (
        writing(claims.pool, A, claims.inside(copy.claim), SCRIBBLER, "scribbler"),
        writing(claims.pool, B, claims.inside(copy.claim), IN_ORDER, "in-order"),
    ):
        reached = check_order(claims.path(claims.snapshot(copy.claim)))
        assert any(holds), "the writers were never paused"
        assert not holds[-1], "the last pause was not ended"
        wait_for("the writers go on", lambda: int((copy.files / "z/second").read_bytes()) > reached)


@pytest.mark.thorough
def test_a_write_that_misses_the_copy_from_which_it_reads(claims, copy):
    copy.fill(0)
    with copy.opened() as running:
        running.make_pass(lambda _: None)
        with cut_off(claims.pool, B, 1):
            copy.change_a_page()
            copy.complete(running)
            assert (copy.draft / "data/db").read_bytes() == (copy.files / "db").read_bytes()
    claims.await_bricks()
    heal(claims.pool, *NODES)


@pytest.mark.thorough
def test_one_of_three_bricks_restarts_and_nothing_is_copied_again(claims, copy):
    copy.fill()
    copy.complete()
    with bricks_away(claims.pool, A, [1], "brick"):
        copy.change_a_page()
        assert copy.complete() == 4096
    claims.await_bricks()
    assert copy.complete() == 0
    heal(claims.pool, *NODES)


@pytest.mark.thorough
@pytest.mark.parametrize("cut", [(2,), NODES], ids=["one", "all"])
def test_a_power_cut_before_or_after_the_sync_loses_nothing(claims, copy, cut):
    def cut_power():
        claims.pool.cut_power(*cut)
        power_on(claims.pool, *cut)
        claims.await_bricks()

    copy.fill()
    copy.change_a_page()  # or its next fsync would report the cut
    with copy.opened() as running:
        running.checkpoint()
        running.make_pass(lambda _: None)
        cut_power()
        with pytest.raises(BricksChangedError):
            running.checkpoint()
    copy.change_a_page()
    try:
        copy.complete()
    except FileExistsError:
        # No sidecar compares the copies here, so a listing can lack a name that another copy has kept. The
        # controller starts again after such an error.
        copy.complete()
    heal(claims.pool, *NODES)
    expected = contents_on(claims, copy, 1)
    cut_power()
    assert [contents_on(claims, copy, node) == expected for node in NODES[:2]] == [True] * 2


@pytest.mark.thorough
def test_a_growth_and_its_rebalance_tear_nothing(claims, copy):
    copy.fill(600)
    copy.complete()
    with writing(claims.pool, B, claims.inside(copy.claim), IN_ORDER, "in-order"):
        add_set(claims.pool, NODES, "second")
        claims.pool.gluster(1, *(rebalance := ("volume", "rebalance", "data")), "start")
        has_run = True
        while has_run:
            snapshot = claims.path(claims.snapshot(copy.claim))
            has_run = not has_ended(claims.pool, rebalance)
            check_order(snapshot)
            assert (snapshot / "db").read_bytes() == (copy.files / "db").read_bytes()
            assert len(os.listdir(snapshot / "small")) == 600
    copy.complete()
