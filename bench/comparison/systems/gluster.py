"""GlusterFS as the product runs it, and as Debian ships it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from gluster_sidecar.contract import mount_options, volume_options

from bench.comparison.systems import OURS, STOCK, THREE, Mounts
from bench.machines import CLIENT, IDLE
from bench.pool import Pool
from lab import rootfs, stock


class Stock(Pool):
    """Plain glusterd, default options and `mount -t glusterfs`."""

    def _boot(self, number: int) -> tuple[str, str]:
        return "", IDLE if number == CLIENT else "glusterd --no-daemon"

    def volume(self, sets: int, copies: int) -> Mounts:
        return _mounted_twice(self, {}, sets, copies)


class Ours(Pool):
    """The product's daemon, the options of a stack with default settings, and the driver's mount options."""

    def mount(self, volume: str, point: str, *options: str) -> None:
        assert not options, "the comparison is of default settings"
        self.inside(CLIENT, "mkdir", "-p", point)
        source = ("--volfile-server=s1", f"--volfile-id=/{volume}")
        self.inside(CLIENT, "glusterfs", *mount_options.arguments(()), *source, point)

    def volume(self, sets: int, copies: int) -> Mounts:
        options = {
            **volume_options.common(copies, arbiter=False),
            **volume_options.DURABILITY["synced"],
            **volume_options.PROFILES["general"],
        }
        return _mounted_twice(self, options, sets, copies)


def volume_name(sets: int, copies: int) -> str:
    return f"{sets}x{copies}"


def _mounted_twice(pool: Pool, options: Mapping[str, str], sets: int, copies: int) -> Mounts:
    volume = volume_name(sets, copies)
    pool.create(volume, options, sets, copies)
    points = (f"/mnt/{volume}-here", f"/mnt/{volume}-there")
    for point in points:
        pool.mount(volume, point)
    return Mounts(pool, pool.gluster("--version").split()[1], *points)


@contextmanager
def ours() -> Iterator[Mounts]:
    with Ours.running(rootfs.image(), THREE) as pool:
        yield pool.volume(sets=1, copies=3)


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
