"""The whole volume as a job sees it: the folders of claims, and a scratch folder that no pod sees."""

from __future__ import annotations

import contextlib
import fcntl
import os
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.claims import FOLDER

from . import meter, tree

ABANDONED: Final = timedelta(days=7)
"""What a restore has loaded is kept this long for its repetition."""
NO_LIMIT: Final = 1 << 62
_LOCK: Final = "lock"


@dataclass(frozen=True, slots=True)
class Volume:
    """Methods raise OSError."""

    root: Path

    @property
    def hidden(self) -> Path:
        return self.root / FOLDER

    @property
    def scratch(self) -> Path:
        return self.hidden / ".restores"

    @contextmanager
    def opened(self, folder: str, *, make: bool = False) -> Iterator[int]:
        """Yields a descriptor of a claim's folder. Pods may have put links on the way, so it follows none."""
        names = tuple(filter(None, folder.split("/")))
        for depth, name in enumerate(names if make else ()):
            with tree.opened(self.root, names[:depth]) as above, contextlib.suppress(FileExistsError):
                os.mkdir(name, 0o755, dir_fd=above)
        with tree.opened(self.root, names, os.O_RDONLY) as handle:
            yield handle

    @contextmanager
    def workplace(self, name: str, say: Callable[[str], None]) -> Iterator[Path]:
        """Yields a folder of the scratch space that no other job uses meanwhile. It is removed unless the
        block fails."""
        place = self.scratch / name
        self._prepare()
        with _locked(place, wait=False) as is_ours:
            if not is_ours:
                say("Waiting for another job that does the same")
        while True:
            with _locked(place, wait=True) as is_ours:
                if is_ours:
                    os.utime(place)
                    yield place
                    shutil.rmtree(place)
                    return

    def remove_abandoned(self, now: datetime) -> None:
        for place in self.scratch.iterdir() if self.scratch.exists() else ():
            if place.is_dir() and place.stat().st_mtime < (now - ABANDONED).timestamp():
                with _locked(place, wait=False) as is_ours:
                    if is_ours:
                        shutil.rmtree(place)

    def _prepare(self) -> None:
        """The client takes the scratch folder for a claim, and creates nothing in one without a meter."""
        for folder in (self.hidden, self.scratch):
            folder.mkdir(0o700, exist_ok=True)
        if not meter.Meter(self.scratch).terms().limit:
            meter.Meter(self.hidden).set(limit=NO_LIMIT)
            (self.hidden / meter.FILE).rename(self.scratch / meter.FILE)


@contextmanager
def _locked(place: Path, *, wait: bool) -> Iterator[bool]:
    """Yields False if another job has the folder, or has removed it meanwhile."""
    place.mkdir(0o700, exist_ok=True)
    with (place / _LOCK).open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | (0 if wait else fcntl.LOCK_NB))
            is_ours = os.path.samestat(os.fstat(lock.fileno()), (place / _LOCK).stat())
        except OSError as error:
            if not isinstance(error, BlockingIOError) and error.errno not in tree.GONE:
                raise
            is_ours = False
        yield is_ours
