"""Works off a copy's backlog, a few tasks at a time. Threads read and write, and one keeps the books."""

from __future__ import annotations

import errno
import os
import stat
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Executor, wait
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.tree import UNSURE, Attributes

from . import bulk, files, ranges
from .backlog import Backlog, Task, Work
from .files import File, Pace
from .folders import Folders
from .former import Former, Twin
from .manifest import ATTIC, Inode, Manifest, key
from .target import Target
from .writer import Writer

MOST_INODES: Final = 16
MOST_TASKS: Final = 256
MOST_BYTES: Final = 32 << 20
"""Of one file in one step."""
TICK_SECONDS: Final = 0.02
"""More than a tick of a brick's clock, so that a write after the copy cannot get the listed stamp."""


@dataclass(slots=True)
class Steps:
    manifest: Manifest
    backlog: Backlog
    source: Folders
    target: Target
    writer: Writer
    pool: Executor
    stamp: Callable[[os.DirEntry[str]], int]
    former: Former | None = None
    has_changed: bool = False
    """Whether the source differed from the copy."""
    has_deferred: bool = False
    """Whether a task waits for the next pass."""
    is_unsure: bool = False
    """Whether a listing lacked a stamp."""

    def step(self, pace: Pace) -> bool:
        """Returns False if nothing is due."""
        self.source.trim()
        self.target.folders.trim()
        if self.former:
            self.former.folders.trim(MOST_INODES)
        for kind, work in zip(Work, (self._copy_names, self._copy_files, self._read_folders), strict=True):
            if tasks := self.backlog.take(kind, MOST_INODES, MOST_TASKS):
                work(tasks, pace)
                return True
        miscounted = [] if self.has_deferred else self.manifest.miscounted()
        for inode in miscounted:
            pace(0)
            self.manifest.never_share(inode)
            self._unshare(inode)
        return bool(miscounted)

    @contextmanager
    def _deferring(self, tasks: Iterable[Task]) -> Iterator[None]:
        """For tasks whose path may be outdated. The next pass knows the new one."""
        try:
            yield
        except OSError as error:
            if error.errno not in tree.GONE:
                raise
            self.has_deferred = True
            for task in tasks:
                self.backlog.add(task, is_due=False)

    def _source_of(self, folder: int, tasks: Sequence[Task]) -> int | None:
        """Returns None if the tasks cannot be done now, or are not needed."""
        if self.manifest.is_below(folder, ATTIC):
            for task in tasks if folder != ATTIC or tasks[0].kind == Work.FILE else ():
                self.backlog.add(task, is_due=False)
        elif self.manifest.inode(folder):
            with self._deferring(tasks):
                return self.source.open(folder)
        return None

    # -- folders

    def _read_folders(self, tasks: Sequence[Task], pace: Pace) -> None:
        handles = ((task, self._source_of(task.id, [task])) for task in tasks)
        reads = [
            (task, self.pool.submit(self._read_folder, task, fd)) for task, fd in handles if fd is not None
        ]
        wait(read for _, read in reads)
        has_stamps, listed_at = False, time.monotonic()
        for task, read in reads:
            with self._deferring([task]):
                if read.result() != self.manifest.attributes(task.id):
                    self.has_changed = True
                    self.manifest.set_attributes(task.id, *read.result())
                for name, inode, stamp in self.manifest.compare(task.id) if task.value else ():
                    self.is_unsure |= stamp == UNSURE
                    if inode and not inode.is_folder and inode.stamp == stamp != UNSURE:
                        self.manifest.put(inode._replace(is_suspect=False))
                    else:
                        has_stamps = True
                        self.backlog.add(Task(Work.NAME, task.id, name, stamp or 0), is_due=True)
        time.sleep(max(0.0, listed_at + TICK_SECONDS - time.monotonic()) * has_stamps)

    def _read_folder(self, task: Task, folder: int) -> tuple[Attributes, dict[str, bytes]]:
        if task.value:
            with files.opened(tree.path_of(folder), os.O_RDONLY) as handle:
                self.manifest.take_listing(task.id, handle, self.stamp)
        # After the listing, so that the times cover a rename that it has missed.
        return Attributes.of(tree.fresh_stat(folder)), files.xattrs_of(tree.path_of(folder))

    # -- names

    def _copy_names(self, tasks: Sequence[Task], pace: Pace) -> None:
        sources, reads = dict[int, int](), []
        for batch in _batches(tasks, bulk.MOST_LOOKUPS):
            if (handle := self._source_of(batch[0].id, batch)) is not None:
                sources[batch[0].id] = handle
                reads.append(
                    (batch, self.pool.submit(self._read_names, handle, [task.name for task in batch]))
                )
        new, inodes = dict[Task, File](), set[int]()
        for batch, read in reads:
            entries = {}
            with self._deferring(batch):
                entries = read.result()
            for task in batch if entries else ():
                if (file := entries[task.name]) and file.found.st_ino in inodes:
                    self.backlog.add(task, is_due=True)  # a link, once the file is there
                elif not self._adapt(task, file) and file:
                    new[task] = file
                    inodes.add(file.found.st_ino)
                self.target.folders.trim()
        pace(sum(len(block) for file in new.values() for block in file.blocks))
        if self.former:
            self._link(self.former, new, sources, pace)
        self._create(new, sources)

    def _read_names(self, folder: int, names: Sequence[str]) -> dict[str, File | None]:
        entries = bulk.read(folder, names) if self.writer.is_fast else {}
        for name in names:
            if name not in entries or ((file := entries[name]) and file.is_special):
                entries[name] = file = files.read_small(name, folder)
                # The kernel may have cached that name. A listing corrects it.
                if self.writer.is_fast and file and stat.S_ISDIR(file.found.st_mode):
                    is_there = name in os.listdir(tree.path_of(folder))
                    entries[name] = files.read_small(name, folder) if is_there else None
        return entries

    def _adapt(self, task: Task, file: File | None) -> bool:
        """Makes the name right with what the copy has. Returns False if it has yet to be created."""
        identity = key(file.found.st_ino) if file else None
        present = self.manifest.lookup(task.id, task.name)
        # A batch is faster than to correct a small file.
        if present and (present.id != identity or (present.is_suspect and file and file.is_complete)):
            self.target.remove_name(task.id, task.name, present)
            self.has_changed, present = True, None
        if identity is None or (inode := self.manifest.inode(identity)) is None:
            return False
        if not present:
            # What is in the attic has tasks that wait, and a folder may still have its old name.
            self.has_changed = self.has_deferred = True
            if inode.is_folder and self.manifest.is_below(task.id, inode.id):
                self.backlog.add(task, is_due=False)
                return True
            if inode.is_folder:
                self.backlog.add(Task(Work.NAME, *self.manifest.names_of(inode.id)[0]), is_due=False)
            try:
                self.target.add_name(task.id, task.name, inode)
            except OSError as error:
                if error.errno != errno.EMLINK or not self.manifest.is_shared(inode.id):
                    raise
                self.manifest.never_share(inode)
                self._unshare(inode)
                self.backlog.add(task, is_due=True)
                return True
        if inode.is_suspect:
            self.manifest.put(inode._replace(stamp=task.value or UNSURE, is_suspect=False))
            self._copy_whole(inode.id)
        elif not inode.is_folder and task.value not in (0, inode.stamp) and not self.writer.is_fast:
            self.has_changed = True  # since another of its names was listed
        return True

    def _create(self, new: dict[Task, File], sources: Mapping[int, int]) -> None:
        writes = []
        for batch in _batches(new, 4 * bulk.MOST_LOOKUPS):
            folders = (sources[batch[0].id], self.target.folders.open(batch[0].id))
            wanted = {task.name: new[task] for task in batch}
            writes.append((batch, self.pool.submit(self.writer.create_beside, *folders, wanted)))
        for task, write in ((task, write) for batch, write in writes for task in batch):
            inode = self._note_new(task, new[task], key(write.result()[task.name]))
            if inode.is_folder:
                self.backlog.add(Task(Work.FOLDER, inode.id, value=1), is_due=True)
            elif not new[task].is_complete:
                self._copy_whole(inode.id)

    def _note_new(self, task: Task, file: File, copy: int) -> Inode:
        kind = stat.S_IFMT(file.found.st_mode)
        size = file.found.st_size if kind == stat.S_IFREG else 0
        self.manifest.put(inode := Inode(key(file.found.st_ino), kind, copy, size, task.value or UNSURE))
        self.manifest.add_name(task.id, task.name, inode.id)
        self.has_changed = True
        return inode

    # -- files that are shared with the former snapshot

    def _link(self, former: Former, new: dict[Task, File], sources: Mapping[int, int], pace: Pace) -> None:
        """Takes those out of `new` that it has linked."""
        regular = [task for task, file in new.items() if stat.S_ISREG(file.found.st_mode)]
        folders, searches = dict[int, int](), []
        for batch in _batches(regular, bulk.MOST_LOOKUPS):
            if (folder := former.folder(batch[0].id)) is not None:
                folders[batch[0].id] = folder
                wanted = {task.name: new[task] for task in batch}
                searches.append(
                    (batch, self.pool.submit(former.twins, sources[batch[0].id], folder, wanted, pace))
                )
        by_copy = {
            twin.shared.copy: (task, twin)
            for batch, search in searches
            for task in batch
            if (twin := search.result().get(task.name)) and self.manifest.may_share(twin.shared)
        }
        twins, links = dict[Task, Twin](by_copy.values()), []
        is_batch = bool(twins) and former.links_in_batches and former.snapshot.is_on_one_set()
        for batch in _batches(twins, bulk.MOST_FILES):
            place = (
                folders[batch[0].id],
                self.target.folders.open(batch[0].id),
                {task.name: twins[task] for task in batch},
            )
            links.append((batch, self.pool.submit(former.link, *place, is_batch=is_batch)))
        for task in [task for batch, link in links for task in batch if task.name in link.result()]:
            self.manifest.share(key(new[task].found.st_ino), shared := twins[task].shared)
            self._note_new(task, new.pop(task), shared.copy)

    def _unshare(self, inode: Inode) -> None:
        """Removes its names, so that the file is compared or copied anew."""
        for folder, name in self.manifest.names_of(inode.id):
            self.target.remove_name(folder, name, inode)
            self.target.folders.trim()
            self.backlog.add(Task(Work.NAME, folder, name), is_due=True)
        self.backlog.remove_range(inode.id, 0, ranges.END)
        self.has_changed = True

    # -- files

    def _copy_whole(self, identity: int) -> None:
        self.backlog.add_range(identity, 0, ranges.END)
        self.backlog.add(Task(Work.FILE, identity), is_due=True)

    def _copy_files(self, tasks: Sequence[Task], pace: Pace) -> None:
        copies = []
        for task in tasks:  # first, because it closes folders
            if self.manifest.is_shared(task.id) and (shared := self.manifest.inode(task.id)):
                self._unshare(shared)
        for task in tasks:
            if (inode := self.manifest.inode(task.id)) is None:
                self.backlog.remove_range(task.id, 0, ranges.END)
                continue
            names = self.manifest.names_of(task.id)
            folder, name = next((at for at in names if not self.manifest.is_below(at[0], ATTIC)), names[0])
            if (source := self._source_of(folder, [task])) is not None:
                place = (name, source, self.target.folders.open(folder))
                copies.append((task, inode, self.pool.submit(self._copy_file, task, *place, pace)))
        for task, inode, copy in copies:
            self.has_changed = True
            with self._deferring([task]):
                size, done = copy.result()
                # The pass ends at the size that it has first seen, or an appender could keep it going.
                end = inode.size if task.value else size
                goes_on = 0 < done < end and self.backlog.ranges(task.id, done, 1)
                self.manifest.put(inode._replace(size=end if goes_on else size))
                self.backlog.remove_range(task.id, task.value, done)
                if goes_on:
                    self.backlog.add(task._replace(value=done), is_due=True)
                elif self.backlog.ranges(task.id, 0, 1):
                    self.has_deferred = True
                    self.backlog.add(task._replace(value=0), is_due=False)

    def _copy_file(self, task: Task, name: str, source: int, target: int, pace: Pace) -> tuple[int, int]:
        """Returns its size, and the offset up to which it is done."""
        with files.read(name, source) as file:
            if key(file.found.st_ino) != task.id:
                raise OSError(errno.ESTALE, os.strerror(errno.ESTALE), name)
            if file.handle is None:
                files.finish_special(name, target, file)
                return 0, ranges.END
            wanted, size = self.backlog.ranges(task.id, task.value, MOST_TASKS), file.found.st_size
            with files.opened(name, os.O_WRONLY | os.O_NOFOLLOW, target) as copy:
                done = ranges.copy(
                    file.handle, copy, wanted, size, pace, MOST_BYTES, asks_bricks=self.writer.is_fast
                )
                self.writer.finish(copy, Attributes.of(file.found), file.xattrs)
        return size, done


def _batches(tasks: Iterable[Task], most: int) -> Iterator[list[Task]]:
    by_folder = defaultdict[int, list[Task]](list)
    for task in tasks:
        by_folder[task.id].append(task)
    for together in by_folder.values():
        yield from (together[at : at + most] for at in range(0, len(together), most))
