"""`kubectl gluster can-i`: shows what a drain, loss or removal would cost."""

from __future__ import annotations

import argparse
from contextlib import suppress

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import UNKNOWN, Subparsers, UsageError, print_lines
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.errors import SidecarError
from gluster_sidecar.status import what_if
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.snapshot import kube_node_names


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "can-i",
        parents=[common.connection_flags()],
        help="show what a drain, loss or removal would cost",
        epilog="exit code: 0 yes, 1 no, 2 not known",
    )
    parser.add_argument("verb", choices=["drain", "lose", "remove"], help="what would happen")
    parser.add_argument(
        "what",
        metavar="NODE|STORAGE-NODE",
        help="the Kubernetes node or storage node that it would happen to",
    )


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    objects = reader.read()
    view = status(objects)
    node_names = () if options.verb == "remove" else kube_node_names(objects)
    if other := what_if.without_node(view, node_names, options.what):
        answer = other
    elif not (nodes := what_if.named(view, options.what)):
        raise UsageError("name a Kubernetes node or a storage node")
    elif options.verb == "drain":
        answer = what_if.may_drain(view, nodes)
    else:
        observations, settings = reader.observed()
        cluster = observations[-1].cluster
        if options.verb == "lose":
            answer = what_if.may_lose(cluster, nodes, _claims(reader))
        else:
            answer = what_if.may_remove(cluster, settings, nodes)
    if not what_if.is_followed(view):
        answer = what_if.Answer(
            None, ("there is no leader, so the reported state may be stale.", *answer.why)
        )
    word, code = {True: ("YES", 0), False: ("NO", 1), None: ("NOT KNOWN", UNKNOWN)}[answer.may]
    print_lines(f"{word}: {answer.why[0]}", *answer.why[1:])
    return code


def _claims(reader: Reader) -> tuple[Claim, ...]:
    """The answer stands without them."""
    with suppress(SidecarError):
        return reader.with_homes(reader.users(0)[0])
    return ()
