"""Times a first and a later snapshot, a clone and a backup on both file systems (`make bench`, `snapshots`).

The copies run at the default `copyRate`. The large files need seven times their size on this machine's disk.
"""

from __future__ import annotations

import os
import random
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.copies.engine.writer import Writer
from gluster_sidecar.claims.copies.runner import Throttle
from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract.claims import DATA, FOLDER
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.operations.backup.staging import Upload

from bench.comparison import source_tree
from bench.comparison.turns import Choice
from lab.errors import LabError
from lab.trees import work_folder
from tests.integration.backup.backups import Site, site_on
from tests.integration.claims.provisioned import MIB, wanted
from tests.integration.claims.series import save, seal

FILES: Final = (10_000, 100_000)
MEBIBYTES: Final = 10 << 10
LARGE_FILES: Final = 100
FILE_SYSTEMS: Final = ("ext4", "xfs")
COPY_RATE: Final = 100e6
CHANGED: Final = 0.01
"""The share of the files that change between the snapshots."""
SMALL_BYTES: Final = 32 << 10
"""More than a small file takes on average, with its name."""

Costs = dict[str, tuple[float, float]]
"""The seconds of each step, and the MiB that it takes on one disk."""


def report(say: Callable[[str], None], choice: Choice) -> None:
    """Raises LabError."""
    if unknown := {*choice.systems} - {*FILE_SYSTEMS}:
        raise LabError(f"{min(unknown)} is no file system; known are {', '.join(FILE_SYSTEMS)}")
    mebibytes = choice.mebibytes or MEBIBYTES
    loads = {
        f"{files:,} small files": (files * SMALL_BYTES, partial(_write_small, files))
        for files in ((choice.files,) if choice.files else FILES)
    } | {f"{mebibytes:,} MiB in large files": (mebibytes * MIB, partial(_write_large, mebibytes))}
    say("| PVC | file system | step | seconds | MiB on each disk |\n" + "|---" * 5 + "|")
    for load in choice.rows(loads):
        size, write = loads[load]
        for file_system in choice.systems or FILE_SYSTEMS:
            disks = {"file_system": file_system, "disk_size": f"{(4 * size >> 30) + 8}G"}
            with work_folder() as folder, site_on(folder, "1x3", **disks) as site:
                for step, (seconds, taken) in _measure(site, 2 * size, partial(write, folder)).items():
                    say(f"| {load} | {file_system} | {step} | {seconds:.1f} | {taken:.0f} |")
    say("")


def _write_small(files: int, scratch: Path, top: Path) -> None:
    source_tree.write(local := scratch / "tree", files)
    Upload(Writer(top), local, top).run()


def _write_large(mebibytes: int, scratch: Path, top: Path) -> None:
    count = min(LARGE_FILES, mebibytes)
    for number in range(count):
        with (top / str(number)).open("wb") as file:
            file.writelines(os.urandom(MIB) for _ in range(number, mebibytes, count))


def _measure(site: Site, quota: int, write: Callable[[Path], None]) -> Costs:
    backups, provisioner = site.backups(rate=100_000), site.claims.provisioner
    provisioner.copies.throttle = Throttle(COPY_RATE)
    claim, _ = backups.claim("files", quota)
    write(top := provisioner.store.folder(claim.uid) / DATA)
    Meter(top.parent).set(base=tree.usage(top))
    snapshots = list[Record]()

    def take() -> None:
        snapshots.append(_copy(site, wanted(quota, is_snapshot=True, source=claim.uid)))

    costs = _costs(site, {"first snapshot": take})
    paths = sorted(top.joinpath(*one.names, name) for one in tree.walk(top, bool) for name in one.files)
    for path in random.Random(0).sample(paths, max(1, round(CHANGED * len(paths)))):
        save(path, b"changed")
    # The daemons would have done this long before the next snapshot.
    for brick in (site.claims.pool.files(node) / "data/brick" for node in (1, 2)):
        seal(brick, filter(Path.is_file, (brick / FOLDER).glob(f"*/{DATA}/**/*")))
    later: Mapping[str, Callable[[], object]] = {
        "later snapshot": take,
        "clone": lambda: _copy(site, wanted(quota, source=snapshots[-1].id)),
        "backup": backups.run,
    }
    return costs | _costs(site, later)


def _copy(site: Site, request: Record) -> Record:
    while True:
        try:
            made: Record = site.claims.provisioner.create(request, 60)
        except Refusal as refusal:
            if refusal.code is not Code.ABORTED:
                raise LabError(str(refusal)) from refusal
        else:
            return made


def _costs(site: Site, steps: Mapping[str, Callable[[], object]]) -> Costs:
    def free() -> int:
        os.sync()
        disk = os.statvfs(site.claims.pool.files(1) / "data")
        return disk.f_bfree * disk.f_frsize

    costs: Costs = {}
    for name, step in steps.items():
        before, began = free(), time.monotonic()
        step()
        costs[name] = (time.monotonic() - began, (before - free()) / MIB)
    return costs
