"""Applications that never stop. `Remote` runs this text before `programs`."""

import errno
import fcntl
import itertools
import mmap
import os
import resource
import threading
import time
import traceback

runs = {}


def _appender(name):
    fd = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    for number in itertools.count():
        os.write(fd, b"%d\n" % number)
        yield


def _lock_holder(name):
    """Appends and syncs under one lock."""
    fd = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    fcntl.flock(fd, fcntl.LOCK_EX)
    for number in itertools.count():
        os.write(fd, b"%d\n" % number)
        os.fsync(fd)
        yield


def _rival(name):
    """Must never get the lock."""
    fd = os.open(name, os.O_RDWR)
    while True:
        try:
            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            yield
        else:
            raise AssertionError(f"two processes hold the lock of {name}")


def _counter(name):
    fd = os.open(name, os.O_RDWR | os.O_CREAT)
    while True:
        fcntl.flock(fd, fcntl.LOCK_EX)
        os.pwrite(fd, b"%d" % (int(os.pread(fd, 20, 0) or 0) + 1), 0)
        fcntl.flock(fd, fcntl.LOCK_UN)
        yield


def _lister(folder):
    names = sorted(os.listdir(folder))
    while True:
        listed = sorted(os.listdir(folder))
        assert listed == names, f"{len(listed)} names instead of {len(names)}: {set(listed) ^ set(names)}"
        yield


def _publisher(name):
    """Replaces a file as databases do."""
    folder = os.open(".", os.O_RDONLY)
    for number in itertools.count():
        with open(f"{name}.{number}", "x") as draft:
            draft.write(str(number))
        os.rename(draft.name, name)
        os.fsync(folder)
        with open(name) as published:
            assert published.read() == str(number)
        yield


def _mapper(name):
    """A mapping and a new descriptor share their pages, which SQLite's WAL mode needs."""
    fd = os.open(name, os.O_RDWR | os.O_CREAT)
    os.ftruncate(fd, 10)
    pages = mmap.mmap(fd, 10)
    for number in itertools.count():
        pages[:] = b"%010d" % number
        with open(name, "rb") as again:
            assert again.read() == b"%010d" % number
        yield


def run(kind, name, pause=0.01):
    """Makes the first step, and the others in a thread."""
    steps = globals()[f"_{kind}"](name)
    next(steps)
    state = {"steps": 1, "longest": 0.0, "error": "", "goes_on": True}

    def repeat():
        try:
            while state["goes_on"]:
                began = time.monotonic()
                next(steps)
                state.update(
                    steps=state["steps"] + 1, longest=max(state["longest"], time.monotonic() - began)
                )
                time.sleep(pause)
        except (OSError, AssertionError):
            state["error"] = traceback.format_exc()

    runs[f"{kind} {name}"] = state, (thread := threading.Thread(target=repeat, daemon=True))
    thread.start()


def errors():
    """Returns those of all runs, once each has made two more steps or has failed."""
    for state, thread in runs.values():
        steps = state["steps"]
        while thread.is_alive() and state["steps"] < steps + 2:
            thread.join(0.01)
    return "".join(f"{name}: {state['error']}" for name, (state, _) in runs.items() if state["error"])


def finish():
    for state, thread in runs.values():
        state["goes_on"] = False
        thread.join()
    return {name: state for name, (state, _) in runs.items()}


def open_many(count, is_locked=True):
    """Each has a write that is not synced."""
    resource.setrlimit(resource.RLIMIT_NOFILE, resource.getrlimit(resource.RLIMIT_NOFILE)[1:] * 2)
    fds = [os.open(f"open-{number}", os.O_RDWR | os.O_CREAT) for number in range(count)]
    for fd in fds:
        if is_locked:
            fcntl.flock(fd, fcntl.LOCK_EX)
        os.write(fd, b"before")
    return fds


def keep_listings(folder, names):
    """Lists the folder again and again without closing it. Returns how often that has worked."""
    keep_listings.kept = kept = []
    try:
        while True:
            listing = os.scandir(folder)
            for _ in range(names):
                next(listing)
            kept.append(listing)
    except OSError as error:
        if error.errno != errno.ENOMEM:
            raise
    return len(kept)


def use_many(fds):
    return sorted({os.write(fd, b" after") and os.pread(fd, 20, 0).decode() for fd in fds})


def create_many(folder, count):
    os.mkdir(folder)
    for number in range(count):
        os.close(os.open(f"{folder}/{number:0200}", os.O_CREAT))
