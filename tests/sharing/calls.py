"""Single calls on files, with arguments and results that JSON can carry. `remote` runs them elsewhere."""

import ctypes
import fcntl
import mmap
import os
import struct
from pathlib import Path

LOCKS = {"fcntl": fcntl.lockf, "flock": fcntl.flock}


def call(name, *arguments):
    """Calls a function of `os`."""
    return getattr(os, name)(*arguments)


def write(name, text, mtime=None):
    """Overwrites the start of a file. With `mtime`, the file's date does not show the change."""
    fd = os.open(name, os.O_WRONLY | os.O_CREAT)
    os.write(fd, text.encode())
    if mtime is not None:
        os.utime(fd, (mtime, mtime))
    os.close(fd)


def read(name):
    return Path(name).read_text()


def pread(fd, length=1 << 20, offset=0):
    return os.pread(fd, length, offset).decode()


def pwrite(fd, text, offset=0):
    os.pwrite(fd, text.encode(), offset)


def stat(file):
    found = os.stat(file)
    return {name: getattr(found, f"st_{name}") for name in ("size", "mode", "mtime", "ctime", "ino", "nlink")}


def attribute(file, text):
    os.setxattr(file, "user.note", text.encode())
    return os.getxattr(file, "user.note").decode()


def lock(kind, fd, how):
    LOCKS[kind](fd, getattr(fcntl, how))


def lock_range(fd, how, start, length):
    fcntl.lockf(fd, getattr(fcntl, how), length, start)


def hold_ranges(prefix, files, count):
    """Locks so many files, and unlocks single bytes until each has `count` ranges."""
    fds = [os.open(f"{prefix}-{number}", os.O_RDWR | os.O_CREAT) for number in range(files)]
    for fd in fds:
        lock_range(fd, "LOCK_EX", 0, 0)
        for number in range(count - 1):
            lock_range(fd, "LOCK_UN", 2 * number + 1, 1)
    return fds


def locks_by_byte(name, size):
    """Returns the lock that another process has on each of the file's first bytes."""
    names = {fcntl.F_UNLCK: "LOCK_UN", fcntl.F_RDLCK: "LOCK_SH", fcntl.F_WRLCK: "LOCK_EX"}
    with open(name) as file:
        questions = (struct.pack("hhqqi", fcntl.F_WRLCK, 0, byte, 1, 0) for byte in range(size))
        return [names[struct.unpack("hhqqi", fcntl.fcntl(file, fcntl.F_GETLK, one))[0]] for one in questions]


def rename2(old, new, flags=1):
    """By default with RENAME_NOREPLACE."""
    libc, here = ctypes.CDLL(None, use_errno=True), -100
    if libc.renameat2(here, old.encode(), here, new.encode(), flags):
        raise OSError(ctypes.get_errno(), f"{old} to {new}")


def forget_unused_files(point):
    """A remount makes the kernel drop them, as a lack of memory would."""
    remount = 32
    assert ctypes.CDLL(None).mount(None, point.encode(), None, remount, None) == 0


def cached_pages(fd):
    """Counts the pages of a file that the kernel has, by mincore(2)."""
    with mmap.mmap(fd, 0, access=mmap.ACCESS_COPY) as mapped:
        flags = ctypes.create_string_buffer(-(-len(mapped) // mmap.PAGESIZE))
        start = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(mapped)))
        assert ctypes.CDLL(None).mincore(start, ctypes.c_size_t(len(mapped)), flags) == 0
    return sum(flag & 1 for flag in flags.raw)


def copy_in_kernel(fd, name, how):
    """Without an fstat, as Go's io.Copy. Returns the copy."""
    with open(name, "wb") as copy:
        while (
            os.sendfile(copy.fileno(), fd, None, 1 << 20)
            if how == "sendfile"
            else os.copy_file_range(fd, copy.fileno(), 1 << 20)
        ):
            pass
    return read(name)


def fallocate(name, mode, offset, length):
    libc = ctypes.CDLL(None, use_errno=True)
    with open(name, "r+b") as file:
        if libc.fallocate(file.fileno(), mode, ctypes.c_int64(offset), ctypes.c_int64(length)):
            raise OSError(ctypes.get_errno(), name)


def write_directly(name, length, tail, flags):
    """Whole blocks with O_DIRECT, and then the rest with these flags, as dd does."""
    fd = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_DIRECT)
    blocks = mmap.mmap(-1, length)
    blocks.write(b"x" * length)
    os.write(fd, blocks)
    fcntl.fcntl(fd, fcntl.F_SETFL, flags)
    os.write(fd, memoryview(blocks)[:tail])
    os.close(fd)


def become(user, group):
    os.setgroups([group])
    os.setgid(user)
    os.setuid(user)


def try_flock(fd):
    fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)


def exists(name):
    return os.path.lexists(name)


def stat_error(name):
    try:
        os.lstat(name)
    except OSError as error:
        return error.errno
    return 0
