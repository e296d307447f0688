"""Runs a module of the product in a forked process, which asks its parent before each step.

The parent answers one process at a time. So it can pause or kill any of them before any step.
"""

import builtins
import contextlib
import fcntl
import os
import random
import runpy
import signal
import sys
import tempfile
import threading
import time
import traceback
from multiprocessing import Pipe

from gluster_sidecar.common.system import libc

from . import clients, clock

HANG_SECONDS = 300
_CHANGES = {
    *("os.rename", "os.remove", "os.mkdir", "os.rmdir", "os.link", "os.symlink", "os.truncate"),
    *("os.chmod", "os.utime", "os.setxattr", "subprocess.Popen"),
}


class Process:
    def __init__(self, arguments, seed, prepare=lambda: None, stdin=""):
        """`arguments` are those after `python3 -m`."""
        self.call = ("start",)
        """What it waits for."""
        self.code = None
        self.wakes_at = 0.0
        self._output, self._log = "", os.memfd_create("log")
        fcntl.fcntl(self._log, fcntl.F_SETFL, os.O_APPEND)
        self._pipe, other_end = Pipe()
        sys.stdout.flush()
        self._pid = os.fork()
        if not self._pid:
            try:
                _redirect(self._log, stdin)
                other_end.recv()
                prepare()
                _intercept(other_end, seed)
                os._exit(_run(arguments))
            except BaseException:
                traceback.print_exc()
            finally:
                os._exit(1)
        os.setpgid(self._pid, self._pid)
        other_end.close()

    @property
    def output(self):
        if self.code is None:
            self._output = os.pread(self._log, os.fstat(self._log).st_size, 0).decode(errors="replace")
        return self._output

    def answer(self, value=None):
        """Lets it run until its next call or its end. A signal as the answer is delivered."""
        try:
            self._pipe.send(value)
            assert self._pipe.poll(HANG_SECONDS), f"a process hangs after {self.call}:\n{self.output}"
            self.call = self._pipe.recv()
        except (EOFError, ConnectionError):
            self.kill()
        self.wakes_at = clock.skipped() + self.call[1] if self.call[0] == "sleep" else 0.0

    def kill(self):
        """Also kills the programs that it has started."""
        if self.code is not None:
            return
        os.killpg(self._pid, signal.SIGKILL)
        code = os.waitstatus_to_exitcode(os.waitpid(self._pid, 0)[1])
        with contextlib.suppress(ChildProcessError):
            while True:
                os.waitpid(-self._pid, 0)
        self._output, self.code = self.output, code if code >= 0 else 128 - code
        self._pipe.close()
        os.close(self._log)


def _redirect(log, stdin):
    os.dup2(os.memfd_create("stdin"), 0)
    os.pwrite(0, stdin.encode(), 0)
    os.dup2(log, 1)
    os.dup2(log, 2)
    tempfile.tempdir = None


def _run(arguments):
    sys.argv = list(arguments)
    try:
        runpy.run_module(arguments[0], run_name="__main__")
    except SystemExit as end:
        return end.code or 0
    except KeyboardInterrupt:
        return 128 + signal.SIGINT
    finally:
        sys.stdout.flush()
    return 0


def _intercept(pipe, seed):
    turn, real_flock, real_call = threading.RLock(), fcntl.flock, libc.call

    def ask(*call):
        while True:
            with turn:
                pipe.send(call)
                answer = pipe.recv()
            if not isinstance(answer, signal.Signals):
                return answer
            signal.raise_signal(answer)

    def audit(event, arguments):
        if event in _CHANGES or (event == "open" and arguments[2] & (os.O_WRONLY | os.O_RDWR)):
            ask("file", event, str(arguments[0]))

    def call_libc(function, *arguments, filename=None):
        if function == "renameat2":
            sys.audit("os.rename", filename)
        real_call(function, *arguments, filename=filename)

    def flock(file, operation):
        """The holder may be paused."""
        while not operation & fcntl.LOCK_NB:
            with contextlib.suppress(BlockingIOError):
                return real_flock(file, operation | fcntl.LOCK_NB)
            time.sleep(1)
        return real_flock(file, operation)

    def question(prompt):
        print(prompt, flush=True)
        return ask("question", prompt)

    random.seed(seed)
    os.urandom = random._urandom = random.randbytes  # names decide the order of some steps
    signal.signal(signal.SIGINT, signal.default_int_handler)
    fcntl.flock, libc.call, builtins.input = flock, call_libc, question
    clock.install(lambda seconds: ask("sleep", seconds))
    clients.install(ask)
    sys.addaudithook(audit)
