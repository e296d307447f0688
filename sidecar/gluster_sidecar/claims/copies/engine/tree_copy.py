"""Copies a tree, and then only what the bricks report as changed.

Without their journals, it lists all files again and compares their stamps. A checkpoint saves the manifest,
the backlog and the journals' positions. What is written after it answers changes that a successor finds too.
"""

from __future__ import annotations

import os
import stat
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.bricks import Bricks

from . import ranges
from .backlog import Backlog, Task, Work
from .database import Database
from .files import Pace
from .folders import Folders
from .former import Former, Snapshot
from .journal import Change, Journal, Kind
from .manifest import Inode, Manifest, key
from .steps import MOST_INODES, Steps
from .target import Target
from .writer import Writer

THREADS: Final = 8
CHECKPOINT: Final = "manifest-1"
"""Other tables need another name. Without its checkpoint, a copy starts over."""
SHARING_CHECKPOINT: Final = "manifest-2"
"""Of a copy that may share files. A controller that knows nothing of that would write into them."""
CHECKPOINT_SECONDS: Final = 30.0
CHECKPOINT_REST: Final = 20
"""The least time between two checkpoints, as a multiple of the time that saving the last one took."""


class TreeCopy:
    """Nobody else changes `target`, or `draft`, which is for its own files. After an error, make another.

    Methods raise OSError, sqlite3.Error, BricksChangedError, or what their `Pace` raises. The caller keeps
    the `former` snapshot from being removed meanwhile.
    """

    def __init__(
        self,
        source: Path,
        target: Path,
        draft: Path,
        *,
        is_still: bool = False,
        former: Snapshot | None = None,
    ) -> None:
        self.source, self.target, self.draft = source, target, draft
        self.after_step: Callable[[], None] = lambda: None
        self._checkpoint = draft / SHARING_CHECKPOINT
        if former and (draft / CHECKPOINT).exists():
            (draft / CHECKPOINT).rename(self._checkpoint)
        elif not (former or self._checkpoint.exists()):
            self._checkpoint = draft / CHECKPOINT
        with ExitStack() as stack:
            self._database = stack.enter_context(closing(Database(self._checkpoint)))
            self.manifest, self.backlog = Manifest(self._database), Backlog(self._database)
            # Each name of a path costs a request, and the journals are read often.
            writer = Writer(Path(tree.path_of(stack.enter_context(tree.opened(draft, ())))))
            top = key(source.lstat().st_ino)
            self.manifest.put(Inode(top, stat.S_IFDIR, 0))
            sources, copy = (
                Folders(self.manifest, {top: source}, is_source=True),
                Target(target, draft / "attic", self.manifest, top),
            )
            stack.callback(sources.trim, 0)
            stack.callback(copy.folders.trim, 0)
            links = None
            if former and writer.bricks.can_share():
                folders = Folders(self.manifest, {top: former.files}, is_source=False)
                stack.callback(folders.trim, 0)
                links = Former(former, folders, links_in_batches=writer.has_all_bricks)
            pool = stack.enter_context(ThreadPoolExecutor(THREADS, "copy"))
            stamp = _same_stamp if is_still else tree.stamp
            self._steps = Steps(self.manifest, self.backlog, sources, copy, writer, pool, stamp, links)
            # The source may have another home than the copy, and so other bricks.
            watched = Bricks(Path(tree.path_of(stack.enter_context(tree.opened(source.parent, ())))))
            self._journal = Journal(watched, self.manifest.noted("positions") or {})
            self.close = stack.pop_all().close
        self.has_journal = writer.is_fast
        self.setbacks = 0
        """How often the journals have not said what exactly has changed."""
        self._is_reconciled = self._has_news = False
        self._checkpoint_due = time.monotonic() + CHECKPOINT_SECONDS

    @property
    def is_unsure(self) -> bool:
        """Whether the last pass had neither a journal nor all stamps."""
        return not self.has_journal and self._steps.is_unsure

    def make_pass(self, pace: Pace, *, hurries: bool = False) -> bool:
        """Returns True if the copy equals the source: at the end of the pass, or without a
        journal, at its start."""
        steps = self._steps

        def between_steps() -> None:
            pace(0)
            self.after_step()

        if not self._is_reconciled:
            for folder, name in steps.target.reconcile(between_steps):
                self.backlog.add(Task(Work.NAME, folder, name), is_due=True)
            self._is_reconciled = True
        if not hurries:
            steps.target.clear_attic(keeps_recent=True)
        if steps.has_deferred:
            steps.source.trim(0)
        if not self.has_journal:
            self._note(Change(Kind.GAP))
        self.has_news()
        self.backlog.begin_pass()
        steps.has_changed = steps.has_deferred = steps.is_unsure = self._has_news = False
        pace(0)
        while steps.step(pace):
            between_steps()
            # Only between steps: a change of an unknown file is dropped, because that is read later.
            self.has_news()
            if not hurries and time.monotonic() > self._checkpoint_due:
                self.checkpoint()
        return not (steps.has_deferred or (self._has_news if self.has_journal else steps.has_changed))

    def has_news(self) -> bool:
        """Whether the bricks have reported a change of the source since the last pass began."""
        for change in self._journal.changes() if self.has_journal else ():
            self._note(change)
        return self._has_news

    def _note(self, change: Change) -> None:
        if change.kind == Kind.GAP:
            self.manifest.suspect_all()
            self.backlog.list_all()
        elif (inode := self.manifest.inode(key(change.inode))) is None:
            return
        elif inode.is_folder:
            self.backlog.add(Task(Work.FOLDER, inode.id, value=change.kind == Kind.MISSED), is_due=False)
            if change.kind == Kind.NAME:
                self.backlog.add(Task(Work.NAME, inode.id, os.fsdecode(change.name)), is_due=False)
        else:
            self.backlog.add_range(
                inode.id, change.start, ranges.END if change.kind == Kind.MISSED else change.end
            )
            self.backlog.add(Task(Work.FILE, inode.id), is_due=False)
        self._has_news = True
        self.setbacks += self.has_journal and change.kind in (Kind.GAP, Kind.MISSED)

    def checkpoint(self) -> None:
        self._steps.writer.sync()
        began = time.monotonic()
        self.manifest.note("positions", self._journal.positions if self.has_journal else {})
        self._database.save(self._checkpoint)
        rest = max(CHECKPOINT_SECONDS, CHECKPOINT_REST * (time.monotonic() - began))
        self._checkpoint_due = time.monotonic() + rest

    def finish(self, pace: Pace) -> None:
        """Gives the folders their attributes, and syncs everything."""
        steps = self._steps
        steps.target.clear_attic(keeps_recent=False)
        for folders in self.manifest.unfinished(MOST_INODES):
            pace(0)
            steps.target.folders.trim()
            list(steps.pool.map(self._finish_folder, folders, map(steps.target.folders.open, folders)))
        self.checkpoint()

    def _finish_folder(self, folder: int, handle: int) -> None:
        attributes = self.manifest.attributes(folder)
        assert attributes is not None
        self._steps.writer.finish(handle, *attributes)
        self.manifest.set_finished(folder, True)


def _same_stamp(entry: os.DirEntry[str]) -> int:
    return tree.UNSURE + 1
