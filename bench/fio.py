"""Measures large I/O with fio, in a folder that the host can reach."""

from __future__ import annotations

import json
import shutil
from typing import Final

from tests.integration.commands import run

SIZE: Final = "256M"
JOBS: Final = {
    "sequential write": ("--rw=write", "--bs=1M", "--end_fsync=1"),
    "sequential read": ("--rw=read", "--bs=1M"),
    "random write 64 KiB": ("--rw=randwrite", "--bs=64k", "--io_size=128M", "--end_fsync=1"),
    "random read 64 KiB": ("--rw=randread", "--bs=64k", "--io_size=128M"),
}
"""The order matters: the first job creates the file that the others use. fio drops its page cache."""


def missing() -> str:
    """Returns why fio cannot run here, or an empty string if it can."""
    return "" if shutil.which("fio") else "fio is not on the PATH: `apt-get install fio`"


def measure(folder: str) -> dict[str, float]:
    """Bytes a second, by job."""
    found = {}
    for name, words in JOBS.items():
        common = (f"--directory={folder}", f"--size={SIZE}", "--filename=fio", "--name=x", "--ioengine=psync")
        (job,) = json.loads(run("fio", "--output-format=json", *common, *words))["jobs"]
        kind = "write" if "write" in name else "read"
        found[name] = float(job[kind]["bw_bytes"])
        if kind == "write":
            # Includes the time until the last byte reached the disks.
            found[name] = job[kind]["io_bytes"] / (job["job_runtime"] / 1000)
    return found
