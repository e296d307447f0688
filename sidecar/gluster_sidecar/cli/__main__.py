"""`kubectl gluster`, and `python3 -m gluster_sidecar.cli`."""

from __future__ import annotations

import atexit
import gc
import os
import sys
from collections.abc import Sequence

from gluster_sidecar.errors import SidecarError

from .arguments import module_of, parse
from .common import UNKNOWN


def main(arguments: Sequence[str] | None = None) -> int:
    atexit.register(gc.freeze)  # Python's last search for garbage would take a tenth of `status`
    options = parse(arguments)
    try:
        return int(module_of(options.command).execute(options))
    except BrokenPipeError:  # such as `| head`
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return UNKNOWN
    except (SidecarError, ValueError, OSError) as error:
        print(f"kubectl gluster: {error}", file=sys.stderr)
        return UNKNOWN


if __name__ == "__main__":
    sys.exit(main())
