"""Cuts the power after every short sequence of operations, and checks the result against the guarantees.

`CUT_SEQUENCES=all` runs all sequences for each kind of cut. A number runs that many, evenly spaced. The
cases are independent, so `-n` runs them side by side. In `test_unclean.py`, the cut hits a running writer.

Many sequences share one cut. A sync commits the whole journal, and so also covers all earlier sequences. A
batch therefore has only one kind of fsync: if that kind does not reach the disk, no other hides it. A fault
that shows in a single sequence can still be hidden by the next one.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator
from os.path import dirname

import pytest
from gluster_sidecar.storage_node.daemon import checkpoint, dirty_marking

from chaos import workload
from chaos.check import check
from chaos.journal import Tried
from chaos.loss_windows import Durability, End, Ended, Risk, risks
from chaos.scan import Tree, parse
from chaos.sequences import START, Sequence, after, sequences
from tests.integration.bare import await_bricks
from tests.integration.commands import wait_for
from tests.integration.observations import all_well, come_back, starts
from tests.integration.pool import Pool, running
from tests.integration.power_cuts.roles import CLIENT, COPIES, SET, WITNESS
from tests.integration.writer import copy_of
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

Answers = list[tuple[float, float, str]]
"""The results of `chaos.sequences.run`."""
SLICE = 120
BATCH = 450
"""The most sequences per cut. A journal that fills up commits by itself."""
DISK_SIZE = "4G"
"""The default disk has too few inodes for the folders of all sequences."""
KNOWN = list(sequences())
PROGRAM = "cd /run/chaos-home && PYTHONPATH=. python3 -B -m chaos."
MOUNT = f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m"
CUTS = {
    "of one copy": (End.COPY, (2,)),
    "of one copy and the witness": (End.COPY, (1, WITNESS)),
    "of both copies": (End.SET, COPIES),
    "of the set": (End.SET, SET),
}


def fsync_of(sequence: Sequence) -> str:
    """Returns what the sequence syncs at its end."""
    *_, last = sequence
    if last.kind != "fsync":
        return "nothing"
    files = after(sequence)
    assert files
    return "folder" if not last.path or files.files[files.paths()[last.path]].is_folder else "file"


def moves(sequence: Sequence) -> bool:
    """Whether it moves a name to another folder, which a brick syncs by itself."""
    return any(one.kind == "rename" and dirname(one.path) != dirname(one.to) for one in sequence)


def batches(synced: str) -> Iterator[list[int]]:
    """Yields the numbers of this run's sequences with that kind of fsync. Those that a brick syncs by itself
    come first."""
    count = os.environ.get("CUT_SEQUENCES", str(SLICE))
    many = len(KNOWN) if count == "all" else int(count)
    chosen = [place * len(KNOWN) // many for place in range(many)]
    numbers = [number for number in chosen if fsync_of(KNOWN[number]) == synced]
    numbers.sort(key=lambda number: not moves(KNOWN[number]))
    yield from (numbers[place : place + BATCH] for place in range(0, len(numbers), BATCH))


@pytest.fixture(scope="module", params=["ext4", "xfs"])
def pool(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    folder = tmp_path_factory.mktemp(request.param)
    with running(folder, *SET, CLIENT, file_system=request.param, disk_size=DISK_SIZE) as pool:
        pool.want(*SET, spares=(CLIENT,), grace=3600)
        pool.settled(*SET)
        workload.install(pool.files(CLIENT) / "run/chaos-home")
        yield pool


@pytest.fixture
def mounted(pool: Pool) -> Iterator[None]:
    """Mounts the volume for one case. It first waits for the heals that a failed case may have left."""
    all_well(pool)
    pool.shell(CLIENT, MOUNT)
    yield
    pool.shell(CLIENT, "umount --lazy /m")


def perform(pool: Pool, folder: str, what: str, numbers: list[int]) -> list[Answers]:
    """Runs the sequences through the mount and returns their results."""
    words = f"{PROGRAM}sequences {folder} {what} {' '.join(map(str, numbers))}"
    return list(json.loads(pool.shell(CLIENT, words)))


def await_old(pool: Pool) -> None:
    """Waits until all changes so far are too old for the comparison that follows a cut."""
    old = time.time() + dirty_marking.MARGIN_SECONDS  # noqa: TID251
    notes = [pool.files(node) / "data" / checkpoint.NOTE for node in COPIES]
    wait_for("the disks are synced", lambda: all(json.loads(n.read_text())["until"] > old for n in notes))


def cut(pool: Pool, nodes: tuple[int, ...], before: dict[int, str]) -> float:
    """Cuts the power and waits until the nodes are in sync. Returns a time at which they were off."""
    pool.cut_power(*nodes)
    off = time.monotonic()
    come_back(pool, before, *nodes)
    all_well(pool)
    return off


def seen(pool: Pool, folder: str) -> dict[int, Tree]:
    """Scans the folder through the mount, and returns the tree of each sequence."""
    found = parse(json.loads(pool.shell(CLIENT, f"{PROGRAM}scan /m/{folder}")))
    trees = dict[int, Tree]()
    for path, entry in found.items():
        number, _, name = path.partition("/")
        trees.setdefault(int(number), {})
        if name:
            trees[int(number)][name] = entry
    return trees


def findings(number: int, answers: Answers, allowed: tuple[Risk, ...], found: Tree) -> list[str]:
    """Returns the ways in which the sequence's folder differs from what is `allowed`."""
    tested = KNOWN[number]
    assert [error for _, _, error in answers] == [""] * len(tested), tested
    events = [Tried(1, one, 0) for one in START]
    events += [Tried(at, one, asked) for one, (asked, at, _) in zip(tested, answers, strict=True)]
    verdict = check(events, allowed, found, time.monotonic())
    return [f"{number} {tested}: {said}" for _, said in verdict.findings]


@pytest.mark.usefixtures("mounted")
@pytest.mark.parametrize("synced", ["nothing", "file", "folder"])
@pytest.mark.parametrize("kind", CUTS)
def test_the_surviving_data_matches_the_guarantees(pool: Pool, kind: str, synced: str) -> None:
    what, nodes = CUTS[kind]
    prefix = f"{kind} {synced}".replace(" ", "-")
    folders = {f"{prefix}-{place}": numbers for place, numbers in enumerate(batches(synced))}
    if not folders:
        pytest.skip("CUT_SEQUENCES is too small to reach a sequence with this kind of fsync")
    pool.shell(CLIENT, f"cd /m && mkdir {' '.join(folders)}")
    # After a cut, the copies compare all recent changes. So prepare early, and delete each finished batch.
    for folder, numbers in folders.items():
        perform(pool, f"/m/{folder}", "start", numbers)
    if len(folders) > 1:  # a single batch is compared in less time than this takes
        await_old(pool)
    undone = 0
    for folder, numbers in folders.items():
        await_bricks(pool, CLIENT, len(SET))
        before, since = starts(pool, *SET), time.monotonic()
        for node in nodes:
            pool.stop_syncs(node)
        told = dict(zip(numbers, perform(pool, f"/m/{folder}", "run", numbers), strict=True))
        allowed = tuple(risks(Durability.SYNCED, [Ended(since, cut(pool, nodes, before), what)], ""))
        pool.shell(CLIENT, f"umount /m && {MOUNT}")
        one, other = (copy_of(pool, node, str(folder)) for node in COPIES)
        trees = seen(pool, folder)
        broken = [line for n in numbers for line in findings(n, told[n], allowed, trees.get(n, {}))]
        assert not broken, "\n".join(broken)
        assert one == other
        lost = sum(bool(findings(n, told[n], (), trees[n])) for n in numbers)
        print(f"{folder}: {lost} of {len(numbers)} sequences lost an unsynced change", flush=True)
        undone += lost
        pool.shell(CLIENT, f"rm -r /m/{folder}")
    if what is End.SET and synced == "nothing":
        assert undone, "the cuts lost nothing, so they showed nothing"
