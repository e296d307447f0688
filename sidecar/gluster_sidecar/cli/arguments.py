"""The command line of `kubectl gluster`."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from importlib import import_module
from types import ModuleType
from typing import Final

from gluster_sidecar import __version__

COMMANDS: Final = (
    *("status", "check", "explain", "can-i", "who", "top", "claims", "usage", "file", "backup", "import"),
    *("recover", "split-brain", "scrub", "take-as-right", "certificate", "abandon", "page", "bundle"),
    *("replay", "version", "image-context"),
)
"""In the order of `--help`."""


def module_of(command: str) -> ModuleType:
    """Imports the module of one command. Importing all would slow each start."""
    name = "imports" if command == "import" else command.replace("-", "_")
    return import_module(f"{__package__}.commands.{name}")


def parser(names: Sequence[str] = COMMANDS) -> argparse.ArgumentParser:
    root = argparse.ArgumentParser(
        prog="kubectl gluster", description="GlusterFS on Kubernetes, at a glance."
    )
    root.add_argument("--version", action="version", version=f"kubectl-gluster: {__version__}")
    commands = root.add_subparsers(required=True, metavar="COMMAND", dest="command")
    for name in names:
        module_of(name).register(commands)
    return root


def parse(arguments: Sequence[str] | None) -> argparse.Namespace:
    """Before Python 3.12.7, argparse takes no optional word after a flag, as in `claims undo -n gluster
    ID`."""
    words = list(sys.argv[1:] if arguments is None else arguments)
    if words[:1] != ["claims"]:
        return parser([word for word in words[:1] if word in COMMANDS] or COMMANDS).parse_args(words)
    commands = argparse.ArgumentParser(prog="kubectl gluster").add_subparsers()
    module_of("claims").register(commands)
    return commands.choices["claims"].parse_intermixed_args(words[1:], argparse.Namespace(command="claims"))
