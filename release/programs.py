"""Runs the programs that make a release."""

from __future__ import annotations

import shlex
import subprocess
import sys
from pathlib import Path


class ReleaseError(Exception):
    """The release cannot be made. The message says why, on one line."""


def run(*words: str | Path, into: Path | None = None) -> None:
    """Shows the command, and its output unless that goes `into` a file. Raises ReleaseError."""
    command = shlex.join(map(str, words))
    print(f"+ {command}", file=sys.stderr, flush=True)
    done = subprocess.run(words, stdout=subprocess.PIPE if into else sys.stderr)
    if done.returncode:
        raise ReleaseError(f"`{command}` has failed with exit code {done.returncode}")
    if into:
        into.write_bytes(done.stdout)
