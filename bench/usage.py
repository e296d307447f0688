"""How soon a new controller knows the usage of all PVCs (`make bench`, `usage`)."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from typing import Final

from gluster_sidecar.csi.claims.recount import Recount

from bench.sidecars import scratch
from tests.integration.claims import provisioned as harness

COUNTS: Final = (20, 200)


def report(say: Callable[[str], None], counts: Sequence[int] = COUNTS) -> None:
    """Raises LabError."""
    with scratch() as folder, harness.claims_on(folder, "1x3") as claims:
        store = claims.provisioner.store
        for count in counts:
            for _ in range(count - len(store.all())):
                claims.new(harness.MIB)
            earlier = Recount(store)
            earlier.round()
            earlier.round()
            harness.mount_for(claims.pool, harness.A, store.root.name, "/controller", claims.bricks, ("acl",))
            began = time.monotonic()
            recount = Recount(harness.controller(store.root).store)
            loaded = time.monotonic()
            recount.read()
            known = time.monotonic()
            recount.auditor.watch()
            watched, counted = time.monotonic(), sum(1 for _ in iter(recount.auditor.count, False))
            say(
                f"{len(recount.used)} of {count} PVCs are known after {known - began:.1f} s, of which the"
                f" records take {loaded - began:.1f} s; a look at all signals takes {watched - known:.1f} s;"
                f" {counted} are counted again"
            )
