"""Runs a writer on a local folder that stands in for the volume."""

from __future__ import annotations

import os
import random
from dataclasses import dataclass
from pathlib import Path

import pytest

from chaos import writer
from chaos.journal import Event, read
from chaos.scan import Tree, scan

OPERATIONS = 400


@dataclass
class CountingLog(writer.Log):
    """Stops its writer after `left` operations."""

    left: int = OPERATIONS
    stop: writer.Writer | None = None

    def say(self, **what: object) -> None:
        super().say(**what)
        self.left -= "ask" in what
        if self.stop and self.left == 0:
            self.stop.stopped = True


@dataclass(frozen=True)
class Written:
    folder: Path
    events: tuple[Event, ...]

    def found(self) -> Tree:
        return scan(str(self.folder))


def written(place: Path, seed: int, monkeypatch: pytest.MonkeyPatch, operations: int = OPERATIONS) -> Written:
    """Runs a writer without pauses and returns what it did."""
    monkeypatch.setattr(writer, "REST", 0)
    monkeypatch.setattr(writer, "STALE", 0)
    monkeypatch.chdir(place)  # the writer changes the working directory too
    monkeypatch.setattr(os, "fsync", lambda file: None)
    log = CountingLog(str(place / "log"), operations)
    log.stop = writer.Writer(str(place / "folder"), log, random.Random(seed))
    log.stop.run()
    return Written(place / "folder", read((place / "log").read_text()))
