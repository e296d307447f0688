"""Where a claim may differ from ext4. Each difference quotes its line of the manual."""

import os
import stat
from collections.abc import Callable
from dataclasses import dataclass

KEEP_SIZE, PUNCH_HOLE, ZERO_RANGE = 0x01, 0x02, 0x10
RENAME_NOREPLACE = 1


@dataclass(frozen=True)
class Step:
    """A call, and what ext4 had before it."""

    name: str
    arguments: tuple
    target: dict
    """The attributes of its first argument, if that exists."""
    has_acls: bool
    uses_removed_folder: bool
    names_one_file: bool
    """Whether its two paths lead to the same inode."""


@dataclass(frozen=True)
class Allowed:
    documented: str
    errors: tuple[str, ...] = ()
    """For a refusal. Such a call must change nothing, so ext4 does not get it."""
    applies: Callable[[Step], bool] = lambda _: False
    page: str = "sharing.md"


def _allocates_past_the_end(step):
    _, mode, offset, length = step.arguments
    return mode & (KEEP_SIZE | PUNCH_HOLE) == KEEP_SIZE and offset + length > step.target["size"]


def _may_need_a_reserved_mode(step):
    """A chown or a write can take setuid away, and a umask all rights."""
    if step.name not in ("open_slot", "mknod", "chmod"):
        return step.target.get("mode") == "---S-----T"
    mode = step.arguments[-1]
    return mode & stat.S_ISVTX and (mode & stat.S_ISGID or not mode & stat.S_IRWXU)


ALLOWED = {
    "flags of rename": Allowed(
        "`RENAME_EXCHANGE`, `RENAME_WHITEOUT`",
        ("EINVAL",),
        lambda step: step.name == "rename" and step.arguments[2] > RENAME_NOREPLACE,
    ),
    "idle rename": Allowed(
        "A rename between two names of one file can be refused without the permission",
        ("EACCES", "EPERM"),
        lambda step: step.name == "rename" and step.names_one_file,
    ),
    "snapshot amid a write": Allowed("a `write` that is under way can be there in part", page="claims.md"),
    "O_TMPFILE": Allowed(
        "`O_TMPFILE`",
        ("ENOTSUP",),
        lambda step: step.name == "open_slot" and step.arguments[2] & os.O_TMPFILE == os.O_TMPFILE,
    ),
    "flags of fallocate": Allowed(
        "`fallocate` that collapses, inserts or unshares",
        ("ENOTSUP",),
        lambda step: step.name == "fallocate" and step.arguments[1] & ~(KEEP_SIZE | PUNCH_HOLE | ZERO_RANGE),
    ),
    "blocks past the end": Allowed(
        "`FALLOC_FL_KEEP_SIZE` past the end",
        ("ENOTSUP",),
        lambda step: step.name == "fallocate" and _allocates_past_the_end(step),
    ),
    "ioctl": Allowed(
        "`chattr`", ("ENOTTY", "ENOSYS", "ENOTSUP", "EACCES", "ESTALE"), lambda step: step.name == "ioctl"
    ),
    "capabilities": Allowed(
        "`setcap`",
        ("ENOTSUP",),
        lambda step: step.name == "setxattr" and step.arguments[1] == "security.capability",
    ),
    "ACLs without the option": Allowed(
        "`setfacl` without the option `acl`",
        ("ENOTSUP",),
        lambda step: not step.has_acls and "system.posix_acl" in str(step.arguments),
    ),
    "sticky files": Allowed("a file that is sticky and setgid", ("EPERM",), _may_need_a_reserved_mode),
    "removed folder": Allowed(
        "a folder that was removed", ("ESTALE", "ENOENT"), lambda step: step.uses_removed_folder
    ),
    # The comparison names the others where it makes room for them.
    "old name refuses": Allowed(
        "a call can be refused because of a stale directory entry",
        ("ENOTDIR", "EISDIR", "EEXIST", "EPERM", "ENOENT", "ESTALE"),
    ),
    "old link or permission": Allowed("a symbolic link, and the permissions of the folders on a path"),
    "old length is freed": Allowed("a deletion frees the size that the deleting node last saw"),
    "RWF_APPEND": Allowed("`RWF_APPEND` writes at the end of the file as its node last saw it"),
    "same attribute": Allowed("sets the ctime even if it changes nothing"),
    "folder in the future": Allowed("a folder that is dated in the future"),
    "setgid without effect": Allowed("setgid stays on a file that its group cannot execute"),
    "refused fallocate": Allowed("A refused `fallocate` clears setuid and setgid"),
    "changed groups": Allowed("a process that changes its groups"),
    "O_DIRECT": Allowed("`O_DIRECT` needs no alignment"),
    "length of a folder": Allowed("the `st_size` of a folder"),
    "two kinds of locks": Allowed("`flock` and `fcntl` locks on one file conflict"),
    # Only beside an event.
    "bricks leave": Allowed(
        "when the emptied bricks leave the volume, an operation can fail", page="clients.md"
    ),
    "sticky before a growth": Allowed("Remove the sticky bit from such files before you add a second"),
    "old attributes": Allowed("names and attributes up to two"),
    "deleted file": Allowed("the contents are gone and calls on the descriptors fail"),
    "moved and deleted": Allowed("its descriptors follow it only at their next read or write"),
    "unsynced writes": Allowed("If the client process dies, writes are lost unless"),
    "call in a crash": Allowed("calls and listings in progress fail", page="clients.md"),
}


def refusal(step, result):
    """Returns the key of the difference that allows this result, or None."""
    return next((key for key, row in ALLOWED.items() if result in row.errors and row.applies(step)), None)
