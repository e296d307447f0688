"""Cuts the power after every short sequence of operations, and checks the result against the guarantees.

`CUT_SEQUENCES=all` runs all sequences for each kind of cut, which takes hours. A number runs that many,
evenly spaced. In `test_unclean.py`, the cut hits a running writer instead.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator

import pytest

from chaos import crew
from chaos.check import check
from chaos.journal import Tried
from chaos.promise import Durability, End, Ended, risks
from chaos.scan import Tree, parse
from chaos.sequences import START, sequences
from tests.integration.pool import Pool, running
from tests.integration.seen import all_well, come_back, starts
from tests.integration.test_unclean import CLIENT, COPIES
from tests.integration.writer import copy_of
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab]

Answers = list[tuple[float, float, str]]
"""The results of `chaos.sequences.run`."""
BATCH = 150
"""The number of sequences per cut. They finish within one commit interval of the journal."""
KNOWN = list(sequences())
PROGRAM = "cd /run/chaos-home && PYTHONPATH=. python3 -B -m chaos."
CUTS = {"of one copy": (End.COPY, (2,)), "of all copies": (End.SET, COPIES)}


def batches() -> list[list[int]]:
    """Returns the numbers of this run's sequences, in batches."""
    count = os.environ.get("CUT_SEQUENCES", str(BATCH))
    many = len(KNOWN) if count == "all" else int(count)
    numbers = [place * len(KNOWN) // many for place in range(many)]
    return [numbers[place : place + BATCH] for place in range(0, many, BATCH)]


@pytest.fixture(scope="module", params=["ext4", pytest.param("xfs", marks=pytest.mark.thorough)])
def pool(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    with running(tmp_path_factory.mktemp(request.param), *COPIES, CLIENT, file_system=request.param) as pool:
        pool.want(*COPIES, spares=(CLIENT,), grace=3600)
        pool.settled(*COPIES)
        crew.install(pool.files(CLIENT) / "run/chaos-home")
        yield pool


def perform(pool: Pool, folder: str, what: str, numbers: list[int]) -> list[Answers]:
    """Runs the sequences through the mount and returns their results."""
    words = f"{PROGRAM}sequences {folder} {what} {' '.join(map(str, numbers))}"
    return list(json.loads(pool.shell(CLIENT, words)))


def cut(pool: Pool, nodes: tuple[int, ...]) -> tuple[float, float]:
    """Cuts the power and waits until the nodes are in sync. Returns the times before and after the cut."""
    before, since = starts(pool, *COPIES), time.monotonic()
    pool.cut_power(*nodes)
    until = time.monotonic()
    come_back(pool, before, *nodes)
    all_well(pool)
    return since, until


def seen(pool: Pool, folder: str) -> dict[int, Tree]:
    """Scans the folder through a new client, and returns the tree of each sequence."""
    mount = f"mkdir -p /new && mount -t glusterfs {host(1)}:/data /new"
    try:
        pool.shell(CLIENT, mount)
        found = parse(json.loads(pool.shell(CLIENT, f"{PROGRAM}scan /new/{folder}")))
    finally:
        pool.shell(CLIENT, "umount /new")
    trees = dict[int, Tree]()
    for path, entry in found.items():
        number, _, name = path.partition("/")
        trees.setdefault(int(number), {})
        if name:
            trees[int(number)][name] = entry
    return trees


@pytest.mark.parametrize("kind", CUTS)
def test_the_surviving_data_matches_the_guarantees(pool: Pool, kind: str) -> None:
    what, nodes = CUTS[kind]
    for place, numbers in enumerate(batches()):
        folder = f"{kind.replace(' ', '-')}-{place}"
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m && mkdir /m/{folder}")
        perform(pool, f"/m/{folder}", "start", numbers)
        for node in COPIES:
            pool.shell(node, "sync -f /data")
        told = perform(pool, f"/m/{folder}", "run", numbers)
        since, until = cut(pool, nodes)
        pool.shell(CLIENT, "umount /m")
        allowed = tuple(risks(Durability.SYNCED, [Ended(since, until, what)], ""))
        trees, broken = seen(pool, folder), list[str]()
        for number, answers in zip(numbers, told, strict=True):
            tested = KNOWN[number]
            assert len(answers) == len(tested)
            assert not any(error for _, _, error in answers), (tested, answers)
            events = [Tried(1, one, 0) for one in START]
            events += [Tried(at, one, asked) for one, (asked, at, _) in zip(tested, answers, strict=True)]
            for _, finding in check(events, allowed, trees.get(number, {}), time.monotonic()).findings:
                broken.append(f"{number} {tested}: {finding}")
        one, other = (copy_of(pool, node, f"brick/{folder}") for node in COPIES)
        assert not broken, "\n".join(broken)
        assert one == other
