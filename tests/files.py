"""Files of every kind, and all that a copy must keep of them. Pods run this file's text, so it imports
nothing of ours."""

import hashlib
import os
import random
import stat
import struct
import subprocess

ACL = struct.pack("<I", 2) + b"".join(
    struct.pack("<HHI", *entry)
    for entry in ((1, 7, 2**32 - 1), (2, 5, 1234), (4, 5, 2**32 - 1), (16, 5, 2**32 - 1), (32, 0, 2**32 - 1))
)
ODD_NAMES = ("odd \n name", "$(id) `id` $HOME", "[a]*?\\", "--delete", os.fsdecode(b"latin-\xe9"))
_KINDS = (
    "ln a/b/big link; touch a/nothing; ln -s nowhere dangling; mkfifo fifo; mknod null c 1 3;"
    " printf end | dd status=none of=holes bs=1M seek=20; truncate -s 30M holes;"
    " chown -h 1000:2000 a a/b/big dangling; chmod 6755 a/b/big; chmod 0 a/nothing; chmod 1777 empty;"
    " touch -h -d '2001-02-03 04:05:06.789' a/b/big dangling a/b"
)


def fill(top, big=None, *, has_acls=True):
    for folder in ("a/b", "empty"):
        (top / folder).mkdir(parents=True)
    (top / "a/b/big").write_bytes(big or random.randbytes(700_000))
    for name in ODD_NAMES:
        (top / name).write_bytes(os.fsencode(name))
    subprocess.run(["sh", "-ec", _KINDS], cwd=top, check=True)
    for path in (top, top / "a", top / "a/b/big"):
        os.setxattr(path, "user.colour", b"blue\0\xff")
    if has_acls:
        os.setxattr(top / "holes", "system.posix_acl_access", ACL)
        os.setxattr(top / "a", "system.posix_acl_default", ACL)


def described(top, without=None):
    """By path, in values that JSON has. The names of one file share a number."""
    found, inodes = {}, {}
    for path in [top, *sorted(top.rglob("*"))]:
        if without and path.is_relative_to(top / without):
            continue
        its = path.lstat()
        is_file = stat.S_ISREG(its.st_mode)
        names = sorted(os.listxattr(path)) if is_file or stat.S_ISDIR(its.st_mode) else []
        contents = hashlib.sha256(path.read_bytes()).hexdigest() if is_file else None
        found[str(path.relative_to(top))] = [
            *(its.st_mode, its.st_uid, its.st_gid, its.st_mtime_ns, its.st_rdev),
            inodes.setdefault(its.st_ino, len(inodes)),
            os.readlink(path) if stat.S_ISLNK(its.st_mode) else contents,
            is_file and its.st_size > its.st_blocks * 512 + (8 << 20),  # it has holes
            {name: os.getxattr(path, name).hex() for name in names if name.startswith(("user.", "system."))},
        ]
    return found
