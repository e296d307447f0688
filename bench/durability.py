"""Compares both settings of `durability` with unpatched GlusterFS, for one writer and for sixteen."""

from __future__ import annotations

import functools
from collections.abc import Callable
from pathlib import Path
from typing import Final
from uuid import uuid4

from gluster_sidecar.contract.volume_options import COMMON, DURABILITY

from bench import table
from bench.comparison.systems import STOCK
from bench.pool import Pool

SCRIPT: Final = Path(__file__).parent / "changes.py"
WRITERS: Final = (1, 16)
FILES: Final = 320


def rates(pool: Pool, volume: str, writers: int) -> dict[str, float]:
    with pool.mounted(volume) as here:
        return pool.run_script(SCRIPT, f"{here}/{uuid4()}", str(writers), str(FILES))


def compare(unpatched: Pool, ours: Pool, rounds: int, say: Callable[[str], None]) -> None:
    """Prints the rates of `ours` relative to `unpatched`, which gets GlusterFS's default options."""
    unpatched.create(STOCK, {})
    pools = {STOCK: unpatched}
    for name in ("synced", "acknowledged"):
        ours.create(name, {**COMMON, **DURABILITY[name]})
        pools[name] = ours
    for writers in WRITERS:
        variants = {name: functools.partial(rates, pool, name, writers) for name, pool in pools.items()}
        found = table.in_turn(rounds, variants)
        title = f"Writers: {writers}, median of {rounds} rounds:"
        say("\n".join([title, *table.lines("operations a second", 1.0, found), ""]))
