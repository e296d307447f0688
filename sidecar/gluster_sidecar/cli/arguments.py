"""The command line of `kubectl gluster`."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from typing import Final

from gluster_sidecar import __version__

from .commands import (
    abandon,
    backup,
    bundle,
    can_i,
    certificate,
    check,
    claims,
    explain,
    image_context,
    imports,
    page,
    recover,
    replay,
    scrub,
    split_brain,
    status,
    take_as_right,
    top,
    usage,
    version,
    who,
)

COMMANDS: Final = {
    "status": status,
    "check": check,
    "explain": explain,
    "can-i": can_i,
    "who": who,
    "top": top,
    "claims": claims,
    "usage": usage,
    "backup": backup,
    "import": imports,
    "recover": recover,
    "split-brain": split_brain,
    "scrub": scrub,
    "take-as-right": take_as_right,
    "certificate": certificate,
    "abandon": abandon,
    "page": page,
    "bundle": bundle,
    "replay": replay,
    "version": version,
    "image-context": image_context,
}
"""In the order of `--help`."""


def parser() -> argparse.ArgumentParser:
    root = argparse.ArgumentParser(
        prog="kubectl gluster", description="GlusterFS on Kubernetes, at a glance."
    )
    root.add_argument("--version", action="version", version=f"kubectl-gluster: {__version__}")
    commands = root.add_subparsers(required=True, metavar="COMMAND", dest="command")
    for module in COMMANDS.values():
        module.register(commands)
    return root


def parse(arguments: Sequence[str] | None) -> argparse.Namespace:
    """Before Python 3.12.7, argparse takes no optional word after a flag, as in `claims undo -n gluster
    ID`."""
    words = list(sys.argv[1:] if arguments is None else arguments)
    if words[:1] != ["claims"]:
        return parser().parse_args(words)
    claims.register(commands := argparse.ArgumentParser(prog="kubectl gluster").add_subparsers())
    return commands.choices["claims"].parse_intermixed_args(words[1:], argparse.Namespace(command="claims"))
