"""The loop devices of a disk. All machines share the kernel's single list of them.

After a machine loses power, the kernel flushes and frees its devices. Until then nothing else may access the
disk.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.file_systems import shut_down
from lab.run import run
from lab.standins.pd_csi.errors import aborted
from lab.standins.pd_csi.mounts import mounts
from lab.waiting import wait_for

FREE_SECONDS: Final = 20.0
"""How long to wait for the kernel to free the device of a powered-off machine."""
LEAVE_SECONDS: Final = 2.0
"""How long a running machine has to release its device before the disk is detached by force."""


def over(image: Path) -> list[str]:
    """Returns the devices backed by this exact file, not by an earlier file of the same name."""
    listed = run(["losetup", "--associated", str(image), "--noheadings", "--output", "NAME"])
    return listed.split()


def wait_until_free(image: Path, seconds: float = FREE_SECONDS) -> None:
    """Waits until no loop device uses the image. Raises Refusal after `seconds`."""
    try:
        wait_for(f"{image.name} is free", lambda: not over(image), seconds)
    except LabError as error:
        raise aborted(f"the disk is still in use by {', '.join(over(image))}: {error}") from error


def pull(image: Path) -> None:
    """Detaches the disk by force. A machine that still has it mounted gets EIO. Raises Refusal.

    In that case the image is replaced with a copy, so that the next machine does not see the loop devices
    that the old one still holds.
    """
    try:
        wait_for("the disk is free", lambda: not over(image), LEAVE_SECONDS)
        return
    except LabError:
        users = [place for device in over(image) for place in _places(device)]
    if not users:
        return wait_until_free(image)
    for place in users:
        shut_down(place)
    for device in over(image):
        run(["blockdev", "--flushbufs", device])
    new = image.with_name(f".{image.name}.pulled")
    run(["cp", "--sparse=always", "--reflink=auto", str(image), str(new)], timeout=600)
    new.replace(image)


def _places(device: str) -> Iterator[str]:
    """Yields a host path to one mount point for each mount namespace in which the device is mounted."""
    status = os.stat(device)
    number, seen = f"{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}", set()
    for process in filter(str.isdecimal, os.listdir("/proc")):
        try:
            space = os.readlink(f"/proc/{process}/ns/mnt")
            if space in seen:
                continue
            seen.add(space)
            found = [one.point for one in mounts(process) if one.device == number]
        except OSError:
            continue  # the process has exited
        if found:
            yield f"/proc/{process}/root{found[0]}"
