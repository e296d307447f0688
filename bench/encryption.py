"""Measures the cost of the packet filter and of encryption, by switching each on and off for one volume."""

from __future__ import annotations

import functools
import json
import secrets
from collections.abc import Callable
from pathlib import Path
from typing import Final

from gluster_sidecar.common.firewall.rules import for_kube_nodes, parse, removal
from gluster_sidecar.contract import ENCRYPTION_FOLDER, Stage
from gluster_sidecar.contract.volume_options import COMMON

from bench import fio, table
from bench.machines import CLIENT, SERVERS
from bench.pool import Pool

VOLUME: Final = "data"
FILES: Final = 400
SCRIPT: Final = Path(__file__).parent / "small_files.py"
KEYS: Final = """
import json
from gluster_sidecar.common.tls.certificates import new_authority, new_certificate

authority = new_authority("bench")
print(json.dumps([authority.certificate, "".join(new_certificate(authority, "machine"))]))
"""
_OPEN: Final = removal("bench")
_FILTERED: Final = for_kube_nodes("bench", parse(["10.9.1.0/28"]))
_LAYERS: Final = {
    "neither": (_OPEN, Stage.OFFERED),
    "filter": (_FILTERED, Stage.OFFERED),
    "TLS": (_OPEN, Stage.USED),
    "both": (_FILTERED, Stage.USED),
}


def compare(pool: Pool, rounds: int, say: Callable[[str], None]) -> None:
    """The client decides whether to use TLS, because the bricks accept both kinds of connection here."""
    trusted, own = json.loads(pool.inside(SERVERS[0], "python3", "-", text=KEYS))
    for number in (*SERVERS, CLIENT):
        pool.inside(number, "mkdir", "-p", f"{ENCRYPTION_FOLDER}/plain")
        for name, text in {"ca.pem": trusted, "own.pem": own, "stage": str(Stage.OFFERED)}.items():
            pool.inside(number, "tee", f"{ENCRYPTION_FOLDER}/{name}", text=text)
    pool.create(VOLUME, COMMON)

    def through(kind: str, measure: Callable[[Pool], dict[str, float]]) -> dict[str, float]:
        rules, stage = _LAYERS[kind]
        for number in SERVERS:
            pool.inside(number, "nft", "--file", "-", text=rules)
        pool.inside(CLIENT, "tee", f"{ENCRYPTION_FOLDER}/stage", text=str(stage))
        return measure(pool)

    for title, unit, scale, measure in (
        ("Small files (4 KiB), one process", "operations a second", 1.0, _small_files),
        ("Large files", "MB/s", 1e6, _large_files),
    ):
        found = table.in_turn(rounds, {k: functools.partial(through, k, measure) for k in _LAYERS})
        say("\n".join([f"{title}, median of {rounds} rounds:", *table.lines(unit, scale, found), ""]))


def _small_files(pool: Pool) -> dict[str, float]:
    """Works in a new folder, through two clients with empty caches."""
    folder = secrets.token_hex(4)
    with pool.mounted(VOLUME, "here") as here, pool.mounted(VOLUME, "there") as there:
        pool.inside(CLIENT, "mkdir", f"{here}/{folder}")
        return pool.run_script(SCRIPT, f"{here}/{folder}", f"{there}/{folder}", str(FILES))


def _large_files(pool: Pool) -> dict[str, float]:
    with pool.mounted(VOLUME) as here:
        return fio.measure(pool.seen_from_here(here))
