"""Parses the text of /proc/PID/mountinfo."""

from __future__ import annotations

import re
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Mount:
    device: str
    """The major and minor number of the file system. Each FUSE mount has its own."""
    point: str
    read_only: bool
    kind: str
    source: str
    number: int
    parent: int
    """The ID of the parent mount."""
    shared: int
    """The peer group to which it propagates mounts (`shared:N`); 0 for none."""
    follows: int
    """The peer group from which it receives mounts (`master:N`); 0 for none."""
    options: str = field(default="", compare=False)
    """Those of the file system, which all of its mounts share."""
    root: str = field(default="/", compare=False)
    """What it shows of the file system. The path ends in `//deleted` once the kernel has dropped the name."""
    follows_links: bool = field(default=True, compare=False)

    def groups(self) -> set[int]:
        return {self.shared, self.follows} - {0}


def parse(mountinfo: str) -> list[Mount]:
    """Parses /proc/self/mountinfo. At each mount point, the lowest mount comes first."""
    return [_parse_line(line) for line in mountinfo.split("\n") if line]


def _parse_line(line: str) -> Mount:
    left, _, right = line.partition(" - ")
    words, (kind, source, *options) = left.split(" "), right.split()
    groups = dict(word.split(":") for word in words[6:] if ":" in word)
    return Mount(
        device=words[2],
        point=_unescape(words[4]),
        read_only="ro" in words[5].split(","),
        kind=kind,
        source=_unescape(source),
        number=int(words[0]),
        parent=int(words[1]),
        shared=int(groups.get("shared", 0)),
        follows=int(groups.get("master", 0)),
        options=" ".join(options),
        root=_unescape(words[3]),
        follows_links="nosymfollow" not in words[5].split(","),
    )


def _unescape(text: str) -> str:
    """Decodes the kernel's octal escapes for whitespace."""
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), text)


def file_system_at(mountinfo: str, directory: str) -> list[str] | None:
    """Returns the type, source and options of the topmost mount at exactly `directory`, if there is one."""
    stack = [mount for mount in parse(mountinfo) if mount.point == directory]
    return [stack[-1].kind, stack[-1].source, stack[-1].options] if stack else None


def mount_type(mountinfo: str, directory: str) -> str | None:
    file_system = file_system_at(mountinfo, directory)
    return file_system[0] if file_system else None


def writable(mount: str, mountinfo: str) -> bool | None:
    """Whether the file system at `mount` is writable, even if this mount of it is not. None without one."""
    file_system = file_system_at(mountinfo, mount)
    return "ro" not in file_system[2].split(",") if file_system else None


def has_file_labels(mount: str, mountinfo: str) -> bool:
    """Whether SELinux labels each file at `mount`, instead of the mount as a whole."""
    file_system = file_system_at(mountinfo, mount)
    names = {option.partition("=")[0] for option in file_system[2].split(",")} if file_system else set()
    return "seclabel" in names and "context" not in names
