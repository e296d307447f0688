"""Detects, creates, mounts and grows the file systems on disks."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.run import run
from lab.standins.pd_csi.mounts import Mount

DEFAULT: Final = "ext4"
MAKE: Final = {"ext4": ("mkfs.ext4", "-q", "-F", "-m0"), "xfs": ("mkfs.xfs", "-q", "-f")}
"""The mkfs commands, with the options that Kubernetes uses."""
_PROBE: Final = ("blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "export")
_NOTHING_FOUND: Final = 2


def found_on(device: Path) -> str:
    """Returns the type of the device's content, or an empty string if it is blank. Raises LabError.

    Probes like Kubernetes: a device counts as blank if blkid finds no known signature.
    """
    done = subprocess.run([*_PROBE, str(device)], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode == _NOTHING_FOUND:
        return ""
    if done.returncode != 0:
        raise LabError(f"blkid cannot tell what is on {device}: {done.stderr.strip() or done.returncode}")
    tags = dict(line.split("=", 1) for line in done.stdout.split("\n") if "=" in line)
    return "unknown data, probably partitions" if "PTTYPE" in tags else tags.get("TYPE", "unknown data")


def ensure(image: Path, kind: str, read_only: bool) -> None:
    """Formats a blank disk as `kind`. Raises LabError, changing nothing, if the disk holds anything else."""
    found = found_on(image)
    if found == kind:
        return
    if found:
        raise LabError(f"{image.name} is to be {kind} and holds {found}: it is left as it is")
    if read_only:
        raise LabError(f"cannot mount unformatted disk {image.name} in read-only mode")
    run([*MAKE[kind], str(image)], timeout=300)


def mount(image: Path, target: str, kind: str, flags: Sequence[str]) -> None:
    """Mounts the image through a loop device, which the kernel frees whenever its last mount goes away."""
    # As with Google's driver. The machines share a kernel, and one may still hold a disk that was pulled.
    own = ["loop", "nouuid"] if kind == "xfs" else ["loop"]
    run(["mount", "-t", kind, "-o", ",".join([*own, *flags]), str(image), target])


def grow(mounted: Mount) -> None:
    """Grows a mounted file system to the size of its disk."""
    run(["losetup", "--set-capacity", mounted.source])
    if mounted.kind == "ext4":
        run(["resize2fs", mounted.source], timeout=600)
    else:
        run(["xfs_growfs", "-d", mounted.point], timeout=600)


def size_of(device: str) -> int:
    """Returns the device's size in bytes."""
    return int(run(["blockdev", "--getsize64", device]))
