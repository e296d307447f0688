"""A root folder in memory, which has the image's rsync and restic and cannot change the host's files."""

import os
import shlex
import shutil
import sys
from pathlib import Path

from gluster_sidecar.common.system import libc

UNSHARE = ("unshare", "--mount", "--net", "--pid", "--mount-proc", "--kill-child")
STATE = Path("/state")
"""Has all files that one history can change."""
_READ_ONLY, _REMOUNT, _BIND = 1, 32, 4096
_NEW_MOUNTS, _NEW_HOST_NAME = 0x20000, 0x4000000


def bind(source, target, *, read_only=False):
    os.makedirs(target, exist_ok=True)
    libc.call("mount", os.fsencode(source), os.fsencode(target), None, _BIND, None, filename=str(source))
    if read_only:
        libc.call("mount", None, os.fsencode(target), None, _REMOUNT | _BIND | _READ_ONLY, None)


def mount_memory(target):
    libc.call("mount", b"tmpfs", os.fsencode(target), b"tmpfs", 0, None)


def enter(root, image):
    assert os.getpid() == 1, f"run this under `{shlex.join(UNSHARE)}`"
    mount_memory(root)
    for folder in sorted(
        {"/bin", "/dev", "/lib", "/lib64", "/proc", "/sbin", "/usr", sys.base_prefix, *sys.path}
    ):
        if os.path.isdir(folder):
            bind(folder, f"{root}{folder}", read_only=True)
    bind(image, root / "image", read_only=True)
    os.chroot(root)
    os.chdir("/")
    for folder in ("/etc", "/programs", "/run", "/scratch", "/var/run", STATE):
        os.makedirs(folder, exist_ok=True)
    shutil.copy("/image/etc/passwd", "/etc")
    loader = next(Path("/image/usr/lib").glob("*-linux-gnu/ld-linux*"))
    for name in ("restic", "rsync"):
        script = Path("/programs", name)
        script.write_text(f'#!/bin/sh\nexec {loader} --library-path {loader.parent} /image/bin/{name} "$@"\n')
        script.chmod(0o755)
    os.environ.clear()
    os.environ.update(PATH="/programs:/usr/bin:/usr/sbin", TMPDIR="/scratch", GOMAXPROCS="1", GOGC="400")


def enter_container(host_name, mounts):
    """`mounts` has a folder, its mount point, and whether it is read-only."""
    libc.call("unshare", _NEW_MOUNTS | _NEW_HOST_NAME)
    libc.call("sethostname", host_name.encode(), len(host_name))
    mount_memory("/scratch")
    for source, target, read_only in mounts:
        bind(source, target, read_only=read_only)
