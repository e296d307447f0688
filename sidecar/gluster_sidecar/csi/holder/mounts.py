"""Lists mounts, and mounts and unmounts through system calls.

The programs `mount` and `umount` inspect their target first, which fails on a dead FUSE mount. They would
refuse exactly the mounts that need repair.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import stat
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system import nofollow
from gluster_sidecar.common.system.mount_table import Mount, parse

FUSE: Final = "fuse.glusterfs"
FLOOR: Final = "gluster-floor"
"""The source name of the floor: the empty file system under every published mount. It marks our targets."""

_READ_ONLY: Final = 0x1
_NOSUID, _NODEV, _NOEXEC, _NOSYMFOLLOW = 0x2, 0x4, 0x8, 0x100
_HARMLESS: Final = _NOSUID | _NODEV
"""Without these flags, root access to the volume on one Kubernetes node would give root on all of them:
through a set-uid program from a shell, or through a device node from a container."""
_REMOUNT: Final = 0x20
_BIND: Final = 0x1000
_PRIVATE: Final = 1 << 18
_OPEN_TREE, _MOVE_MOUNT = 428, 429  # system calls of Linux 5.2, the same on all architectures
_OPEN_TREE_CLONE, _MOVE_FROM_DESCRIPTOR, _AT_FDCWD = 0x1, 0x4, -100
_LARGEST_READ: Final = 1 << 20
_FUSE_OPTIONS: Final = "rootmode=40000,user_id=0,group_id=0,default_permissions,allow_other"
_FORCE: Final = 0x1
_DETACH: Final = 0x2
_NOFOLLOW: Final = 0x8

_libc = ctypes.CDLL(None, use_errno=True)
_libc.mount.argtypes = [*[ctypes.c_char_p] * 3, ctypes.c_ulong, ctypes.c_char_p]


def at(point: str) -> list[Mount]:
    """All mounts on exactly this path, the lowest first."""
    return [mount for mount in parse(Path("/proc/self/mountinfo").read_text()) if mount.point == point]


def _call(done: int, what: str) -> None:
    if done < 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{what}: {os.strerror(number)}")


def _mount(source: str, target: str, kind: str | None, flags: int, data: str | None) -> None:
    words = [None if text is None else os.fsencode(text) for text in (source, target, kind, data)]
    _call(_libc.mount(words[0], words[1], words[2], flags, words[3]), f"mount on {target}")


def lay_floor(target: str) -> None:
    """Mounts an empty, read-only file system. Raises OSError."""
    flags = _READ_ONLY | _NOSUID | _NODEV | _NOEXEC
    _mount(FLOOR, target, "tmpfs", flags, "size=4k,nr_inodes=2,mode=0555")


def lay_private(target: str) -> None:
    """Mounts a private tmpfs, so that mounts inside it do not propagate. Raises OSError."""
    _mount(FLOOR, target, "tmpfs", _NOSUID | _NODEV | _NOEXEC, "size=64k,mode=0700")
    make_private(target)


def make_private(target: str) -> None:
    """Turns off propagation to and from the mount. Raises OSError."""
    _mount("none", target, None, _PRIVATE, None)


def harden(target: str) -> None:
    """Disables set-uid programs and device nodes on this mount and later binds of it. Raises OSError."""
    _mount("none", target, None, _REMOUNT | _BIND | _HARMLESS, None)


def mount_fuse(source: str, target: str, device: int, *, read_only: bool = False) -> None:
    """Calls on it wait until a client reads the device. Raises OSError."""
    flags = _READ_ONLY if read_only else 0
    _mount(source, target, FUSE, flags, f"fd={device},{_FUSE_OPTIONS},max_read={_LARGEST_READ}")
    harden(target)


def raise_read_ahead(target: str) -> None:
    """Lets sequential reads use the largest requests. Call it once the client answers: its first reply sets
    the default of 128 KiB. Raises OSError."""
    for mount in at(target)[-1:]:
        Path(f"/sys/class/bdi/{mount.device}/read_ahead_kb").write_text(str(_LARGEST_READ // 1024))


def detached_copy(source: str) -> int:
    """Returns a descriptor for `attach_copy`. Raises OSError."""
    copy: int = _libc.syscall(_OPEN_TREE, _AT_FDCWD, os.fsencode(source), _OPEN_TREE_CLONE | os.O_CLOEXEC)
    _call(copy, f"copy of the mount {source}")
    return copy


def attach_copy(copy: int, target: str) -> None:
    """Raises OSError."""
    done = _libc.syscall(_MOVE_MOUNT, copy, b"", _AT_FDCWD, os.fsencode(target), _MOVE_FROM_DESCRIPTOR)
    _call(done, f"mount on {target}")


def abort(target: str) -> None:
    """Unmounts a FUSE mount, and makes all calls fail on all its copies. Raises OSError."""
    _call(_libc.umount2(os.fsencode(target), _FORCE | _DETACH | _NOFOLLOW), f"unmount of {target}")


def clone(source: str, target: str) -> None:
    """Bind-mounts the top mount at `source` on `target`. Raises OSError."""
    _mount(source, target, None, _BIND, None)


def bind(
    source: str,
    target: str,
    *,
    read_only: bool,
    scratch: Path,
    no_exec: bool = False,
    no_symlinks: bool = False,
) -> None:
    """Bind-mounts `source` at `target`, on top of any existing mounts. Raises OSError.

    A bind mount gets its flags in a second call, but propagates to other pods in the first. So this sets them
    on `scratch` and binds it from there.
    """
    flags = (
        (_READ_ONLY if read_only else 0) | (_NOEXEC if no_exec else 0) | (_NOSYMFOLLOW if no_symlinks else 0)
    )
    if not flags:
        _mount(source, target, None, _BIND, None)
        return
    aside = str(scratch)
    clear(aside)  # left by a process that was killed halfway
    scratch.mkdir(parents=True, exist_ok=True)
    _mount(source, aside, None, _BIND, None)
    try:
        _mount("none", aside, None, _REMOUNT | _BIND | _HARMLESS | flags, None)
        if no_symlinks and any(mount.follows_links for mount in at(aside)):
            raise OSError(errno.EOPNOTSUPP, "this node's Linux ignores nosymfollow: upgrade it to 5.10")
        _mount(aside, target, None, _BIND, None)
    finally:
        detach(aside)


def detach(target: str) -> None:
    """Unmounts the top mount at the path, without waiting for the file system. Raises OSError."""
    _call(_libc.umount2(os.fsencode(target), _DETACH | _NOFOLLOW), f"unmount of {target}")


def clear(target: str) -> None:
    """Unmounts all mounts at the path."""
    while at(target):
        detach(target)


def open_directory(root: str, path: str, *, make: bool) -> int:
    """Opens the folder `path` under `root`, and follows no link. The caller closes the descriptor. Raises
    OSError."""
    with contextlib.ExitStack() as opened:
        folder = opened.enter_context(nofollow.open_directory(root, (), os.O_RDONLY))
        for name in path.split("/") if path else ():
            if make:
                with contextlib.suppress(FileExistsError):
                    _make(name, folder)
            folder = opened.enter_context(nofollow.open_directory(name, (), os.O_RDONLY, dir_fd=folder))
        return os.dup(folder)


def _make(name: str, parent: int) -> None:
    """Creates a folder of root. It would inherit the fsGroup that a pod has given to its parent."""
    os.mkdir(name, 0o755, dir_fd=parent)
    with nofollow.open_directory(name, (), os.O_RDONLY, dir_fd=parent) as folder:
        if os.fstat(folder).st_mode & stat.S_ISGID:
            os.fchown(folder, -1, 0)
            os.fchmod(folder, 0o755)
