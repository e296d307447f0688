"""Provisions and mounts a claim on a machine, with the package of that machine's release.

    python3 as_driver.py options COPIES [witnesses]
    CLAIMS=N python3 as_driver.py hold VOLUME POINT...

`options` prints the volume options of a default stack as JSON. `hold` starts a client for each point,
mounts N new claims through each, and stays. The last release runs its own copy of this file.
"""

from __future__ import annotations

import json
import os
import signal
import sys
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.copies.runner import Copies
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract import claims, homes, volume_options
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.holder import bind_mount
from gluster_sidecar.csi.holder.fuse_client import Client
from gluster_sidecar.csi.holder.targets import client_options

CLAIM_BYTES: Final = 2 << 30
"""Less than half of a disk, or the claim would get no home."""
PLACE: Final = Path("/run/clients")
PATIENCE_SECONDS: Final = 60


def options(copies: int, has_witnesses: bool) -> dict[str, str]:
    return {
        **volume_options.common(copies, arbiter=has_witnesses),
        **volume_options.DURABILITY["synced"],
        **volume_options.PROFILES["general"],
        homes.OPTION: homes.BEGIN,
    }


def claim_point(point: str, number: int) -> str:
    return f"{point}-{number}" if number else point


def hold(volume: str, count: int, points: Sequence[str]) -> None:
    PLACE.mkdir(exist_ok=True)
    uses = [Use("", volume, folder) for folder in _provision(volume, count)]
    for point in points:
        client = _start(Path(point).name, uses[0])
        wanted = {claim_point(point, number): use for number, use in enumerate(uses)}
        for shown in bind_mount.ask(client.place, wanted, [*wanted], PATIENCE_SECONDS, client.turn).values():
            if shown.refusal:
                raise shown.refusal
    signal.pause()


def _provision(volume: str, count: int) -> list[str]:
    """Returns the new claims' folders."""
    controller = _start(f"{volume}-controller", Use("", volume, claims.FOLDER))
    (root := controller.place / claims.FOLDER).mkdir()
    store = Store(root)
    store.load()
    provisioner = Provisioner(store, Copies(store, 1, _now, lambda: True), 0, _now)
    wanted = (Record(f"pvc-bench-{number}", CLAIM_BYTES, _now()) for number in range(count))
    records = [provisioner.create(record, PATIENCE_SECONDS) for record in wanted]
    controller.stop()
    return [claims.directory(record.id) for record in records]


def _start(key: str, use: Use) -> Client:
    client = Client(key, use.volume, client_options(use), PLACE, Path("/var/log/glusterfs"))
    client.start(["s1"])
    return client


def _now() -> datetime:
    return datetime.now(UTC)  # noqa: TID251


if __name__ == "__main__":
    os.chdir("/")  # it starts outside the machine's root
    if sys.argv[1] == "options":
        print(json.dumps(options(int(sys.argv[2]), "witnesses" in sys.argv)))
    else:
        hold(sys.argv[2], int(os.environ["CLAIMS"]), sys.argv[3:])
