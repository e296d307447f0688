"""A folder that a client found while a replica set was down works as soon as the set is back.

The tests fail without patches/dht-returned-sets.patch. They hold the folder open, as a working
directory or the mount of a claim does, so the kernel never looks it up again.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from tests.integration.bare import await_bricks, bare, become_peers, bricks_away, mount, start_volume
from tests.integration.commands import wait_for
from tests.integration.pool import Pool
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

MAKER, CLIENT = NODES = (1, 2)
NAMES = {str(number) for number in range(20)}
"""Enough for some to belong on each set."""


def rename(old: Path, new: Path) -> None:
    old.rename(new)
    old.touch()


CREATIONS: dict[str, Callable[[Path, Path], None]] = {
    "create": lambda _, new: new.touch(),
    "mkdir": lambda _, new: new.mkdir(),
    "mknod": lambda _, new: os.mkfifo(new),
    "symlink": os.symlink,
    "link": os.link,
    "rename": rename,
}
"""Each takes a file that exists and the new name."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    with bare(tmp_path_factory.mktemp("returned"), *NODES) as pool:
        become_peers(pool, *NODES)
        start_volume(pool, *NODES, folders="ab")
        for node in NODES:
            mount(pool, node, bricks=4)
        yield pool


@contextmanager
def held(pool: Pool, name: str) -> Iterator[Path]:
    """Opens a folder on the client, and yields a path that leads there without a lookup."""
    folder = os.open(pool.files(CLIENT) / "m" / name, os.O_PATH)
    try:
        yield Path(f"/proc/self/fd/{folder}")
    finally:
        os.close(folder)


@pytest.fixture(scope="module")
def folders(pool: Pool) -> Iterator[dict[str, Path]]:
    """Yields a folder with the file `old` for each of the `CREATIONS`. The client opened it in an outage."""
    for name in CREATIONS:
        pool.shell(MAKER, f"mkdir /m/{name} && touch /m/{name}/old")
    with ExitStack() as later:
        with bricks_away(pool, CLIENT, NODES, "b"):
            opened = {name: later.enter_context(held(pool, name)) for name in CREATIONS}
        yield opened


@pytest.mark.parametrize("how", CREATIONS)
def test_every_name_can_be_created(pool: Pool, folders: dict[str, Path], how: str) -> None:
    for name in NAMES:
        CREATIONS[how](folders[how] / "old", folders[how] / name)
    assert sorted(os.listdir(folders[how])) == sorted({"old", *NAMES})
    assert NAMES & set(os.listdir(pool.files(MAKER) / "data/b" / how)), "some belong on the returned set"


def test_the_volume_may_change_during_the_outage(pool: Pool) -> None:
    """The client then builds a new graph, and finds the folder again by its GFID."""

    def has_new_graph() -> bool:
        """Until the kernel's names of the old `.meta` expire, the missing set might have their GFIDs."""
        translators = pool.shell(CLIENT, "ls /m/.meta/graphs/active/ || true")
        return "data-dht" in translators and "open-behind" not in translators

    pool.shell(MAKER, "mkdir /m/changed")
    with held(pool, "changed") as folder:
        with bricks_away(pool, CLIENT, NODES, "b"):
            pool.gluster(MAKER, "volume", "set", "data", "performance.open-behind", "off")
            wait_for("a new graph", has_new_graph)
            with pytest.raises(OSError, match="not connected"):
                (folder / "early").touch()
        for name in NAMES:
            (folder / name).touch()
        assert set(os.listdir(folder)) == NAMES


def test_a_client_may_mount_during_the_outage(pool: Pool) -> None:
    """The client has the top folder's attributes cached, here for the whole test."""
    with bricks_away(pool, MAKER, NODES, "b"):
        pool.shell(
            CLIENT, f"umount -l /m && mount -t glusterfs -o attribute-timeout=600 {host(MAKER)}:/data /m"
        )
    await_bricks(pool, CLIENT, 4)
    for name in NAMES:
        (pool.files(CLIENT) / "m" / name).mkdir()
    assert set(os.listdir(pool.files(MAKER) / "m")) >= NAMES
