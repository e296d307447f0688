"""The workers of both machines, and the calls that they report."""

import json
import os
import select
import subprocess
from contextlib import suppress
from pathlib import Path

from tests.overlap.calls import Call

WORKER = Path(__file__).with_name("worker.py").read_text()
PATIENCE = 60
"""Seconds without the end of any call, after which the processes count as hung."""


class Process:
    def __init__(self, number, machine, enter):
        self.identity = {"process": number, "machine": machine}
        self.is_busy = False
        self.pending = None
        self._unread = b""
        pipe = subprocess.PIPE
        self._worker = subprocess.Popen([*enter, "python3", "-c", WORKER], stdin=pipe, stdout=pipe)

    def fileno(self):
        return self._worker.stdout.fileno()

    def _send(self, order):
        self._worker.stdin.write(json.dumps(order).encode() + b"\n")
        self._worker.stdin.flush()

    def begin(self, top, calls):
        self.is_busy = True
        self._send([top, [vars(call) | self.identity for call in calls]])

    def signal(self):
        self._send("signal")

    def read(self):
        """Returns the calls that have ended."""
        data = os.read(self.fileno(), 1 << 16)
        assert data, "a worker has died"
        *lines, self._unread = (self._unread + data).split(b"\n")
        ended = []
        for fields in map(json.loads, lines):
            self.is_busy, self.pending = bool(fields), None
            if fields and fields["result"] == "pending":
                self.pending = Call(**fields)
            elif fields:
                ended.append(Call(**fields))
        return ended

    def stop(self):
        self._worker.stdin.close()
        with suppress(subprocess.TimeoutExpired):  # a call that hangs in the client ends with its machine
            self._worker.wait(10)
        self._worker.stdout.close()


def readable(processes, seconds):
    return select.select(processes, [], [], seconds)[0]
