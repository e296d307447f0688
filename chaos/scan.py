"""Reads the contents of a folder as values that can be logged and compared.

Needs only plain Python, because the writers' pods run it too. As a program it prints the result as JSON:

    python3 -m chaos.scan FOLDER
"""

from __future__ import annotations

import errno
import json
import os
import stat
import sys
from typing import NamedTuple

from chaos.contents import runs, text


class Entry(NamedTuple):
    """A directory entry and the file that it refers to."""

    mode: int = 0
    inode: int = 0
    """Equal for all hard links to a file."""
    content: str | None = None
    """In the format of `contents.text`; None for a folder."""
    error: str = ""
    """Why it could not be read; then nothing else is known."""


TWICE = "listed more than once"
"""The error for a name that its folder lists twice."""

Tree = dict[str, Entry]
"""Entries by path, relative to the folder."""


def scan(folder: str) -> Tree:
    """Raises OSError if the folder itself is unreadable. Other read errors are recorded in the entries."""
    found: Tree = {}
    _scan(folder, "", found)
    return found


def _scan(folder: str, below: str, found: Tree) -> None:
    names = os.listdir(folder)
    for name in sorted(set(names)):
        path = os.path.join(folder, name)
        if names.count(name) > 1:  # GlusterFS lists a name twice if two replica sets have it
            found[below + name] = Entry(error=TWICE)
            continue
        try:
            known = os.lstat(path)
            mode = stat.S_IMODE(known.st_mode)
            if stat.S_ISDIR(known.st_mode):
                found[below + name] = Entry(mode, known.st_ino)
                _scan(path, f"{below}{name}/", found)
            else:
                with open(path, "rb") as file:
                    found[below + name] = Entry(mode, known.st_ino, text(runs(file.read())))
        except OSError as error:
            found[below + name] = Entry(error=name_of(error))


def name_of(error: OSError) -> str:
    """
    >>> name_of(OSError(5, "Input/output error"))
    'EIO'
    """
    return errno.errorcode.get(error.errno or 0, str(error))


def parse(found: dict[str, list[object]]) -> Tree:
    """Converts decoded JSON to a tree."""
    return {path: Entry(*entry) for path, entry in found.items()}  # type: ignore[arg-type]


if __name__ == "__main__":
    print(json.dumps(scan(sys.argv[1])))
