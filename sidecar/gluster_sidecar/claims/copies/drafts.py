"""The folders in which copies are made. Each has `data` and a checkpoint, and is locked while in use."""

from __future__ import annotations

import contextlib
import secrets
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.common.system.file_locks import try_lock
from gluster_sidecar.contract.claims import DATA, State

from .engine.tree_copy import CHECKPOINT, SHARING_CHECKPOINT

LOCK_SECONDS: Final = 60.0
"""The bricks free the locks of a dead node sooner."""
_PREFIX: Final = "copy-"


def _drafts(folder: Path) -> list[Path]:
    return sorted(folder.glob(f"{_PREFIX}*"))


def _checkpoints(draft: Path) -> list[Path]:
    return [draft / CHECKPOINT, draft / SHARING_CHECKPOINT]


@contextmanager
def locked(folder: Path, check: Callable[[], None]) -> Iterator[Path]:
    """Yields the draft of an earlier attempt, or a new one if a former leader may still write into that."""
    end = time.monotonic() + LOCK_SECONDS
    earlier = [draft for draft in _drafts(folder) if any(map(Path.exists, _checkpoints(draft)))]
    with ExitStack() as stack:
        for draft in [*earlier, folder / f"{_PREFIX}{secrets.token_hex(4)}"]:
            draft.mkdir(0o700, exist_ok=True)
            lock = stack.enter_context((draft / "lock").open("a"))
            while not (is_ours := try_lock(lock.fileno())) and time.monotonic() < end:
                check()
                time.sleep(1)
            if is_ours:
                break
        check()
        remove(folder, but=draft)
        yield draft


def remove(folder: Path, but: Path | None = None) -> None:
    for draft in _drafts(folder):
        if draft != but:
            for checkpoint in _checkpoints(draft):
                checkpoint.unlink(missing_ok=True)
            shutil.rmtree(draft)


def reuse(store: Store, record: Record) -> None:
    """Makes the snapshot of the claim's last backup the draft of the next."""
    for old in store.all() if record.is_for_backup and not _drafts(store.folder(record.id)) else ():
        if old.is_for_backup and old.state is State.TRASHED and old.origin == record.origin:
            with store.locked(old.id) as current:
                if current != old or any(other.needs == old.id for other in store.all()):
                    continue
                for draft in _drafts(store.folder(old.id))[:1]:
                    with contextlib.suppress(FileNotFoundError):
                        (draft.parent / DATA).rename(draft / DATA)
                    draft.rename(store.folder(record.id) / draft.name)
                store.move(old, State.REMOVING)
            return
