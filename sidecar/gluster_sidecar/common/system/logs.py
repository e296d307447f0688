"""Sets up our own log, and rotates GlusterFS's. GlusterFS leaves that to logrotate, which the image lacks."""

from __future__ import annotations

import logging
import os
import shutil
import threading
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.settings import LOG_LEVELS, PREFIX

log = logging.getLogger(__name__)

FOLDER: Final = Path("/var/log/glusterfs")
MOST_BYTES: Final = 16 << 20
"""The size limit of one log. `NAME.1` holds the same amount of earlier output."""
EVERY_SECONDS: Final = 60.0


def configure() -> None:
    """Logs to standard error at `Settings.log_level`. `Settings.from_env` reports an invalid level."""
    level = os.environ.get(f"{PREFIX}LOG_LEVEL", "")
    logging.basicConfig(
        level=level.upper() if level in LOG_LEVELS else logging.INFO,
        format="%(asctime)s %(levelname)s %(name)s %(message)s",
    )


def rotate(folder: Path = FOLDER, most: int = MOST_BYTES) -> list[str]:
    """Rotates the logs that exceed `most` bytes, and returns their names.

    It truncates them in place, because the programs keep them open for appending. Lines written between the
    copy and the truncation are lost.
    """
    found = []
    for file in sorted(folder.rglob("*.log")):
        try:
            if file.stat().st_size > most:
                draft = file.with_name(file.name + ".new")
                _copy_end(file, draft, most)
                draft.rename(file.with_name(file.name + ".1"))
                os.truncate(file, 0)
                found.append(file.name)
        except OSError as error:
            log.warning("cannot rotate %s: %s", file, error)
    return found


def _copy_end(file: Path, to: Path, most: int) -> None:
    with file.open("rb") as source, to.open("wb") as target:
        source.seek(max(0, os.fstat(source.fileno()).st_size - most))
        shutil.copyfileobj(source, target)


def keep_bounded(stop: threading.Event) -> None:
    """Rotates the logs in a separate thread until `stop` is set."""

    def run() -> None:
        while not stop.wait(EVERY_SECONDS):
            for name in rotate():
                log.info("rotated %s to %s.1", name, name)

    threading.Thread(target=run, name="logs", daemon=True).start()
