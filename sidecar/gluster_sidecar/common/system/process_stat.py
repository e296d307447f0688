"""Reads /proc/PID/stat, as proc_pid_stat(5) describes it."""

from __future__ import annotations

from pathlib import Path


class ProcessStat:
    def __init__(self, pid: int, proc: Path = Path("/proc")) -> None:
        """Raises OSError if there is no such process."""
        # The command's name comes before these fields, and may contain spaces and parentheses.
        self._fields = (proc / f"{pid}/stat").read_text().rpartition(")")[2].split()

    @property
    def state(self) -> str:
        return self._fields[0]

    @property
    def cpu_ticks(self) -> int:
        return int(self._fields[11]) + int(self._fields[12])

    @property
    def start_ticks(self) -> int:
        return int(self._fields[19])

    def blocks(self, signal: int) -> bool:
        return bool(int(self._fields[29]) & 1 << (signal - 1))
