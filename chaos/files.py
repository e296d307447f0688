"""Models a writer's folder as a small file system: names refer to files, and operations affect both.

Names and files are separate because a power cut can undo one without the other, and because renaming a folder
moves all its contents. Pure, and needs only plain Python, because the writers' pods run it too.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple

from chaos.contents import Run

ROOT = 0
"""The number of the writer's folder."""
FILE_MODE = 0o644
FOLDER_MODE = 0o755

Key = tuple[int, str]
"""A name: the number of the folder that has it, and the name there."""


class Operation(NamedTuple):
    """One system call, or a few that form one logical operation."""

    number: int
    """Counts a writer's operations; also the number of the file that a `create` or `mkdir` makes."""
    kind: str
    """create, append, overwrite, rename, link, unlink, mkdir, rmdir, chmod or fsync."""
    path: str
    to: str = ""
    """The new name of a rename or link."""
    value: int = 0
    """The mode for a chmod, or the number of blocks for a write."""


@dataclass(frozen=True)
class File:
    is_folder: bool
    mode: int
    writes: tuple[Run, ...] = ()
    """Its content."""


@dataclass(frozen=True)
class Born:
    number: int
    file: File


@dataclass(frozen=True)
class Named:
    """The name now refers to that file, or to none."""

    key: Key
    number: int | None


@dataclass(frozen=True)
class Moded:
    number: int
    mode: int


@dataclass(frozen=True)
class Written:
    number: int
    write: Run
    over: bool
    """Whether the write replaces the whole content."""


Effect = Born | Named | Moded | Written


@dataclass
class Files:
    names: dict[Key, int] = field(default_factory=dict)
    files: dict[int, File] = field(default_factory=lambda: {ROOT: File(True, FOLDER_MODE)})

    def at(self, path: str) -> int:
        """Returns the number of the file at `path`. Raises KeyError if there is none."""
        number = ROOT
        for name in path.split("/") if path else ():
            number = self.names[number, name]
        return number

    def key(self, path: str) -> Key:
        """Raises KeyError if the folder is not there."""
        folder, _, name = path.rpartition("/")
        return self.at(folder), name

    def paths(self) -> dict[str, int]:
        """Returns all file numbers by path, each folder before its contents."""
        inside: dict[int, list[tuple[str, int]]] = {}
        for (folder, name), number in sorted(self.names.items()):
            inside.setdefault(folder, []).append((name, number))
        found: dict[str, int] = {}
        left = [("", ROOT)]
        while left:
            path, folder = left.pop()
            for name, number in inside.get(folder, ()):
                found[path + name] = number
                if self.files[number].is_folder:
                    left.append((f"{path}{name}/", number))
        return found

    def effects(self, operation: Operation) -> tuple[Effect, ...]:
        """Returns the effects of the operation if it succeeds. Raises KeyError for a missing path."""
        number, kind, path, to, value = operation
        if kind == "create":
            new = File(False, FILE_MODE)
            write = Written(number, (str(number), value), over=False)
            return Born(number, new), Named(self.key(path), number), write
        if kind == "mkdir":
            return Born(number, File(True, FOLDER_MODE)), Named(self.key(path), number)
        there = self.at(path)
        if kind in ("append", "overwrite"):
            return (Written(there, (str(number), value), over=kind == "overwrite"),)
        if kind == "rename":
            return Named(self.key(path), None), Named(self.key(to), there)
        if kind == "link":
            return (Named(self.key(to), there),)
        if kind in ("unlink", "rmdir"):
            return (Named(self.key(path), None),)
        if kind == "chmod":
            return (Moded(there, value),)
        assert kind == "fsync", kind
        return ()

    def apply(self, effect: Effect) -> None:
        match effect:
            case Born(number, file):
                self.files[number] = file
            case Named(key, None):
                self.names.pop(key, None)
            case Named(key, int(number)):
                self.names[key] = number
            case Moded(number, mode):
                self.files[number] = File(self.files[number].is_folder, mode, self.files[number].writes)
            case Written(number, write, over):
                old = self.files[number]
                self.files[number] = File(False, old.mode, (write,) if over else (*old.writes, write))
