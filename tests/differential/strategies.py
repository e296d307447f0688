"""Calls for Hypothesis to draw. What is drawn does not depend on the tree: a `Pick` is resolved later."""

import fcntl
import os
import stat
import struct
from dataclasses import dataclass
from functools import reduce
from operator import or_

from hypothesis import strategies as st

from tests.differential.allowed import KEEP_SIZE, PUNCH_HOLE, ZERO_RANGE
from tests.differential.calls import ALL
from tests.differential.comparison import DATES, ROOT

ALICE, BOB, CAROL, TEAM = 4401, 4402, 4403, 4400
UTIME_NOW, UTIME_OMIT = (0, 2**30 - 1), (0, 2**30 - 2)
FS_IOC_GETFLAGS, FS_IOC_FIEMAP = 0x80086601, 0xC020660B
ACCESS_ACL, DEFAULT_ACL = "system.posix_acl_access", "system.posix_acl_default"
CAPABILITY = struct.pack("<5I", 0x02000000, 1 << 10, 0, 0, 0).hex()


@dataclass(frozen=True)
class Pick:
    kind: str
    """See `Sequence.choices`."""
    number: int = 0


def pick(*kinds):
    return st.builds(Pick, any_of(*kinds), st.integers(0, 59))


def any_of(*values):
    return st.sampled_from(values)


def flags(*values):
    return st.lists(any_of(*values), max_size=2).map(lambda chosen: reduce(or_, chosen, 0))


def call(name, *arguments):
    drawn = (value if isinstance(value, st.SearchStrategy) else st.just(value) for value in arguments)
    return st.tuples(st.just(name), *drawn)


def acl(mode, named=()):
    """`named` has the rights of CAROL and of TEAM. Without them, the ACL is only a mode."""
    entries = [(0x01, mode >> 6, -1), (0x04, mode >> 3, -1), (0x20, mode, -1)]
    if named:
        entries += [(0x02, named[0], CAROL), (0x08, named[1], TEAM), (0x10, mode >> 3 | 4, -1)]
    packed = (struct.pack("<HHi", tag, rights & 7, who) for tag, rights, who in sorted(entries))
    return (struct.pack("<I", 2) + b"".join(packed)).hex()


USERS = any_of(ROOT, ROOT, [ALICE, TEAM], [ALICE, TEAM], [BOB, TEAM], [CAROL])
RIGHTS = any_of(0o777, 0o775, 0o666, 0o755, 0o700, 0o444, 0o070, 0o333, 0)
MODES = st.builds(or_, RIGHTS, flags(stat.S_ISGID, stat.S_ISUID, stat.S_ISVTX))
OFFSETS = any_of(0, 1, 1000, 4096, 5000, 65_536, 200_001)
LENGTHS = any_of(1001, 1, 4096, 12_288, 140_000)
LETTERS = any_of(*"uvwxyz")
WHEN = any_of(UTIME_NOW, UTIME_OMIT, *DATES)
ACLS = st.builds(acl, RIGHTS, any_of((), (7, 0), (0, 6), (4, 7)))
XATTRS = any_of("user.a", "user.a", "user.b", "trusted.overlay.a", ACCESS_ACL, DEFAULT_ACL)
ACCESS = any_of(os.O_RDWR, os.O_RDWR, os.O_RDONLY, os.O_WRONLY)
FILE_FLAGS = (os.O_APPEND, os.O_TRUNC, os.O_SYNC, os.O_DSYNC, os.O_NOATIME, os.O_NOFOLLOW, os.O_EXCL)
ALLOCATIONS = any_of(
    *2 * (0, PUNCH_HOLE | KEEP_SIZE, ZERO_RANGE, ZERO_RANGE | KEEP_SIZE),
    KEEP_SIZE,
    PUNCH_HOLE,
    0x08,
    0x20,
    0x40,
)
LOCK_FAMILIES = any_of("flock", "F_SETLK", "F_OFD_SETLK")

NEW_SLOT, FAMILY = Pick("new slot"), Pick("family")
OPEN_FILE = pick("open file")
NAME = pick("name", "name", "name", "name from descriptor")
OLD_NAME = pick("entry", "file", "folder", "name from descriptor")
ANYTHING = pick("entry", "file", "folder", "open file", "slot")


def opens(target, always=0, *more):
    chosen = st.builds(lambda access, some: access | some | always, ACCESS, flags(*FILE_FLAGS, *more))
    return call("open_slot", target, NEW_SLOT, chosen, MODES)


def reads(slot):
    return st.one_of(
        call("sendfile", slot),
        call("read", slot, OFFSETS, LENGTHS | st.just(ALL)),
        call("read_mapped", slot),
        call("read_sparsely", slot),
    )


def writes(slot):
    return call("write", slot, OFFSETS, LENGTHS, LETTERS, any_of(0, 0, 0, os.RWF_DSYNC, os.RWF_APPEND))


def allocates(slot):
    return call("fallocate", slot, ALLOCATIONS, OFFSETS, LENGTHS)


def resizes(slot):
    return call("truncate", slot, OFFSETS) | allocates(slot)


def locks(name, *kinds):
    return call(name, OPEN_FILE, FAMILY, any_of(*kinds), any_of(0, 5, 10), any_of(0, 5, 10))


def attributes(target):
    return st.one_of(
        call("chmod", target, MODES),
        call("chown", target, any_of(-1, ALICE, BOB), any_of(-1, TEAM, ALICE)),
        call("utimens", target, WHEN, WHEN),
        call(
            "setxattr",
            target,
            any_of("user.a", "user.b", "trusted.overlay.a"),
            any_of("61", "", "00ff" * 99),
            any_of(0, 1, 2),
        ),
        call("setxattr", target, any_of(ACCESS_ACL, DEFAULT_ACL), ACLS, 0),
        call("removexattr", target, XATTRS),
    )


OPENS = st.one_of(
    opens(pick("file"), 0, os.O_DIRECT),
    opens(pick("file"), os.O_DIRECT),
    opens(NAME, os.O_CREAT),
    call(
        "open_slot", pick("folder", "entry"), NEW_SLOT, any_of(os.O_DIRECTORY, 0, os.O_TMPFILE | os.O_RDWR), 0
    ),
)
NEW_NAMES = st.one_of(
    call("mkdir", NAME, MODES),
    call("link", OLD_NAME, NAME),
    call("symlink", NAME, any_of("a", "b/c", "nowhere")),
    call(
        "mknod", NAME, st.builds(or_, MODES, any_of(stat.S_IFREG, stat.S_IFIFO, stat.S_IFSOCK, stat.S_IFCHR))
    ),
)
FOLDER_RENAMES = call("rename", pick("folder"), pick("name"), 0)
LOST_NAMES = st.one_of(
    FOLDER_RENAMES,
    call("rename", pick("file"), pick("file"), 0),
    call("rename", OLD_NAME, NAME, any_of(0, 0, 1, 1, 2, 4)),
    call("unlink", OLD_NAME),
    call("rmdir", OLD_NAME),
)
ATTRIBUTES = attributes(ANYTHING)
CONTENTS = st.one_of(
    resizes(OPEN_FILE),
    call("truncate", pick("file", "entry"), OFFSETS),
    call("write_mapped", OPEN_FILE, OFFSETS, LETTERS),
    call("copy_range", OPEN_FILE, OPEN_FILE, OFFSETS),
)
QUESTIONS = st.one_of(
    reads(OPEN_FILE),
    call("listdir", pick("folder", "slot")),
    call("access", pick("entry"), any_of(os.R_OK, os.W_OK, os.X_OK, os.F_OK)),
    call("getxattr", ANYTHING, XATTRS),
    call("listxattr", ANYTHING),
)
DESCRIPTORS = st.one_of(
    locks("lock", fcntl.F_WRLCK, fcntl.F_RDLCK, fcntl.F_UNLCK),
    locks("is_locked", fcntl.F_WRLCK, fcntl.F_RDLCK),
    call("close", pick("slot")),
    call("sync", pick("slot"), any_of("fsync", "fdatasync", "close")),
    call("set_flags", OPEN_FILE, flags(os.O_APPEND, os.O_DIRECT)),
    any_of(
        ("ioctl", Pick("slot"), FS_IOC_GETFLAGS),
        ("ioctl", Pick("open file"), FS_IOC_FIEMAP),
        ("setxattr", Pick("file"), "security.capability", CAPABILITY, 0),
    ),
)

LAST_CHANGES = st.one_of(writes(OPEN_FILE), resizes(OPEN_FILE), call("chmod", pick("file"), RIGHTS))
CHANGED = pick("changed")
CHECKED = Pick("checked slot")
FIRST_USES = st.one_of(call("sendfile", CHECKED), reads(CHECKED), writes(CHECKED), resizes(CHECKED))
"""Of a file that this machine has just opened or locked."""
FIRST_BY_PATH = st.one_of(
    call("listdir", CHANGED),
    call("unlink", CHANGED),
    call("rmdir", CHANGED),
    call("truncate", CHANGED, OFFSETS),
    call("mkdir", pick("name in changed"), MODES),
    opens(pick("name in changed"), os.O_CREAT),
)
