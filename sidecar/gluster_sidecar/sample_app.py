"""`python3 -m gluster_sidecar.sample_app`: an application that keeps its files on the volume.

Knows nothing of GlusterFS: its pod names a claim, and the volume is at /mnt/glusterfs. Writes one line a
second to a file and reads it back. `--check` is its probe, which you can copy for your own pods: it fails
while the folder is not the volume, or does not answer.
"""

from __future__ import annotations

import argparse
import logging
import os
import signal
import sys
import threading
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from .common.system import filesystem
from .common.system.mount_table import mount_type

log = logging.getLogger("gluster_sidecar.sample_app")

MOUNT: Final = Path("/mnt/glusterfs")
FILE: Final = "gluster-sample-app.log"
"""All pods of the Deployment share this file, or each would leave one behind."""
LARGEST: Final = 1_000_000
"""The size in bytes above which the file is emptied. It takes ten hours to reach."""
TAIL: Final = 4096
"""The number of bytes to read back. During a rollout another pod may have written after this one."""
FUSE_TYPE: Final = "fuse.glusterfs"
CHECK_SECONDS: Final = 30


def mounted() -> bool:
    return mount_type(Path("/proc/self/mountinfo").read_text(), str(MOUNT)) == FUSE_TYPE


def work(stop: threading.Event) -> None:
    """Appends a line a second and checks that the last one can be read."""
    file = MOUNT / FILE
    log.info("writes %s", file)
    while not stop.wait(1):
        line = f"{datetime.now(UTC).isoformat()}\n"  # noqa: TID251
        try:
            append(file, line)
            if line not in tail(file):
                log.error("%s does not end with what was written", file)
        except OSError as error:
            # Keep running: once the client recovers, the same path works again.
            log.error("%s: %s", file, error)


def append(file: Path, line: str) -> None:
    with file.open("a") as handle:
        if handle.tell() > LARGEST:
            handle.truncate(0)
        handle.write(line)
        handle.flush()
        os.fsync(handle.fileno())


def tail(file: Path) -> str:
    """The last lines, however long the file is."""
    with file.open("rb") as handle:
        handle.seek(max(0, handle.seek(0, os.SEEK_END) - TAIL))
        return handle.read(TAIL).decode(errors="replace")


def check() -> int:
    """Exit code 0 if the volume is mounted and answers."""
    if not mounted():
        print(f"{MOUNT} is not a mount of the volume", file=sys.stderr)
        return 1
    # The kubelet probes repeatedly. A hung process from an earlier check holds the lock, so none pile up.
    try:
        filesystem.ask(str(MOUNT), CHECK_SECONDS, MOUNT.parent)
    except filesystem.FileSystemError as error:
        print(f"{MOUNT}: {error}", file=sys.stderr)
        return 1
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="sample_app", description=__doc__)
    parser.add_argument("--check", action="store_true", help="is the volume mounted and alive?")
    if parser.parse_args().check:
        return check()
    logging.basicConfig(stream=sys.stderr, level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    stop = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stop.set())
    if not mounted():
        # Never writes into a folder that is not the volume.
        print(
            f"sample app: {MOUNT} is not a mount of the volume: does the pod name the PVC?", file=sys.stderr
        )
        return 1
    work(stop)
    return 0


if __name__ == "__main__":
    sys.exit(main())
