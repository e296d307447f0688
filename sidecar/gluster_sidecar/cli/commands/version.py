"""`kubectl gluster version`: which release runs where."""

from __future__ import annotations

import argparse
from collections.abc import Iterator
from typing import Final

from gluster_sidecar import __version__
from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, print_lines
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract import CLIENT, CLIENT_CONTAINER, NODE_LABEL, SIDECAR_CONTAINER
from gluster_sidecar.contract.amounts import count

ASK: Final = (
    "python3",
    "-c",
    "import gluster_sidecar as it; print(getattr(it, '__version__', '0.1.0 or older'))",
)
"""A tag says nothing, and Kubernetes does not show an image's labels."""
PARTS: Final = (
    ("storage nodes", NODE_LABEL, SIDECAR_CONTAINER),
    ("clients", f"name={CLIENT}", CLIENT_CONTAINER),
)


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
    for part, selector, container in PARTS:
        images = _images(source, selector, container)
        for (image, _), pods in sorted(images.items()):
            try:
                version = source.execute(pods[0], container, ASK).strip()
            except Unavailable as error:
                version = f"not known ({error})"
            yield f"{part}: {version} in {count(len(pods), 'pod', 'pods')}, image {image}"
        if not images:
            yield f"{part}: none runs in namespace {source.namespace}"


def _images(source: Source, selector: str, container: str) -> dict[tuple[str, str], list[str]]:
    """Returns the running pods by the name and the digest of their image, because a tag can move."""
    found: dict[tuple[str, str], list[str]] = {}
    listed = source.get(f"/api/v1/namespaces/{source.namespace}/pods", {"labelSelector": selector})
    for pod in listed.get("items") or ():
        for status in pod.get("status", {}).get("containerStatuses") or ():
            is_waiting = container == CLIENT_CONTAINER and status.get("started") is False
            if status["name"] == container and "running" in status.get("state", {}) and not is_waiting:
                found.setdefault((status["image"], status["imageID"]), []).append(pod["metadata"]["name"])
    return found
