"""`kubectl gluster version`: which release runs where."""

from __future__ import annotations

import argparse
from collections.abc import Iterator

from gluster_sidecar import __version__
from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, print_lines
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract.amounts import count
from gluster_sidecar.contract.releases import ASK, PARTS


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "version",
        parents=[common.connection_flags()],
        help="show the release of this command, the storage nodes and the clients",
    )
    parser.add_argument("--client", action="store_true", help="of this command only; ask no cluster")


def execute(options: argparse.Namespace) -> int:
    print_lines(f"kubectl-gluster: {__version__}")
    if not options.client:
        print_lines(*of_cluster(common.connect(options).source))
    return 0


def of_cluster(source: Source) -> Iterator[str]:
    """Yields a line for each image of the nodes and of the clients. Raises Unavailable."""
    for part in PARTS:
        listed = source.get(f"/api/v1/namespaces/{source.namespace}/pods", {"labelSelector": part.selector})
        images = part.by_image(listed.get("items") or ())
        for image, pods in images:
            try:
                version = source.execute(pods[0]["metadata"]["name"], part.container, ASK).strip()
            except Unavailable as error:
                version = f"not known ({error})"
            yield f"{part.title}: {version} in {count(len(pods), 'pod', 'pods')}, image {image}"
        if not images:
            yield f"{part.title}: none runs in namespace {source.namespace}"
