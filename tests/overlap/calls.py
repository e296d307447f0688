"""A call with its result, as the workers, the checker and the report know it."""

from dataclasses import dataclass

LAST_CELL = 3
"""Locks cover bytes 0 to this one, which stands for all the rest of the file."""


@dataclass(frozen=True)
class Call:
    kind: str
    """open, close, mkdir, rmdir, unlink, rename, chdir, stat, lock, unlock, getlk, list, which reads the top
    folder slowly, or tree, which lists everything.

    A process has at most one descriptor. Without one, it skips the calls that need it.
    """
    path: str = ""
    """Names are single letters. A leading slash stands for the history's top folder."""
    target: str = ""
    flag: str = ""
    """O_CREAT, O_EXCL or RENAME_NOREPLACE."""
    family: str = ""
    """fcntl, ofd or flock."""
    mode: str = ""
    """shared or exclusive. A shared open is for reading only."""
    first: int = 0
    last: int = LAST_CELL
    waits: bool = False
    alarm: float = 0
    """Seconds until a signal interrupts the wait."""
    pause: float = 0
    """Seconds before the call."""

    process: int = 0
    machine: int = 0
    begin: int = 0
    """Nanoseconds. The machines share a kernel, and so its monotonic clock."""
    end: int = 0
    result: str = "pending"
    """`ok`, or an errno. A `pending` lock may have been granted. A `blocked` one is not free at `end`."""
    change: str = ""
    """Of the owner's locks: upgrade, downgrade, or growing downgrade, which adds bytes too."""
    inode: int = 0
    names: str = ""
    """What a listing has shown."""
    conflict: dict | None = None
    """The mode, first and last that getlk has reported."""
    tree: dict | None = None
    """The inode number of each path, or 0 for a folder."""

    def __str__(self):
        words = [self.kind, self.path, self.target, self.flag, self.family, self.mode]
        if self.family in ("fcntl", "ofd"):
            words.append(f"{self.first}-{self.last}")
        words += [self.waits and "waiting", self.change and f"({self.change})", "->", self.result]
        words += [self.names, _short(self.inode)]
        words += [self.conflict and "{mode} {first}-{last}".format(**self.conflict)]
        words += [path + (_short(inode) or "/") for path, inode in (self.tree or {}).items()]
        return " ".join(filter(None, words))


def _short(inode):
    return f"#{inode & 0xFFFF:04x}" if inode else ""


def timeline(calls, marked):
    """One line for each call: milliseconds, machine and process, and what happened."""
    start = min(call.begin for call in calls)
    return "\n".join(
        f"{'>>' if call == marked else '  '}"
        f" {(call.begin - start) / 1e6:8.1f} {(call.end - start) / 1e6:8.1f}"
        f"  {'AB'[call.machine]}{call.process}  {call}"
        for call in sorted(calls, key=lambda call: call.begin)
    )
