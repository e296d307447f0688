"""Changes a folder until stdin closes or a change fails. This standalone program needs only Python.

    python3 changes.py FOLDER SEED RENAMES

RENAMES is `any`, `to-new-names` or `none`.
Prints a line for each acknowledged change. The last line is JSON: `there` has the expected mode and content
by path (folders have no content), and `asked` has the paths of the change that failed. Nothing is synced.
"""

from __future__ import annotations

import json
import os
import random
import select
import sys

Entry = tuple[int, str | None]
MODES = (0o600, 0o640, 0o644, 0o755)


class Changes:
    """Makes one random change at a time, based on the folder's current contents."""

    def __init__(self, seed: str, renames: str) -> None:
        self.renames = renames
        self.random = random.Random(seed)
        self.there: dict[str, Entry] = {}
        self.asked: list[str] = []
        self.number = 0

    def one(self) -> None:
        self.number += 1
        kinds = [self.create, self.create, self.make_folder, self.chmod, self.append]
        kinds += [] if self.renames == "none" else [self.rename, self.rename]
        kinds += [self.unlink, self.remove_folder]
        self.random.choice(kinds if len(self.sorted(folders=False)) > 4 else kinds[:3])()
        self.asked = []

    def new(self) -> str:
        folders = ["", *(f"{path}/" for path in self.sorted(folders=True))]
        return f"{self.random.choice(folders)}{self.number}"

    def sorted(self, *, folders: bool) -> list[str]:
        return sorted(path for path, (_, content) in self.there.items() if (content is None) == folders)

    def create(self) -> None:
        self.asked = [path := self.new()]
        mode, text = self.random.choice(MODES), f"{self.number} " * 100
        self.write(path, os.O_CREAT | os.O_EXCL, text, mode)
        self.there[path] = mode, text

    def append(self) -> None:
        self.asked = [path := self.random.choice(self.sorted(folders=False))]
        mode, before = self.there[path]
        self.write(path, os.O_APPEND, "more", mode)
        self.there[path] = mode, f"{before}more"

    def write(self, path: str, flags: int, text: str, mode: int) -> None:
        file = os.open(path, os.O_WRONLY | flags, mode)
        os.write(file, text.encode())
        os.close(file)

    def make_folder(self) -> None:
        self.asked = [path := str(self.number)]
        os.mkdir(path, 0o755)
        self.there[path] = 0o755, None

    def chmod(self) -> None:
        self.asked = [path := self.random.choice(sorted(self.there))]
        mode = self.random.choice(MODES)
        os.chmod(path, mode)
        self.there[path] = mode, self.there[path][1]

    def rename(self) -> None:
        """Renames a folder or a file. A file sometimes replaces another."""
        old = self.random.choice(sorted(self.there))
        is_folder = self.there[old][1] is None
        taken = self.sorted(folders=False) if self.renames == "any" else []
        new = str(self.number) if is_folder else self.random.choice([self.new(), *taken])
        self.asked = [old, new]
        os.rename(old, new)
        if old != new:
            moved = {path for path in self.there if path == old or path.startswith(f"{old}/")}
            for path in sorted(moved):
                self.there[new + path.removeprefix(old)] = self.there.pop(path)

    def unlink(self) -> None:
        self.asked = [path := self.random.choice(self.sorted(folders=False))]
        os.unlink(path)
        del self.there[path]

    def remove_folder(self) -> None:
        used = {os.path.dirname(path) for path in self.there}
        empty = [path for path in self.sorted(folders=True) if path not in used]
        if empty:
            self.asked = [path := self.random.choice(empty)]
            os.rmdir(path)
            del self.there[path]


def main(folder: str, seed: str, renames: str) -> None:
    os.chdir(folder)
    os.umask(0)
    changes = Changes(seed, renames)
    try:
        while not select.select([sys.stdin], [], [], 0)[0]:
            changes.one()
            print(changes.number, flush=True)
    except OSError as error:
        print(error, file=sys.stderr)
    print(json.dumps({"there": changes.there, "asked": changes.asked}))


if __name__ == "__main__":
    main(*sys.argv[1:])
