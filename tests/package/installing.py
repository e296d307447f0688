"""Builds and installs the distribution as a user does. pip needs its index for that."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

from lab.paths import CHECKOUT


def _run(*command: str | Path, cwd: Path) -> str:
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def repository(folder: Path) -> str:
    """Commits the checkout's files as they are now to a new repository, and returns its URL for pip."""
    for name in _run("git", "ls-files", "-zco", "--exclude-standard", cwd=CHECKOUT).split("\0"):
        if (CHECKOUT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(CHECKOUT / name, folder / name)
    author = ("-c", "user.name=test", "-c", "user.email=test@example.invalid")
    for words in (("init",), ("add", "."), (*author, "commit", "--no-verify", "--message=Copy")):
        _run("git", *words, cwd=folder)
    return f"git+{folder.as_uri()}"


def wheel(folder: Path) -> Path:
    _run(sys.executable, "-m", "pip", "wheel", "--no-deps", CHECKOUT, cwd=folder)
    (built,) = folder.glob("*.whl")
    return built


def install(project: Path, *what: str | Path) -> Path:
    """Creates the project's `.venv` with the tested versions of all else, and returns its `bin`."""
    _run(sys.executable, "-m", "venv", "--without-pip", ".venv", cwd=project)
    pip = (sys.executable, "-m", "pip", "--python", ".venv/bin/python", "install", "--no-compile")
    _run(*pip, "--constraint", CHECKOUT / "requirements-dev.lock", *what, cwd=project)
    return project / ".venv/bin"
