"""`kubectl gluster who`: shows which pods use the volume, and where."""

from __future__ import annotations

import argparse

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import UNKNOWN, Subparsers, print_lines
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.errors import SidecarError
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.snapshot import kube_node_names
from gluster_sidecar.status.users import User, of_path, who, with_client_pods

from .locate import PATH, client_pods, resolve, sets_with


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "who", parents=[common.connection_flags()], help="show which pods use the volume, and where"
    )
    parser.add_argument(
        "what", nargs="?", default="", metavar=f"PVC|NODE|{PATH}", help="limit the answer to this"
    )


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    objects = reader.read()
    view, (known, using) = status(objects), read_users(reader)
    if not options.what.startswith("/") and options.what.count("/") < 2:
        print_lines(*who(view, known, using, options.what, kube_node_names(objects)))
        return 0
    path, held = resolve(reader.source, options.what)[1:], tuple[int, ...]()
    try:
        volume = view.volume.name if view.volume else ""
        held = sets_with(reader.source, volume, path, {user.node_name for user in using})
    except Unavailable as error:
        print_lines(f"which set holds it is not known: {error}")
    print_lines(*of_path(view, known, using, path, held))
    return 0 if held else UNKNOWN


def read_users(reader: Reader) -> tuple[tuple[Claim, ...], tuple[User, ...]]:
    """Reads the claims and their pods, and prints what it cannot read. Raises Unavailable."""
    known, using, hidden = reader.users()
    known = reader.with_homes(known)
    for namespace, why in hidden.items():
        print_lines(f"which pods use PVCs of namespace {namespace} is not known: {why}")
    try:
        return known, with_client_pods(using, client_pods(reader.source))
    except SidecarError as error:
        print_lines(f"the client pods are not known: {error}")
        return known, using
