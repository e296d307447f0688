"""A generated source tree for tar, git and rsync. It is the same in every run."""

from __future__ import annotations

import random
import string
from pathlib import Path, PurePath
from typing import Final

from bench.comparison.workloads import PLAIN_GIT
from tests.integration.commands import run

PACKAGES: Final = {"git": ("git",), "rsync": ("rsync",), "tar": ("tar",)}
FILES_IN_A_FOLDER: Final = 10
MEDIAN_BYTES: Final = 4000
MOST_BYTES: Final = 200_000


def contents(files: int) -> dict[PurePath, str]:
    """Returns text files in nested folders. Most are small and a few are large, as in real sources."""
    chance = random.Random(files)
    words = ["".join(chance.choices(string.ascii_lowercase, k=7)) for _ in range(2000)]
    folders = [PurePath()]
    while len(folders) < files // FILES_IN_A_FOLDER:
        folders.append(chance.choice(folders) / f"{chance.choice(words)}{len(folders)}")
    found = {}
    for number in range(files):
        size = min(MOST_BYTES, int(MEDIAN_BYTES * chance.lognormvariate(0, 1.2)))
        lines = (" ".join(chance.choices(words, k=8)) + "\n" for _ in range(1 + size // 64))
        found[chance.choice(folders) / f"{chance.choice(words)}{number}.c"] = "".join(lines)
    return found


def write(top: Path, files: int) -> None:
    for name, text in contents(files).items():
        (path := top / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def make(source: Path, files: int) -> None:
    """Writes the tree into `source` three times: as the folder `tree`, as `tree.tar` and as the repository
    `git`."""
    write(source / "tree", files)
    run("tar", "--sort=name", "-cf", f"{source}/tree.tar", "-C", str(source), "tree")
    run(*PLAIN_GIT, "init", "--bare", f"{source}/git")
    git = (*PLAIN_GIT, f"--git-dir={source}/git", f"--work-tree={source}/tree")
    run(*git, "add", "--all")
    run(*git, "-c", "user.name=bench", "-c", "user.email=bench@invalid", "commit", "--message=Add the tree")
    run(*git, "repack", "-a", "-d")
