"""The calls. `Remote` runs this file on a machine, with nothing but Python's library.

A *target* is a path, the number of a descriptor's slot, or `[slot, path]` for a path from that descriptor.
"""

import contextlib
import ctypes
import errno
import fcntl
import json
import mmap
import os
import signal
import stat
import struct
import sys
import time
import zlib

LIBC = ctypes.CDLL(None, use_errno=True)
AT_FDCWD, AT_SYMLINK_NOFOLLOW, CLOCK_REALTIME_COARSE = -100, 0x100, 5
ALL = 1 << 22
"""More than any file has."""
SLOTS = {}


def _libc(name, *arguments):
    if getattr(LIBC, name)(*arguments):
        raise OSError(ctypes.get_errno(), name)


def _at(target):
    return (AT_FDCWD, target.encode()) if isinstance(target, str) else (SLOTS[target[0]], target[1].encode())


def _file(target):
    return SLOTS[target] if isinstance(target, int) else target


def _summary(data):
    return {"length": len(data), "zeros": data.count(0), "crc": zlib.crc32(data)}


def _drain(copy):
    """Returns all that `copy(file, offset)` moves into a file in memory."""
    with open(os.memfd_create("copy"), "rb") as copied:
        offset = 0
        while count := copy(copied.fileno(), offset):
            offset += count
        return os.pread(copied.fileno(), ALL, 0)


# -- names


def open_slot(target, slot, flags, mode):
    folder, name = _at(target)
    fd = os.open(name, flags | os.O_NONBLOCK, mode, dir_fd=folder)
    try:
        os.lseek(fd, 0, os.SEEK_SET)  # rejects a FIFO, and unlike fstat renews no attributes
    except OSError:
        os.close(fd)
        raise
    SLOTS[slot] = fd


def close(slot):
    os.close(SLOTS.pop(slot))


def mkdir(target, mode):
    _libc("mkdirat", *_at(target), mode)


def mknod(target, mode):
    folder, name = _at(target)
    os.mknod(name, mode, os.makedev(0, 7), dir_fd=folder)  # no driver has that device


def symlink(target, text):
    _libc("symlinkat", text.encode(), *_at(target))


def link(target, new):
    _libc("linkat", *_at(target), *_at(new), 0)


def rename(target, new, flags):
    _libc("renameat2", *_at(target), *_at(new), flags)


def unlink(target):
    _libc("unlinkat", *_at(target), 0)


def rmdir(target):
    folder, name = _at(target)
    os.rmdir(name, dir_fd=folder)


def listdir(target):
    return sorted(os.listdir(_file(target)))


def access(target, mode):
    return os.access(target, mode, effective_ids=True)


# -- attributes


def chmod(target, mode):
    os.chmod(_file(target), mode)


def chown(target, owner, group):
    (os.fchown if isinstance(target, int) else os.lchown)(_file(target), owner, group)


def utimens(target, accessed, modified):
    times = struct.pack("4q", *accessed, *modified)
    if isinstance(target, int):
        _libc("futimens", SLOTS[target], times)
    else:
        _libc("utimensat", *_at(target), times, AT_SYMLINK_NOFOLLOW)


def setxattr(target, name, value, flags):
    os.setxattr(_file(target), name, bytes.fromhex(value), flags)


def getxattr(target, name):
    return os.getxattr(_file(target), name).hex()


def listxattr(target):
    return sorted(os.listxattr(_file(target)))


def removexattr(target, name):
    os.removexattr(_file(target), name)


def set_mtime(target):
    omit, now = (0, 2**30 - 2), (0, 2**30 - 1)
    utimens(target, omit, now)


def set_ctime(target):
    setxattr(target, "trusted.ctime", "", 0)
    removexattr(target, "trusted.ctime")


def ioctl(slot, request):
    fcntl.ioctl(SLOTS[slot], request, bytes(64))


# -- contents


def write(slot, offset, length, letter, flags):
    return os.pwritev(SLOTS[slot], [letter.encode() * length], offset, flags)


def write_mapped(slot, offset, letter):
    """Returns what `cp` would copy while only the mapping has the change."""
    if size := os.lseek(SLOTS[slot], 0, os.SEEK_END):
        with mmap.mmap(SLOTS[slot], size) as pages:
            pages[offset % size] = ord(letter)
            copied = read_sparsely(slot)
            pages.flush()
            return copied
    return None


def truncate(target, length):
    os.truncate(_file(target), length)


def fallocate(slot, mode, offset, length):
    _libc("fallocate", SLOTS[slot], mode, ctypes.c_int64(offset), ctypes.c_int64(length))


def copy_range(slot, into, offset):
    return os.copy_file_range(SLOTS[slot], SLOTS[into], 60_000, 0, offset)


def set_flags(slot, flags):
    fcntl.fcntl(SLOTS[slot], fcntl.F_SETFL, flags)


def sync(slot, how):
    if how == "close":
        os.close(os.dup(SLOTS[slot]))
    else:
        getattr(os, how)(SLOTS[slot])


def read(slot, offset, length):
    return _summary(os.pread(SLOTS[slot], length, offset))


def sendfile(slot):
    return _summary(_drain(lambda copy, offset: os.sendfile(copy, SLOTS[slot], offset, ALL)))


def read_mapped(slot):
    if not (size := os.lseek(SLOTS[slot], 0, os.SEEK_END)):
        return None
    with mmap.mmap(SLOTS[slot], size, access=mmap.ACCESS_COPY) as pages:
        return _summary(pages[:])


def read_sparsely(slot):
    """Skips the holes, as `cp` does. Where those are is the file system's choice."""
    fd, end = SLOTS[slot], 0
    data = bytearray(os.lseek(fd, 0, os.SEEK_END))
    while True:
        try:
            start = os.lseek(fd, end, os.SEEK_DATA)
        except OSError as error:
            if error.errno != errno.ENXIO:
                raise
            os.pread(fd, 0, 0)  # a descriptor that cannot read fails, with or without data
            return _summary(data)
        end = os.lseek(fd, start, os.SEEK_HOLE)
        data[start:end] = os.pread(fd, end - start, start)


# -- locks


def lock(slot, family, kind, start, length):
    if family == "flock":
        how = {fcntl.F_RDLCK: fcntl.LOCK_SH, fcntl.F_WRLCK: fcntl.LOCK_EX, fcntl.F_UNLCK: fcntl.LOCK_UN}[kind]
        fcntl.flock(SLOTS[slot], fcntl.LOCK_UN)  # flock(2) leaves open what a refused conversion keeps
        fcntl.flock(SLOTS[slot], how | fcntl.LOCK_NB)
    else:
        fcntl.fcntl(SLOTS[slot], getattr(fcntl, family), struct.pack("hhqqq", kind, 0, start, length, 0))


def is_locked(slot, family, kind, start, length):
    command = getattr(fcntl, family.replace("SET", "GET"))
    reply = fcntl.fcntl(SLOTS[slot], command, struct.pack("hhqqq", kind, 0, start, length, 0))
    return struct.unpack_from("h", reply)[0] != fcntl.F_UNLCK


def pass_lock():
    """Waits for a lock on a file that no other call uses, and releases it."""
    with open("../lock", "a") as file:
        fcntl.flock(file, fcntl.LOCK_EX)


# -- the whole tree


def enter(folder, umask):
    while SLOTS:
        with contextlib.suppress(OSError):
            close(next(iter(SLOTS)))
    os.umask(0)
    os.makedirs(folder, exist_ok=True)
    os.chdir(folder)
    os.umask(umask)


def paths(folder="."):
    below = [folder]
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        below += paths(entry.path) if entry.is_dir(follow_symlinks=False) else [entry.path]
    return below


def _only_mode(path):
    """Asks for nothing else, so that the kernel may answer from what remains in its cache."""
    reply = ctypes.create_string_buffer(256)
    _libc("statx", *_at(path), AT_SYMLINK_NOFOLLOW, 3, reply)
    return struct.unpack_from("H", reply, 28)[0]


def _attributes(target):
    mode = None if isinstance(target, int) else _only_mode(target)
    status = os.lstat(target) if mode else os.fstat(SLOTS[target])
    fields = ["ino", "uid", "gid", "nlink", "rdev", "size", "atime_ns", "mtime_ns", "ctime_ns"]
    return {"mode": stat.filemode(mode or status.st_mode)} | {
        field.removesuffix("_ns"): getattr(status, f"st_{field}") for field in fields
    }


def _contents(target):
    if isinstance(target, str) and os.path.islink(target):
        return {"link": os.readlink(target)}
    path = f"/proc/self/fd/{SLOTS[target]}" if isinstance(target, int) else target
    contents = {}
    if os.path.isfile(path):
        with open(path, "rb") as file:
            contents["contents"] = _summary(file.read())
    return contents | {"xattrs": {name: getxattr(target, name) for name in listxattr(target)}}


def survey(targets, with_contents):
    described = {}
    for target in targets:
        try:
            described[target] = (_contents(target) if with_contents else {}) | _attributes(target)
        except OSError as error:
            described[target] = {"error": errno.errorcode[error.errno]}
    return described


def survey_below(folder):
    os.chdir(folder)
    try:
        return survey(paths(), True)
    finally:
        os.chdir("/")


def await_tick():
    """Afterwards, ext4 gives a change another time than the last."""
    now = time.clock_gettime_ns(time.CLOCK_REALTIME)
    while time.clock_gettime_ns(CLOCK_REALTIME_COARSE) <= now:
        time.sleep(0.001)


def as_user(user, name, *arguments):
    """Returns the call's value, or the name of its error."""
    uid, *groups = user
    os.setgroups(groups)
    os.setegid(uid)
    os.seteuid(uid)
    try:
        return globals()[name](*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    finally:
        os.seteuid(0)
        os.setegid(0)


def then_kill(client, *call):
    """The client gets no time to send what it has delayed."""
    result = as_user(*call)
    os.kill(client, signal.SIGKILL)
    return result


if __name__ == "__main__":
    for request in sys.stdin:
        function, given = json.loads(request)
        print(json.dumps([0, globals()[function](*given)]), flush=True)
