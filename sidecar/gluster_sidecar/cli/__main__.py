"""`kubectl gluster`, and `python3 -m gluster_sidecar.cli`."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import Final

from gluster_sidecar.errors import SidecarError

from .arguments import COMMANDS, parse
from .common import UNKNOWN

RUN: Final[Mapping[str, Callable[[argparse.Namespace], int]]] = {
    name: module.execute for name, module in COMMANDS.items()
}


def main(arguments: Sequence[str] | None = None) -> int:
    options = parse(arguments)
    try:
        return RUN[options.command](options)
    except BrokenPipeError:  # such as `| head`
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return UNKNOWN
    except (SidecarError, ValueError, OSError) as error:
        print(f"kubectl gluster: {error}", file=sys.stderr)
        return UNKNOWN


if __name__ == "__main__":
    sys.exit(main())
