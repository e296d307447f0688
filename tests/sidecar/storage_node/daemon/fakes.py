"""Stand-ins for GlusterFS's processes and for glusterd's files."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

import pytest
from gluster_sidecar.common.model import Service
from gluster_sidecar.common.model.own import parse_service
from gluster_sidecar.contract import host_name
from gluster_sidecar.storage_node.daemon import glusterd, liveness
from gluster_sidecar.storage_node.daemon.liveness import GlusterProcess, Kind, ProbeResult, Watcher

OWN = host_name(1, "default")
INFO = "vols/data/info"
BRICK = GlusterProcess(Kind.BRICK, 71, "71.4711.boot", "/b.socket", "/data/brick")
GLUSTERD = GlusterProcess(Kind.GLUSTERD, 72, "72.4712.boot", "/g.socket")


def peer(node: int) -> str:
    return f"peers/uuid-{node}"


def brick(node: int) -> str:
    return f"vols/data/bricks/{host_name(node, 'default')}:-data-brick"


def glusterd_of_four(state: Path) -> Path:
    """Writes an abridged state directory of glusterd 11.1 on node 1."""
    for folder in ("peers", "vols/data/bricks"):
        (state / folder).mkdir(parents=True)
    (state / "glusterd.info").write_text("UUID=uuid-1\noperating-version=110000\n")
    lines = ["type=2", "count=4", "volume-id=8e365f4a", "status=1"]
    for node in range(1, 5):
        lines.append(f"brick-{node - 1}={Path(brick(node)).name}")
        (state / brick(node)).write_text(f"hostname={host_name(node, 'default')}\n")
        if node > 1:
            (state / peer(node)).write_text(
                f"uuid=uuid-{node}\nstate=3\nhostname1={host_name(node, 'default')}\n"
            )
    (state / INFO).write_text("\n".join(lines) + "\n")
    return state


@dataclass
class Machine:
    """A fake machine: its processes, their answers, and its clock."""

    folder: Path
    parts: list[GlusterProcess] = field(default_factory=lambda: [BRICK, GLUSTERD])
    says: dict[str, ProbeResult] = field(default_factory=dict)
    disk: str = ""
    now: float = 1000.0
    asking: float = liveness.ASK_SECONDS
    """The seconds that an unanswered probe takes."""
    killed: list[int] = field(default_factory=list)
    work: float = 0.0
    """Share of a core that each part uses."""
    pid_files: set[int] = field(default_factory=lambda: {BRICK.pid})

    def ask(self, path: str) -> ProbeResult:
        said = self.says.get(path, ProbeResult.ANSWERS)
        self.now += self.asking if said is ProbeResult.SILENT else 0
        return said

    def wrong(self) -> str:
        return self.disk

    def watcher(self) -> Watcher:
        (self.folder / "end").parent.mkdir(exist_ok=True)
        files = (self.folder / "bricks", self.folder / "service", self.folder / "end")
        clock, spent = lambda: self.now, lambda _: self.work * self.now
        return Watcher(
            lambda: self.parts, self, *files, self.ask, clock, spent=spent, expected=lambda: self.pid_files
        )

    def told(self) -> tuple[str, Service]:
        bricks, rest = ((self.folder / name).read_text() for name in ("bricks", "service"))
        return bricks.strip(), parse_service(rest)


def glusterd_that(does: str, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (folder / "glusterd").write_text(f"#!/bin/sh\n{does}\n")
    (folder / "glusterd").chmod(0o755)
    monkeypatch.setenv("PATH", str(folder), prepend=":")
    monkeypatch.setattr(glusterd, "RESTART_SECONDS", 0)
    # Outside of a container, `supervise` would kill the heal daemons of every lab on this machine.
    monkeypatch.setattr("gluster_sidecar.storage_node.daemon.shd_watchdog.find_orphans", list)
