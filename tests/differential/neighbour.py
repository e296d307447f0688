"""Unrelated work in a folder beside the sequence's. `Remote` runs this file on a machine."""

import fcntl
import itertools
import json
import os
import select
import sys
import time
import traceback
from pathlib import Path

REST_SECONDS = 0.2


def _publish(draft, final):
    draft.mkdir()
    with (draft / "new").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.write(final.name)
        file.flush()
        os.fsync(file)
    (draft / "new").rename(draft / "data")
    draft.rename(final)
    assert (names := os.listdir(final)) == ["data"], names
    assert (text := (final / "data").read_text()) == final.name, text
    (final / "data").unlink()
    final.rmdir()


def work(prefix):
    """Goes on until the next request. Returns the number of rounds, and each failure's errno and text."""
    failures = []
    for rounds in itertools.count(1):
        try:
            _publish(Path(f"{prefix}-{rounds}.draft"), Path(f"{prefix}-{rounds}"))
        except (OSError, AssertionError) as error:
            when = time.strftime("%T", time.gmtime())
            failures.append([getattr(error, "errno", None), f"{when} {traceback.format_exc()}"])
        if select.select([sys.stdin], [], [], REST_SECONDS)[0]:
            return rounds, failures


if __name__ == "__main__":
    for request in sys.stdin:
        print(json.dumps([0, None]), flush=True)
        result = work(*json.loads(request)[1])
        sys.stdin.readline()
        print(json.dumps([0, result]), flush=True)
