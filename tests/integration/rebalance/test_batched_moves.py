"""Small files move in batches, whole, and as safely as one by one.

The tests fail without patches/rebalance-batches.patch, or guard what it must not break.
"""

from __future__ import annotations

import os
import random
import signal
import stat
import threading
import xml.etree.ElementTree as ET
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from gluster_sidecar.contract.volume_options import COMMON

from tests.effort import THOROUGH, in_search
from tests.integration.bare import await_bricks, bare, heal, remount, set_options, slow_disk
from tests.integration.commands import wait_for
from tests.integration.pool import Pool
from tests.integration.rebalance.move_steps import (
    ACL,
    CLIENT,
    COPY,
    MODE,
    SOURCE,
    STEPS,
    assert_one_plain_file,
    misplaced,
    stopped_batch,
)
from tests.integration.rebalance.moves import (
    AS_USER,
    CLIENTS,
    NODES,
    REBALANCE,
    Folder,
    cut_one_set,
    data_files,
    removal_of,
    run_to_end,
    two_sets,
)
from tests.simulation.pool import host
from tests.waiting import PATIENCE

pytestmark = [pytest.mark.lab]

FILES = 200


def described(folder: Path) -> dict[str, tuple[object, ...]]:
    """Returns all that a move must keep of each file on a brick."""
    return {
        file.name: (
            file.read_bytes(),
            (seen := file.stat()).st_mode,
            (seen.st_uid, seen.st_gid, seen.st_nlink),
            {key: os.getxattr(file, key) for key in os.listxattr(file) if ".afr." not in key},
        )
        for file in folder.iterdir()
    }


@pytest.mark.parametrize("kind", ["3 arbiter 1", *in_search(pytest.param("2", marks=pytest.mark.thorough))])
def test_small_files_move_whole_and_with_few_requests(tmp_path: Path, kind: str) -> None:
    copies = range(int(kind[0]))
    staying, leaving = ([f"{host(1)}:/data/{one}{copy}" for copy in copies] for one in "ab")
    with bare(tmp_path, 1) as pool:
        pool.gluster(1, "volume", "create", "data", "replica", *kind.split(), *staying, *leaving, "force")
        set_options(pool, COMMON)
        pool.gluster(1, "volume", "start", "data")
        pool.shell(1, f"mkdir /m && mount -t glusterfs -o acl {host(1)}:/data /m")
        await_bricks(pool, 1, 2 * len(copies))
        folder, disk = pool.files(1) / "m/small", pool.files(1) / "data"
        folder.mkdir()
        for number in range(FILES):
            (file := folder / str(number)).write_bytes(os.urandom(number * 600))
            os.chown(file, 1000, number)
            os.setxattr(file, *(("user.note", b"kept") if number % 2 else ("system.posix_acl_access", ACL)))
        os.setxattr(folder, "system.posix_acl_default", ACL)
        times = {file.name: file.stat().st_mtime_ns for file in folder.iterdir()}
        before = [described(disk / f"a{copy}/small") | described(disk / f"b{copy}/small") for copy in copies]
        for name in os.listdir(disk / "b0/small") if "arbiter" in kind else ():
            before[2][name] = (b"", *before[0][name][1:])  # an arbiter lacked the time of the last write
        moving = len(os.listdir(disk / "b0/small"))

        pool.gluster(1, "volume", "profile", "data", "start")
        run_to_end(pool, ("volume", "remove-brick", "data", *leaving))
        profile = ET.fromstring(pool.gluster(1, "--xml", "volume", "profile", "data", "info"))
        requests = sum(
            int(one.findtext("hits", ""))
            for one in profile.iterfind(".//cumulativeStats//fop")
            if one.findtext("name") not in ("RELEASE", "RELEASEDIR", "FORGET")
        )
        assert requests / moving / len(copies) < 40
        for copy in copies:
            assert os.listdir(disk / f"b{copy}/small") == []
            now = described(disk / f"a{copy}/small")
            for name in times:
                assert now[name] == before[copy][name]
        remount(pool, 1, bricks=2 * len(copies))
        assert {file.name: file.stat().st_mtime_ns for file in folder.iterdir()} == times


@pytest.mark.thorough
def test_files_that_are_in_use_lose_nothing(tmp_path: Path) -> None:
    """Two machines append to files and read them, while a shrink and a growth move them without rests."""
    names, stop = [str(number) for number in range(1000 if THOROUGH else 300)], threading.Event()

    def use(folder: Path) -> Counter[str]:
        appended = Counter[str]()
        while not stop.is_set():
            written, read, seen = random.sample(names, 3)
            with (folder / written).open("a") as file:
                file.write("x")
            appended[written] += 1
            assert (folder / read).read_text().rstrip("x") == read
            assert stat.S_IMODE((folder / seen).stat().st_mode) == 0o644
        return appended

    with (
        two_sets(tmp_path, {"cluster.rebal-throttle": "aggressive"}) as pool,
        ThreadPoolExecutor() as threads,
    ):
        folders = [pool.files(client) / "m" for client in CLIENTS]
        for name in names:
            (folders[0] / name).write_text(name)
        users = [threads.submit(use, folder) for folder in folders * 2]
        removal = removal_of(COPY)
        try:
            run_to_end(pool, removal)
            pool.gluster(1, *removal, "stop")
            run_to_end(pool, REBALANCE, "force")
        finally:
            stop.set()
        appended = sum((user.result() for user in users), Counter[str]())
        for name in names:
            assert (folders[0] / name).read_text() == name + "x" * appended[name]
        assert sorted(os.listdir(folders[0])) == sorted(names)


@pytest.fixture(scope="module")
def slow(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    """Each step of a batch is a getxattr. The delay lets a test stop the mover between two."""
    with two_sets(tmp_path_factory.mktemp("batches"), slow_disk("getxattr,unlink", 0.3)) as pool:
        yield pool


@pytest.fixture
def folder(slow: Pool, request: pytest.FixtureRequest) -> Iterator[Folder]:
    name = "".join(filter(str.isalnum, request.node.name))
    folder = misplaced(slow, name, f"echo data > $F && chmod {MODE:o} $F && sync $F")
    yield folder
    slow.shell(CLIENT, f"rm -r /m/{name}")


@pytest.mark.thorough
@pytest.mark.parametrize("step", STEPS)
def test_a_file_is_whole_after_its_mover_has_died(folder: Folder, step: str) -> None:
    with stopped_batch(folder, step, signal.SIGKILL):
        pass
    assert folder.run(CLIENT, "echo more >> $F && sync $F && ls") == f"{folder.file}\n"
    assert_one_plain_file(folder, "data\nmore\n")


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("change", "contents"),
    [
        ('flock -n $F sh -c "echo more >> $F"', ["data\nmore\n"]),
        ("python3 -c \"import os; os.truncate('$F', 2)\"", ["da"]),
        ("mv $F new", ["data\n"]),
        ("rm $F", []),
    ],
    ids=["append", "truncate", "mv", "rm"],
)
def test_a_change_during_a_batch_is_kept(folder: Folder, change: str, contents: list[str]) -> None:
    with stopped_batch(folder, "the source is marked", signal.SIGCONT):
        waiting = folder.start(CLIENT, f"{AS_USER} {change}")
    assert waiting.wait(PATIENCE) == 0
    assert [file.read_text() for file in data_files(folder)] == contents * 2


@pytest.mark.thorough
@pytest.mark.parametrize("node", [SOURCE[1], COPY[1]], ids=["source", "copy"])
def test_a_brick_that_dies_during_a_batch_is_healed(folder: Folder, node: int) -> None:
    pool = folder.pool
    brick = pool.host_pid(node, "glusterfsd")
    with stopped_batch(folder, "the source is marked", signal.SIGCONT):
        os.kill(brick, signal.SIGKILL)
    folder.run(CLIENT, "echo more >> $F && sync $F")
    pool.gluster(1, "volume", "start", "data", "force")
    await_bricks(pool, CLIENT, len(NODES))
    heal(pool, *NODES)
    assert folder.run(CLIENT, "ls") == f"{folder.file}\n"
    assert_one_plain_file(folder, "data\nmore\n")


@pytest.mark.thorough
@pytest.mark.parametrize("cut", [SOURCE, COPY], ids=["source", "copy"])
def test_a_batch_survives_a_power_cut(folder: Folder, cut: tuple[int, ...]) -> None:
    run_to_end(folder.pool, REBALANCE, "force")
    assert data_files(folder) == [folder.on(node) / folder.file for node in COPY]
    cut_one_set(folder.pool, cut)

    def is_unmarked() -> bool:
        """The last step is not synced. A listing repeats it once it gets the mover's locks."""
        assert folder.run(CLIENT, "ls && cat $F") == f"{folder.file}\ndata\n"
        return ".dht." not in str([*map(os.listxattr, data_files(folder))])

    wait_for("the marks are gone", is_unmarked)
    assert_one_plain_file(folder, "data\n")
