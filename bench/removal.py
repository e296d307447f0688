"""How fast a deleted PVC is removed, beside the last release (`make bench`, `removal`)."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from typing import Any, Final

from gluster_sidecar.contract.claims import DATA, OnDelete, Parameters
from gluster_sidecar.contract.volume_options import DURABILITY
from gluster_sidecar.csi.claims import housekeeping
from gluster_sidecar.csi.claims.removal import Removals

from bench.sidecars import scratch
from lab import releases
from tests.integration.claims import provisioned as harness

COUNTS: Final = (20_000, 200_000)
PAUSE_SECONDS: Final = 0.2
"""The controller's, between two rounds."""
RELEASED_SECONDS: Final = 180
"""The last release removes file after file, so a longer run tells no more."""
RELEASED: Final = """
import sys, time
from pathlib import Path
from gluster_sidecar.csi.claims.store import Store

(store := Store(Path(sys.argv[1]))).load()
began = time.monotonic()
store.remove(next(record for record in store.all() if record.id == sys.argv[2]))
print(time.monotonic() - began)
"""


def report(say: Callable[[str], None], counts: Sequence[int] = COUNTS, layout: str = "1x3") -> None:
    """Raises LabError."""
    options = dict(DURABILITY["acknowledged"])
    with scratch() as folder, harness.claims_on(folder, layout, options, disk_size="16G") as claims:
        for count in counts:
            old = _released_rate(claims, count)
            new = count / _seconds(claims, _deleted(claims, count))
            say(
                f"{count:,} files, ten in a folder, {layout}: {new:,.0f} removed a second, and {old:,.0f} by"
                f" the last release; {new / old:.1f} to 1"
            )


def _released_rate(claims: harness.Claims, count: int) -> float:
    store, claim = claims.provisioner.store, _deleted(claims, count)
    command = [sys.executable, "-c", RELEASED, str(store.root), claim.id]
    checkout = releases.source(releases.NEWEST) / "sidecar"
    try:
        rate = count / float(subprocess.check_output(command, cwd=checkout, timeout=RELEASED_SECONDS))
    except subprocess.TimeoutExpired:
        left = sum(len(files) for _, _, files in os.walk(store.folder(claim.id) / DATA))
        rate = (count - left) / RELEASED_SECONDS
    store.load()
    _seconds(claims, claim)  # for what is left
    return rate


def _deleted(claims: harness.Claims, count: int) -> Any:
    claim = claims.new(1 << 40, parameters=Parameters(on_delete=OnDelete.REMOVE))
    harness.fill_tree(claims.provisioner.store.folder(claim.id) / DATA, count)
    claims.provisioner.delete(claim.id, is_snapshot=False)
    return claim


def _seconds(claims: harness.Claims, claim: Any) -> float:
    removals, began = Removals(claims.provisioner.store), time.monotonic()
    housekeeping.start_removals(claims.provisioner, 0, removals.start)
    while claim.id in removals.progress():
        time.sleep(PAUSE_SECONDS)
        removals.round()
    return time.monotonic() - began
