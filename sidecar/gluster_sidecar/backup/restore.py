"""Restores backups into claims, so that it can be interrupted anywhere and repeated.

restic writes only into the scratch folder. In the claim itself it would leave partial files that a repetition
cannot tell from the user's, and it would follow links that pods put in its way.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
import time
from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.claims import records, tree
from gluster_sidecar.claims.copy_engine import files
from gluster_sidecar.claims.copy_engine.writer import Writer
from gluster_sidecar.claims.volume import Volume
from gluster_sidecar.contract.amounts import count, first_few

from . import merge
from .catalog import Backup
from .cluster import LiveClaim
from .merge import Merge
from .repository import Repository
from .restic import PROGRESS_SECONDS, Failed, Unusable
from .staging import Loader

SYNCERS: Final = 16
MOST_NAMED: Final = 3
_LOADING, _LOADED, _DONE = "loading", "loaded", "done"
_FILES, _TOP = "files", "top"


@dataclass(frozen=True, slots=True)
class Item:
    backup: Backup
    claim: LiveClaim


@dataclass(frozen=True, slots=True)
class Restore:
    repository: Repository
    volume: Volume
    path: str = ""
    """In each claim, without slashes at its ends; empty for all files."""
    overwrite: bool = False

    def run(self, items: Sequence[Item], restored: Callable[[LiveClaim], None]) -> None:
        """Calls `restored` for each claim that is done. Raises Failed after trying all, or OSError."""
        # A static claim comes before those inside it, so that links between their files stay links.
        items = sorted(items, key=lambda item: (item.claim.folder, item.claim.title))
        plan = repr(([(one.backup.id, one.claim.uid) for one in items], self.path, self.overwrite))
        failures = dict[str, str]()
        with self.volume.workplace(
            hashlib.sha256(plan.encode()).hexdigest()[:16], self.repository.say
        ) as place:
            for number, item in enumerate(items):
                try:
                    said = self._restore(item, place / str(number))
                    restored(item.claim)
                except Unusable:
                    raise
                except (Failed, OSError) as error:
                    if len(items) == 1:
                        raise Failed(f"{item.claim.title} is not restored: {error}") from error
                    failures[item.claim.title] = str(error)
                    said = f"NOT restored: {error}"
                self.repository.say(f"{item.claim.title}: {said}")
            if failures:
                (first, why), *_ = failures.items()
                raise Failed(
                    f"not restored: {first_few([*failures], MOST_NAMED)}; the same command goes on from here."
                    f" {first}: {why}"
                )

    def _restore(self, item: Item, place: Path) -> str:
        if item.claim.is_view or item.claim.other_volume:
            raise Failed("it shows a snapshot or another volume: restore under another name with --as")
        place.mkdir(exist_ok=True)
        if (place / _DONE).exists():
            return f"restored from {item.backup.short} before the interruption"
        lacks = "" if item.backup.is_complete else ", which is INCOMPLETE"
        self.repository.say(
            f"{item.claim.title}: restoring {item.backup.short} of {item.backup.time} UTC{lacks}"
        )
        result = Merge(self.overwrite, len(self.path.split("/")) if self.path else 0)
        with self.volume.opened(item.claim.folder, make=item.claim.description.static is not None) as target:
            if not (place / _LOADED).exists():
                self._load(item, place / _LOADING, result, target)
                (place / _LOADING).rename(place / _LOADED)
            with merge.opened(place / _LOADED / _FILES / item.backup.top) as source:
                result.move(source, target)
            if (place / _LOADED / _TOP).exists():
                with merge.opened(place / _LOADED / _TOP) as model:
                    merge.copy_attributes(model, target)
        (place / _DONE).touch()
        shutil.rmtree(place / _LOADED)
        return f"restored {f'/{self.path} ' if self.path else ''}from {item.backup.short}{self._kept(result)}"

    def _load(self, item: Item, place: Path, result: Merge, target: int) -> None:
        place.mkdir(0o700, exist_ok=True)
        title, paths = item.claim.title, [self.path] if self.path else []
        if Writer(place).is_fast:
            Loader(self.repository, item.backup, title, place / _FILES, self.path).load()
        else:
            self.repository.load(item.backup, title, place / _FILES, paths)
            self._sync(title, place)
        top = place / _FILES / item.backup.top
        if not os.path.lexists(top / self.path):
            raise Failed(f"backup {item.backup.short} has no /{self.path}")
        # The moves change the times of the top folder, and what the claim's looked like. So an empty folder
        # keeps the attributes for it.
        with contextlib.suppress(FileNotFoundError):
            (place / _TOP).rmdir()
        if result.adopts(target, 0):
            (place / _TOP).mkdir()
            with merge.opened(top) as source, merge.opened(place / _TOP) as model:
                merge.copy_attributes(source, model)
        records.sync(place)

    def _sync(self, title: str, top: Path) -> None:
        """restic syncs nothing, and a repetition would keep a file that a power cut has emptied."""
        running, done, said = deque[Future[None]](), 0, time.monotonic()
        with ThreadPoolExecutor(SYNCERS) as pool:
            for listing in tree.walk(top, lambda entry: entry.is_file(follow_symlinks=False)):
                for name in (*(name for name, is_file in listing.files.items() if is_file), "."):
                    running.append(pool.submit(_sync, top.joinpath(*listing.names, name)))
                    if len(running) > 4 * SYNCERS:
                        running.popleft().result()
                        done += 1
                    if time.monotonic() - said > PROGRESS_SECONDS:
                        self.repository.say(f"{title}: synced {done} files and folders")
                        said = time.monotonic()
            for rest in running:
                rest.result()

    def _kept(self, result: Merge) -> str:
        if not result.kept:
            return ""
        said = f"; kept {count(result.kept, 'file that was', 'files that were')} there"
        if not result.differing:
            return said
        way = "a folder is never replaced" if self.overwrite else "--overwrite replaces them"
        more = ", ..." if result.differing > len(result.named) else ""
        return (
            f"{said}, {result.differing} of them unlike the backup ({', '.join(result.named)}{more}): {way}"
        )


def require_path(repository: Repository, backup: Backup, path: str, of_claim: Sequence[Backup]) -> None:
    """Raises Failed, which names the newest backup that has the path."""
    if not path or repository.has(backup, path):
        return
    others = (one for one in reversed(of_claim) if one != backup)
    if other := next((one for one in others if repository.has(one, path)), None):
        way = f"the newest that has it is of {other.time} UTC, so add --from {other.short}"
    else:
        way = "nor has any other. A path begins at the claim's top, and has no wildcards"
    raise Failed(f"backup {backup.short} of {backup.claim.title} has no /{path}; {way}")


def _sync(path: Path) -> None:
    with files.opened(str(path), os.O_RDONLY | os.O_NOFOLLOW) as handle:
        os.fsync(handle)
