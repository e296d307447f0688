"""The whole volume as a job sees it: the folders of claims, and a scratch folder that no pod sees."""

from __future__ import annotations

import contextlib
import errno
import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.store import meter, tree
from gluster_sidecar.contract.claims import FOLDER, folder_id

from . import room, workplaces

NO_LIMIT: Final = 1 << 62
_LEAST_ROOM: Final = 1 << 16


@dataclass(frozen=True, slots=True)
class Volume:
    """Methods raise OSError."""

    root: Path

    @property
    def hidden(self) -> Path:
        return self.root / FOLDER

    @property
    def scratch(self) -> Path:
        return self.hidden / workplaces.FOLDER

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
    def workplace(
        self, name: str, say: Callable[[str], None], folder: str = "", *, is_kept: bool = False
    ) -> Iterator[Path]:
        """Yields a new folder of the scratch space, with only the file `lock`. No other Job uses it
        meanwhile, and files can be renamed between it and the claim's `folder`. It is removed however the
        block ends, unless it `is_kept`: then a block that succeeds leaves it among the claims' folders."""
        place, identity = self.scratch / name, folder_id(folder)
        beside, becomes = (
            self.hidden / identity if identity else None,
            self.hidden / name if is_kept else None,
        )
        if workplaces.retire_dead(self.scratch):
            workplaces.remove_dead(self.scratch)
            room.await_bricks(self)
        self._prepare()
        with ExitStack() as stack:
            try:
                stack.enter_context(workplaces.occupied(place, say, beside, becomes))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
                room.make_room(self, _LEAST_ROOM, say)
                room.await_bricks(self)
                stack.enter_context(workplaces.occupied(place, say, beside, becomes))
            yield place

    def remove_abandoned(self) -> None:
        """Removes the workplaces of dead Jobs."""
        workplaces.remove_dead(self.scratch)

    def _prepare(self) -> None:
        """The client takes the scratch folder for a claim, and creates nothing in one without a meter."""
        for folder in (self.hidden, self.scratch):
            folder.mkdir(0o700, exist_ok=True)
        if not meter.Meter(self.scratch).terms().limit:
            with tree.unless_gone():  # another Job was faster
                meter.Meter(self.hidden).set(limit=NO_LIMIT)
                (self.hidden / meter.FILE).rename(self.scratch / meter.FILE)
