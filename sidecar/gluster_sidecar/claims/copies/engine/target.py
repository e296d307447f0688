"""Changes the names of a copy and of its manifest alike."""

from __future__ import annotations

import os
import shutil
import stat
from collections.abc import Callable, Iterator
from pathlib import Path

from gluster_sidecar.claims.store.tree import path_of

from . import files
from .folders import Folders
from .manifest import ATTIC, Inode, Manifest


class Target:
    """Not thread-safe. `top` is the inode of the source's top folder."""

    def __init__(self, path: Path, attic: Path, manifest: Manifest, top: int) -> None:
        self._manifest, self._tops = manifest, {top: path, ATTIC: attic}
        for folder in self._tops.values():
            folder.mkdir(0o700, exist_ok=True)
        self.folders = Folders(manifest, self._tops, is_source=False)
        self._recent: set[int] = set()

    def add_name(self, folder: int, name: str, inode: Inode) -> None:
        """Links a file, or moves a folder."""
        there, other = self._manifest.names_of(inode.id, 1)[0]
        if inode.is_folder:
            self._rename(inode, (there, other), (folder, name))
            return
        source, target = self.folders.open(there), self.folders.open(folder)
        os.link(other, name, src_dir_fd=source, dst_dir_fd=target, follow_symlinks=False)
        self._manifest.add_name(folder, name, inode.id)

    def remove_name(self, folder: int, name: str, inode: Inode) -> None:
        """Keeps what would take long to copy again."""
        is_large = inode.size > files.BLOCK and not self._manifest.is_shared(inode.id)
        if inode.is_folder or (is_large and len(self._manifest.names_of(inode.id, 2)) == 1):
            self._rename(inode, (folder, name), (ATTIC, str(inode.id)))
            self._recent.add(inode.id)
        else:
            os.unlink(name, dir_fd=self.folders.open(folder))
            self._manifest.forget(folder, name, inode)

    def _rename(self, inode: Inode, old: tuple[int, str], new: tuple[int, str]) -> None:
        os.rename(old[1], new[1], src_dir_fd=self.folders.open(old[0]), dst_dir_fd=self.folders.open(new[0]))
        self._manifest.remove_name(*old)
        self._manifest.add_name(*new, inode.id)

    def clear_attic(self, *, keeps_recent: bool) -> None:
        for name, inode in self._manifest.entries(ATTIC):
            if not (keeps_recent and inode.id in self._recent):
                self.folders.trim(0)
                _remove(name, self.folders.open(ATTIC))
                self._manifest.forget(ATTIC, name, inode)
        self._recent.clear()

    def reconcile(self, check: Callable[[], None]) -> Iterator[tuple[int, str]]:
        """Removes the names that were made after the manifest was saved. Yields those that are missing."""
        folders = [*self._tops]
        while folders:
            check()
            self.folders.trim()
            folder = folders.pop()
            with files.opened(path_of(self.folders.open(folder)), os.O_RDONLY) as handle:
                self._manifest.take_listing(
                    folder, handle, lambda entry: entry.stat(follow_symlinks=False).st_ino
                )
                for name, inode, copy in self._manifest.compare(folder):
                    if inode and inode.copy == copy:
                        if inode.is_folder:
                            folders.append(inode.id)
                        continue
                    if copy is not None:
                        _remove(name, handle)
                    if inode:
                        self._manifest.forget(folder, name, inode)
                        yield folder, name
                if (wanted := self._manifest.attributes(folder)) and wanted[0].modified != os.fstat(
                    handle
                ).st_mtime_ns:
                    self._manifest.set_finished(folder, False)


def _remove(name: str, folder: int) -> None:
    if stat.S_ISDIR(os.stat(name, dir_fd=folder, follow_symlinks=False).st_mode):
        shutil.rmtree(name, dir_fd=folder)
    else:
        os.unlink(name, dir_fd=folder)
