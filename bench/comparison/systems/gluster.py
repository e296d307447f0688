"""GlusterFS as the product runs it, as its last release did, and as Debian ships it."""

from __future__ import annotations

import json
import os
import shutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Final

from gluster_sidecar.contract import ENCRYPTION_FOLDER

from bench.comparison.systems import OURS, STOCK, THREE, Mounts, as_driver, await_mount
from bench.machines import CLIENT, IDLE
from bench.pool import ROOT, Pool
from lab import releases, rootfs, stock
from lab.errors import LabError
from lab.tools import cache
from tests.integration.default_stack import SETS
from tests.integration.machines import write_keys

DRIVER: Final = "/run/as_driver.py"


class Stock(Pool):
    """Plain glusterd, default options and `mount -t glusterfs`."""

    def _boot(self, number: int) -> tuple[str, str]:
        return "", IDLE if number == CLIENT else "glusterd --no-daemon"

    def volume(self, sets: int, copies: int) -> Mounts:
        volume = volume_name(sets, copies)
        self.create(volume, {}, sets, copies)
        mounts = _mounts(self, volume)
        for point in (mounts.here, mounts.there):
            self.mount(volume, point)
        return mounts


class Ours(Pool):
    """The product's daemon, the options of a default stack, and a claim that the driver's code mounts."""

    def volume(self, sets: int, copies: int, claims: int = 1) -> Mounts:
        volume = volume_name(sets, copies)
        program = self._checkout() / Path(as_driver.__file__).relative_to(ROOT)
        shutil.copy(program, self.seen_from_here(DRIVER))
        driver = ("env", "PYTHONDONTWRITEBYTECODE=1", f"CLAIMS={claims}", "python3", DRIVER)
        layout = (str(copies), *(["witnesses"] if self.has_witnesses else []))
        self.create(volume, json.loads(self.inside(CLIENT, *driver, "options", *layout)), sets, copies)
        mounts = _mounts(self, volume)
        self.spawn(CLIENT, *driver, "hold", volume, mounts.here, mounts.there)
        try:
            for number in range(claims):
                await_mount(self, mounts.of_claim(number).there)
        except LabError as error:
            error.add_note(self.inside(CLIENT, "cat", "/var/log/spawned"))
            raise
        space = os.statvfs(self.seen_from_here(mounts.here))
        assert space.f_blocks * space.f_frsize == as_driver.CLAIM_BYTES, "the claim's limit is not in force"
        points = (mounts.here, mounts.there)
        return replace(mounts, clients=tuple(str(as_driver.PLACE / Path(point).name) for point in points))


class Default(Ours):
    """What users get: TLS, and a witness for each pair of copies. It runs on `default_servers`."""

    def start(self) -> None:
        write_keys(self.folder / "tls")
        super().start()

    def _boot(self, number: int) -> tuple[str, str]:
        lines, command = super()._boot(number)
        # With equal host names, each heal daemon would sweep all bricks.
        return f"{lines}\nhostname s{number}\ncp -r {self.folder}/tls .{ENCRYPTION_FOLDER}", command


def default_servers(sets: int) -> tuple[int, ...]:
    """Returns the nodes of each set, in the volume's order.

    >>> default_servers(2)
    (1, 2, 1001, 3, 4, 1002)
    """
    return tuple(node for nodes in SETS[:sets] for node in nodes)


class Released(Ours):
    """Runs on `released_image`, with that release's own options and driver."""

    def _checkout(self) -> Path:
        return releases.source(releases.NEWEST)


def released_image() -> Path:
    """Returns the last release's image as a folder. Raises LabError."""
    archive = releases.image_archive(releases.NEWEST, lambda line: print(line, file=sys.stderr))
    target = cache.folder("released-rootfs", archive.parent.name)
    return cache.obtain(target, lambda draft: rootfs.unpack(archive, draft))


def volume_name(sets: int, copies: int) -> str:
    return f"{sets}x{copies}"


def _mounts(pool: Pool, volume: str) -> Mounts:
    return Mounts(pool, pool.gluster("--version").split()[1], f"/mnt/{volume}-here", f"/mnt/{volume}-there")


@contextmanager
def ours() -> Iterator[Mounts]:
    with Ours.running(rootfs.image(), THREE) as pool:
        yield pool.volume(sets=1, copies=3)


@contextmanager
def default(sets: int = 1) -> Iterator[Mounts]:
    with Default.running(rootfs.image(), default_servers(sets)) as pool:
        yield pool.volume(sets, copies=2)


@contextmanager
def released() -> Iterator[Mounts]:
    with Released.running(released_image(), THREE) as pool:
        yield replace(pool.volume(sets=1, copies=3), version=releases.NEWEST)


@contextmanager
def unpatched() -> Iterator[Mounts]:
    with Stock.running(stock.rootfs(), THREE) as pool:
        yield pool.volume(sets=1, copies=3)


@contextmanager
def both(servers: int) -> Iterator[dict[str, Ours | Stock]]:
    """Yields a pool of each kind, without volumes."""
    numbers = tuple(range(1, servers + 1))
    with Ours.running(rootfs.image(), numbers) as one, Stock.running(stock.rootfs(), numbers) as other:
        yield {OURS: one, STOCK: other}
