"""Ends the running `pulumi up` from inside its program.

A program that fails does not end the waits of providers: the engine cancels them only when it is interrupted
(`Execute` in Pulumi's `deployment_executor.go`). So the program interrupts it, as Ctrl-C does. The stack is
safe at any such moment (docs/deletion.md).
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
from pathlib import PurePath
from typing import Final

ENGINE: Final = "pulumi"
ANCESTORS: Final = 3
"""The engine starts the language host, which starts the program, perhaps through a tool such as `uv`."""


def interrupt_engine() -> None:
    """Does nothing if the engine cannot be found. Then `up` ends when its waits time out."""
    if engine := _engine():
        os.kill(engine, signal.SIGINT)


def _engine() -> int | None:
    """Returns the ID of the `pulumi` process that runs this program. None without `ps`, as on Windows."""
    if (ps := shutil.which("ps")) is None:
        return None
    process = os.getppid()
    for _ in range(ANCESTORS):
        command = [ps, "-o", "ppid=", "-o", "comm=", "-p", str(process)]
        said = subprocess.run(command, capture_output=True, text=True, close_fds=False).stdout
        parent, _, name = said.strip().partition(" ")
        if PurePath(name.strip()).name == ENGINE:
            return process
        if not parent.isdigit():
            break
        process = int(parent)
    return None
