"""The program in the check's pods: `probe.py SECONDS OPERATION ARGUMENT...` prints one JSON object.

The command hands this file to the pods, so that it works with the image of any release. It therefore imports
only the standard library.
"""

from __future__ import annotations

import errno
import fcntl
import json
import os
import select
import signal
import statistics
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

LOCKS: Final[Mapping[str, Callable[[int, int], object]]] = {"fcntl": fcntl.lockf, "flock": fcntl.flock}
SYNCS: Final = 15


def read(path: str) -> str:
    try:
        return Path(path).read_text(errors="replace")
    except FileNotFoundError:
        return ""


def exchange(path: str, text: str) -> str:
    """Returns the file's contents, and replaces them. An empty `text` deletes it."""
    before = read(path)
    if text:
        Path(path).write_text(text)
        read(path)  # fills this node's cache, which must not hide the next change
    else:
        Path(path).unlink(missing_ok=True)
    return before


def lock(path: str) -> list[str]:
    """Tries each kind of lock on a file of its own, and returns the kinds that were granted."""
    granted = []
    for kind, acquire in LOCKS.items():
        descriptor = os.open(f"{path}.{kind}", os.O_RDWR | os.O_CREAT, 0o600)
        try:
            acquire(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            continue
        granted.append(kind)
    return granted


def write_at(path: str, offset: str) -> bool:
    """Returns whether the quota allows a byte there. It counts a file's length, so this fills no disk."""
    try:
        with open(path, "wb", buffering=0) as file:
            os.pwrite(file.fileno(), b"x", int(offset))
            os.fsync(file)
    except OSError as error:
        if error.errno != errno.EDQUOT:
            raise
        return False
    finally:
        Path(path).unlink(missing_ok=True)
    return True


def capacity(folder: str) -> int:
    stats = os.statvfs(folder)
    return stats.f_blocks * stats.f_frsize


def fsync(path: str) -> float:
    """Returns the median milliseconds of a synced write of 4 KiB."""
    durations = []
    with open(path, "wb", buffering=0) as file:
        for _ in range(SYNCS):
            began = time.monotonic()
            file.write(os.urandom(4096))
            os.fsync(file)
            durations.append(time.monotonic() - began)
    os.unlink(path)
    return 1000 * statistics.median(durations)


OPERATIONS: Final[Mapping[str, Callable[..., object]]] = {
    "read": read,
    "exchange": exchange,
    "write": exchange,  # for a caller that ignores the former contents, and so may repeat it
    "lock": lock,
    "hold": lock,
    "write-at": write_at,
    "capacity": capacity,
    "fsync": fsync,
    "clock": time.time,  # noqa: TID251
}


def main(seconds: str, operation: str, *arguments: str) -> None:
    """A child does the work: no signal ends a call into a mount that hangs, and `hold` must outlive us."""
    reader, writer = os.pipe()
    if os.fork():
        os.close(writer)
        if select.select([reader], [], [], float(seconds))[0]:
            print(os.read(reader, 65536).decode())
        else:
            print(json.dumps({"error": f"no answer for {seconds} s"}))
        return
    for stream in range(3):  # `kubectl exec` waits until they are closed
        os.dup2(os.open(os.devnull, os.O_RDWR), stream)
    try:
        answer = {"value": OPERATIONS[operation](*arguments)}
    except OSError as error:
        answer = {"error": error.strerror}
    os.write(writer, json.dumps(answer).encode())
    if operation == "hold":
        signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
