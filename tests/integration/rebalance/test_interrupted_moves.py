"""A file stays on exactly one replica set, wherever its move to another set is interrupted.

The tests fail without patches/rebalance-power-cuts.patch. As in `test_migration.py`, one client
moves a single file. Here each set has machines of its own, so one set can lose power without the other.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import pytest

from tests.integration.bare import remount, slow_disk
from tests.integration.commands import wait_for
from tests.integration.pool import Pool
from tests.integration.rebalance.move_steps import (
    CLIENT,
    COPY,
    MODE,
    MOVER,
    SOURCE,
    STEPS,
    after,
    assert_one_plain_file,
    misplaced,
)
from tests.integration.rebalance.moves import (
    AS_USER,
    MIGRATE,
    NODES,
    Folder,
    cut_one_set,
    data_files,
    stopped_move,
    two_sets,
)

pytestmark = [pytest.mark.lab]

DELAY = slow_disk("fxattrop,setattr", 0.2)
"""Delays each step of the mover by 0.2 s or more, so that a test can stop it between two of them."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    with two_sets(tmp_path_factory.mktemp("moves"), DELAY) as pool:
        yield pool


@pytest.fixture
def name(request: pytest.FixtureRequest) -> str:
    return "".join(filter(str.isalnum, request.node.name))


@pytest.fixture
def folder(pool: Pool, name: str) -> Folder:
    return misplaced(pool, name, f"echo data > $F && chmod {MODE:o} $F && sync $F")


@contextmanager
def mover_dies(folder: Folder, reached: Callable[[], bool]) -> Iterator[None]:
    """Stops the mover as soon as it has `reached` a step, and kills it after the `with` block."""
    try:
        with stopped_move(folder, MOVER, reached, then=signal.SIGKILL):
            yield
    finally:
        remount(folder.pool, MOVER, bricks=len(NODES))


@pytest.mark.parametrize("step", STEPS)
def test_the_next_listing_settles_the_move(folder: Folder, step: str) -> None:
    with mover_dies(folder, after(folder, step)):
        pass
    assert folder.run(CLIENT, f"{AS_USER} ls") == f"{folder.file}\n"
    assert_one_plain_file(folder, "data\n")


def test_an_append_after_an_interrupted_move_is_kept(folder: Folder) -> None:
    with mover_dies(folder, after(folder, "the copy is finished")):
        pass
    folder.run(MOVER, "echo more >> $F && sync $F")
    assert_one_plain_file(folder, "data\nmore\n")


@pytest.mark.parametrize(("change", "names"), [("rm $F", ""), ("mv $F new", "new\n")], ids=["rm", "mv"])
def test_a_name_that_waited_for_the_mover_does_not_come_back(folder: Folder, change: str, names: str) -> None:
    with mover_dies(folder, after(folder, "the copy is finished")):
        waiting = folder.start(CLIENT, f"{AS_USER} {change}")
        wait_for("the client waits for the mover's lock", lambda: is_blocked(folder.pool))
    assert waiting.wait() == 0
    assert folder.run(MOVER, "ls") == names
    assert len(data_files(folder)) == 2 * len(names.split())


def is_blocked(pool: Pool) -> bool:
    """Whether the client has sent a blocking request for a lock."""
    return "INODELK" in pool.shell(CLIENT, "cat /m/.meta/frames").upper()


def test_a_symbolic_link_is_listed_once(pool: Pool, name: str) -> None:
    folder = misplaced(pool, name, "ln -s target $F")
    with mover_dies(folder, lambda: all((folder.on(node) / folder.file).is_symlink() for node in NODES)):
        pass
    assert folder.run(CLIENT, "ls") == f"{folder.file}\n"
    assert [os.readlink(file) for file in data_files(folder)] == ["target"] * 2


@pytest.mark.parametrize(
    "cut", [pytest.param(SOURCE, marks=pytest.mark.thorough), COPY], ids=["source", "copy"]
)
def test_a_finished_move_survives_a_power_cut(pool: Pool, name: str, cut: tuple[int, ...]) -> None:
    """The other set has synced everything. Without the patch, a cut of the copy lost the file."""
    file = misplaced(pool, f"{name}file", f"echo data > $F && chmod {MODE:o} $F && sync $F")
    link = misplaced(pool, f"{name}link", "ln -s target $F")
    for folder in (file, link) if cut == COPY else (link, file):
        folder.run(MOVER, MIGRATE)
    cut_one_set(pool, cut)
    assert file.run(CLIENT, "ls && cat $F") == f"{file.file}\ndata\n"
    assert link.run(CLIENT, "ls && readlink $F") == f"{link.file}\ntarget\n"
    assert_one_plain_file(file, "data\n")
