"""One process of a history. Its machine has no checkout, so it imports only the standard library.

Each line of stdin is "signal", or a top folder with a list of calls. It prints each call when that begins
and when it has returned, and null after the list.
"""

import ctypes
import errno
import fcntl
import json
import os
import queue
import signal
import stat
import struct
import sys
import threading
import time

LAST_CELL = 3
AT_FDCWD = -100
FLOCK = struct.Struct("hhqqi4x")
OPEN_FLAGS = {"": 0, "O_CREAT": os.O_CREAT, "O_EXCL": os.O_CREAT | os.O_EXCL}
TYPES = {"": fcntl.F_UNLCK, "shared": fcntl.F_RDLCK, "exclusive": fcntl.F_WRLCK}
FLOCK_TYPES = {"": fcntl.LOCK_UN, "shared": fcntl.LOCK_SH, "exclusive": fcntl.LOCK_EX}
COMMANDS = {
    "fcntl": (fcntl.F_SETLK, fcntl.F_SETLKW, fcntl.F_GETLK),
    "ofd": (fcntl.F_OFD_SETLK, fcntl.F_OFD_SETLKW, fcntl.F_OFD_GETLK),
}
# Python's own functions would repeat a call after a signal.
libc = ctypes.CDLL(None, use_errno=True)


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), "")


def number(status):
    """The model does not know the numbers of folders."""
    return 0 if stat.S_ISDIR(status.st_mode) else status.st_ino


def cells(call):
    return range(call["first"], call["last"] + 1)


class Worker:
    def __init__(self):
        self.top, self.fd, self.held, self.was_signalled = "", None, {}, False

    def note_signal(self, *_):
        self.was_signalled = True

    def path(self, call, key="path"):
        return os.fsencode(self.top + call[key] if call[key].startswith("/") else call[key])

    def open(self, call):
        access = os.O_RDONLY if call["mode"] == "shared" else os.O_RDWR
        self.fd = os.open(self.path(call), access | OPEN_FLAGS[call["flag"]], 0o644)
        call["end"] = time.monotonic_ns()
        try:
            call["inode"] = number(os.fstat(self.fd))
        except OSError as error:
            call["result"] = f"{errno.errorcode[error.errno]} from fstat"

    def close(self, _):
        fd, self.fd, self.held = self.fd, None, {}
        os.close(fd)

    def stat(self, call):
        call["inode"] = number(os.stat(self.path(call)))

    def list(self, call):
        with os.scandir(self.top) as entries:
            for entry in entries:
                call["names"] += entry.name
                time.sleep(call["pause"] / 4)  # lets other calls come between two requests

    def rename(self, call):
        checked(
            libc.renameat2(AT_FDCWD, self.path(call), AT_FDCWD, self.path(call, "target"), bool(call["flag"]))
        )

    def fcntl(self, call, command):
        length = 0 if call["last"] == LAST_CELL else len(cells(call))
        flock = ctypes.create_string_buffer(
            FLOCK.pack(TYPES[call["mode"]], os.SEEK_SET, call["first"], length, 0)
        )
        checked(libc.fcntl(self.fd, COMMANDS[call["family"]][command], flock))
        return FLOCK.unpack_from(flock)

    def lock(self, call):
        # The timer repeats, because its first signal can come before the call.
        signal.setitimer(signal.ITIMER_REAL, call["alarm"], 0.05)
        try:
            if call["family"] == "flock":
                checked(
                    libc.flock(self.fd, FLOCK_TYPES[call["mode"]] | (0 if call["waits"] else fcntl.LOCK_NB))
                )
            else:
                self.fcntl(call, call["waits"])
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
        self.held |= dict.fromkeys(cells(call), call["mode"])

    unlock = lock

    def getlk(self, call):
        kind, _, start, length, _ = self.fcntl(call, -1)
        if kind != fcntl.F_UNLCK:
            mode = "shared" if kind == fcntl.F_RDLCK else "exclusive"
            call["conflict"] = {
                "mode": mode,
                "first": start,
                "last": start + length - 1 if length else LAST_CELL,
            }

    def tree(self, call):
        def add(folder):
            for name in sorted(os.listdir(self.top + folder)):
                if (path := f"{folder}/{name}") in call["tree"]:
                    call["result"] = f"{path} listed twice"
                status = os.lstat(self.top + path)
                call["tree"][path] = number(status)
                if stat.S_ISDIR(status.st_mode):
                    add(path)

        call["tree"] = {}
        with open(f"{self.top}.lock", "a") as file:
            fcntl.lockf(file, fcntl.LOCK_EX)  # makes all directory entries current
            add("")

    def change(self, call):
        former = {self.held.get(cell, "") for cell in cells(call)}
        if call["mode"] == "shared" and "exclusive" in former:
            return "growing downgrade" if "" in former else "downgrade"
        return "upgrade" if call["mode"] == "exclusive" and "shared" in former else ""

    def make(self, call):
        kind = call["kind"]
        if self.fd is None and kind in ("lock", "unlock", "getlk", "close"):
            return
        time.sleep(call["pause"])
        if kind == "lock":
            call["change"] = self.change(call)
        self.was_signalled = False
        print(json.dumps(call | {"begin": time.monotonic_ns()}), flush=True)
        call.update(result="ok", begin=time.monotonic_ns())
        try:
            if hasattr(self, kind):
                getattr(self, kind)(call)
            else:
                getattr(os, kind)(self.path(call))
        except OSError as error:
            call["result"] = errno.errorcode[error.errno].replace("EDEADLOCK", "EDEADLK")
        call["end"] = call["end"] or time.monotonic_ns()
        if call["result"] == "EINTR" and not self.was_signalled:
            call["result"] = "EINTR without a signal"
        print(json.dumps(call), flush=True)


def listen(orders):
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
    for order in map(json.loads, sys.stdin):
        if order == "signal":
            signal.pthread_kill(threading.main_thread().ident, signal.SIGALRM)
        else:
            orders.put(order)
    os._exit(0)


def main():
    worker, orders = Worker(), queue.SimpleQueue()
    signal.signal(signal.SIGALRM, worker.note_signal)
    threading.Thread(target=listen, args=(orders,), daemon=True).start()
    while True:
        top, calls = orders.get()
        if top != worker.top:
            os.makedirs(top, exist_ok=True)
            os.chdir(top)
            worker.top = top
        for call in calls:
            worker.make(call)
        print("null", flush=True)


if __name__ == "__main__":
    main()
