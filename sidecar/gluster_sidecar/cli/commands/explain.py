"""`kubectl gluster explain`: explains a state by the planner's rules."""

from __future__ import annotations

import argparse

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, print_lines
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.errors import SidecarError
from gluster_sidecar.status import what_if
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.users import claims_called, who

from .who import read_users


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "explain", parents=[common.connection_flags()], help="explain what the leader is doing or waiting for"
    )
    parser.add_argument(
        "what",
        nargs="*",
        metavar="STORAGE-NODE|NODE|SET|PVC",
        help="`3`, a Kubernetes node's name, `set 2`, or a PVC's name",
    )


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    view, (observations, settings) = status(reader.read()), reader.observed()
    what = " ".join(options.what)
    try:
        nodes = what_if.named(view, what)
    except Unavailable as error:
        try:
            known, using = read_users(reader)
        except SidecarError as unread:
            raise Unavailable(f"{error}, and the PVCs cannot be read: {unread}") from unread
        if not claims_called(known, what):
            raise Unavailable(f"{error}, nor is any PVC") from error
        print_lines(*who(view, known, using, what))
        provisioned = reader.provisioned()[1]
        for claim in claims_called(known, what):
            if provisioned and claim.title in provisioned.full:
                print_lines(f"PVC {claim.title} is full, so writes fail: delete files, or enlarge the PVC")
        nodes = what_if.unwell_nodes(view, claims_called(known, what))
    print_lines(*what_if.explain(observations[-1], settings, view, nodes))
    return 0
