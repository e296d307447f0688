"""Flips a bit of a file on a brick."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.run import run

PAGE: Final = 4096


def flip(path: Path, offset: int) -> None:
    """Does it as a stray command would. Raises OSError."""
    with open(path, "r+b", buffering=0) as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1]), offset)
        os.fsync(file.fileno())


def rot(path: Path, offset: int, image: Path) -> None:
    """Does it in the image of the file's disk, under the mounted file system. Raises LabError or OSError."""
    number, within = divmod(offset, PAGE)
    with open(path, "rb") as file, open(image, "rb") as disk:
        os.fsync(file.fileno())
        lines = run(["filefrag", "-v", f"-b{PAGE}", str(path)]).splitlines()
        rows = (line.replace("..", ":").split(":")[1:4] for line in lines if ".." in line)
        extents = ([int(field) for field in row] for row in rows)
        place = next(
            (PAGE * (at + number - first) for first, last, at in extents if first <= number <= last), 0
        )
        page = os.pread(file.fileno(), PAGE, number * PAGE)
        if not place or os.pread(disk.fileno(), len(page), place) != page:
            raise LabError(f"byte {offset} of {path} is not found in {image}")
        flip(image, place + within)
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
