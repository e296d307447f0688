"""Tracks background processes by pid and start time, and finds them by a marker variable.

A pid alone is never trusted, because the kernel reuses pids. If a command dies between starting a process and
recording it, the marker in the process's environment still identifies it.
"""

from __future__ import annotations

import contextlib
import json
import os
import resource
import select
import signal
import subprocess
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.waiting import looks

_ENTER: Final = """
ulimit -n "$1"; left=$2; shift 2
while [ "$left" -gt 0 ]; do echo $$ >"$1" || exit 1; shift; left=$((left - 1)); done
exec "$@"
"""
"""A script that joins the cgroups and execs the program, so that the pid stays the same.

It never forks, because a child would survive if the script were killed during startup.
"""

MARK: Final = "GLUSTER_LAB_PROCESS"
"""The environment variable that marks every background process of a lab. Its value is the lab's id."""

EXEC_SECONDS: Final = 5
"""How long a search waits for a process that is in the middle of an exec."""

CLEAN: Final = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}
"""The base environment of background processes. The caller's proxy settings would misroute their requests."""


@dataclass(frozen=True)
class Process:
    """Identifies a process even if its pid is reused. `started` is in clock ticks since boot."""

    pid: int
    started: int


def look(pid: int) -> Process | None:
    """Returns the process that has this pid now, or None if there is none or it is a zombie."""
    fields = _stat(pid)
    return Process(pid, int(fields[19])) if fields and fields[0] not in "ZX" else None


def state(pid: int) -> str:
    """Returns the kernel's state letter: R, S, D or T (stopped). Empty if the process does not exist."""
    fields = _stat(pid)
    return fields[0] if fields else ""


def _stat(pid: int) -> list[str]:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return []


def alive(process: Process | None) -> bool:
    return process is not None and look(process.pid) == process


def send(process: Process, number: signal.Signals) -> bool:
    """Sends a signal to exactly this process. Returns False if it is gone."""
    handle = _open(process)
    if handle is None:
        return False
    try:
        signal.pidfd_send_signal(handle, number)
        return True
    except ProcessLookupError:
        return False
    finally:
        os.close(handle)


def kill(process: Process, seconds: float = 10) -> None:
    """Sends SIGKILL and waits until the process is gone. Raises LabError on timeout."""
    handle = _open(process)
    if handle is None:
        return
    try:
        signal.pidfd_send_signal(handle, signal.SIGKILL)
        if not select.select([handle], [], [], seconds)[0]:
            raise LabError(f"process {process.pid} does not end: see /proc/{process.pid}/stack")
        _reap(process.pid)
    except ProcessLookupError:
        return
    finally:
        os.close(handle)


def _open(process: Process) -> int | None:
    """Returns a pidfd for exactly this process, or None if it is gone. The caller must close it."""
    while alive(process):
        # During exit or exec, the kernel may return ENOENT (pidfd_open(2)).
        with contextlib.suppress(ProcessLookupError, FileNotFoundError):
            handle = os.pidfd_open(process.pid)
            if alive(process):
                return handle
            os.close(handle)
    return None


def _reap(pid: int) -> None:
    """Reaps the process if it is our child, because no other process can."""
    with contextlib.suppress(ChildProcessError):
        os.waitpid(pid, os.WNOHANG)


def _most_files() -> str:
    """Returns the hard limit on open files, as an argument for ulimit."""
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    return "unlimited" if most == resource.RLIM_INFINITY else str(most)


@dataclass(frozen=True)
class Registry:
    """The processes that a lab started, indexed by name."""

    folder: Path
    logs: Path
    lab_id: str

    def names(self) -> list[str]:
        return sorted(path.stem for path in self.folder.glob("*.json"))

    def get(self, name: str) -> Process | None:
        """Returns the running process of that name, or None."""
        try:
            process = Process(**json.loads((self.folder / f"{name}.json").read_text()))
        except (OSError, ValueError, TypeError):
            return None
        return process if alive(process) else None

    def known(self, name: str) -> bool:
        """Whether a process of that name was started, dead or alive."""
        return (self.folder / f"{name}.json").exists()

    def start(
        self,
        name: str,
        argv: Sequence[str],
        *,
        netns: str | None = None,
        cgroups: Sequence[Path] = (),
        env: Mapping[str, str] | None = None,
    ) -> Process:
        """Starts `argv` in its own session, its output appended to the log of that name."""
        enter = ["nsenter", f"--net=/run/netns/{netns}", "--"] if netns else []
        joins = [str(cgroup / "cgroup.procs") for cgroup in cgroups]
        with self.log(name).open("ab") as log:
            child = subprocess.Popen(
                ["sh", "-c", _ENTER, name, _most_files(), str(len(joins)), *joins, *enter, *argv],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env={**CLEAN, **(env or {}), MARK: self.lab_id},
                start_new_session=True,
            )
        child.returncode = 0  # the child outlives us; this suppresses Popen's warning
        process = look(child.pid)
        if process is None:
            raise LabError(f"{name} ended at once: {self.last_words(name)}")
        new = self.folder / f"{name}.new"
        new.write_text(json.dumps(asdict(process)))
        new.replace(self.folder / f"{name}.json")
        return process

    def ensure(
        self, name: str, argv: Sequence[str], netns: str, env: Mapping[str, str], say: Callable[[str], None]
    ) -> None:
        """Starts the process unless it is running, and reports a restart."""
        if self.get(name) is None:
            if self.known(name):
                say(f"{name} had ended: starting it again")
            self.start(name, argv, netns=netns, env=env)

    def check(self, names: Iterable[str]) -> None:
        """Raises LabError if any of the named processes is not running."""
        for name in names:
            if self.get(name) is None:
                raise LabError(f"{name} ended: {self.last_words(name)}")

    def log(self, name: str) -> Path:
        return self.logs / f"{name}.log"

    def last_words(self, name: str) -> str:
        """Returns the last line of the process's log, and the log's path."""
        try:
            lines = self.log(name).read_bytes()[-4000:].decode(errors="replace").strip().splitlines()
        except OSError:
            lines = []
        return f"{lines[-1][-300:] if lines else 'it said nothing'}; log: {self.log(name)}"


def processes() -> Iterator[int]:
    for entry in os.listdir("/proc"):
        if entry.isdecimal():
            yield int(entry)


def of_lab(lab_id: str, namespaces: frozenset[int]) -> list[Process]:
    """Returns the lab's processes and their descendants, found by marker, cgroup or network namespace.

    `namespaces` are the inodes of the lab's network namespaces.
    """
    mark = f"{MARK}={lab_id}\0".encode()
    found = []
    for pid in processes():
        if pid != os.getpid() and _belongs(pid, mark, f"/{lab_id}/", namespaces):
            process = look(pid)
            if process is not None:
                found.append(process)
    return found


def _belongs(pid: int, mark: bytes, cgroup: str, namespaces: frozenset[int]) -> bool:
    root = Path(f"/proc/{pid}")
    try:
        if mark in _environment(pid) + b"\0":
            return True
        if any(cgroup in line + "/" for line in (root / "cgroup").read_text().splitlines()):
            return True
        return (root / "ns/net").stat().st_ino in namespaces
    except OSError:
        return False


def _environment(pid: int) -> bytes:
    """The variables seem empty during an exec, even after `Popen` has returned. Raises OSError."""
    file = Path(f"/proc/{pid}/environ")
    if found := file.read_bytes():
        return found
    for waited in looks():
        if not _is_in_exec(pid) or waited > EXEC_SECONDS:
            break
    return file.read_bytes()


def _is_in_exec(pid: int) -> bool:
    """Whether the process has memory but no code yet. The kernel enters the code after the variables."""
    fields = _stat(pid)
    return bool(fields) and fields[20] != "0" and fields[23] == "0"
