"""`kubectl gluster usage`: shows a team its own PVCs. It needs only the right to list them."""

from __future__ import annotations

import argparse
import json
from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Final

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, print_lines
from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract import DOMAIN, USAGE_ANNOTATION
from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.usage import RENEWAL, Usage
from gluster_sidecar.operations.lookup import claims_path, table
from gluster_sidecar.status.json_output import plain

MOST_NAMED: Final = 3


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "usage",
        parents=[common.connection_flags(whose="the PVCs")],
        help="show the usage, the snapshots with their cost, and the last backup of one namespace's PVCs",
    )
    parser.add_argument("-o", "--output", choices=["json"], help="print JSON, for programs")


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    namespace = reader.source.namespace
    claims = dict(_ours(reader.source.get(claims_path(namespace), {})["items"]))
    if options.output:
        print(json.dumps({name: plain(usage) for name, usage in claims.items()}, indent=2))
    elif claims:
        print_lines(*screen(claims, reader.clock()))
    else:
        print_lines(f"Namespace {namespace} has no provisioned PVC of the storage; -n names another")
    return 0


def _ours(items: list[Object]) -> Iterator[tuple[str, Usage | None]]:
    for metadata in (item["metadata"] for item in items):
        annotations = metadata.get("annotations") or {}
        usage = Usage.parse(annotations.get(USAGE_ANNOTATION, ""))
        if usage or annotations.get("volume.kubernetes.io/storage-provisioner", "").endswith(f".{DOMAIN}"):
            yield metadata["name"], usage


def screen(claims: Mapping[str, Usage | None], now: datetime) -> Iterator[str]:
    rows = [(name, *_cells(usage, now)) for name, usage in claims.items()]
    return table([("PVC", "SIZE", "USED", "SNAPSHOTS", "IN SNAPSHOTS", "LAST BACKUP (UTC)", "NOTE"), *rows])


def _cells(usage: Usage | None, now: datetime) -> tuple[str, ...]:
    if usage is None:
        return "?", "?", "?", "?", "?", "not reported yet; `kubectl describe pvc` may say why"
    notes = ["the share is withdrawn"] if usage.is_withdrawn else []
    if usage.has_outage:
        notes.append("a part of the storage is down, so files may be unavailable")
    elif usage.used is None and usage.size is not None and not usage.is_withdrawn:
        notes.append("the usage is not measured yet")
    if now - usage.at > 2 * RENEWAL:
        notes.append(f"last reported {usage.at:%Y-%m-%d %H:%M} UTC; ask the storage's operator")
    costs = dict(zip(usage.snapshots, usage.snapshot_costs, strict=False))
    named = [
        name if (cost := costs.get(name)) is None else f"{name} ({size(cost)})"
        for name in usage.snapshots[:MOST_NAMED]
    ]
    more = usage.snapshot_count - len(named)
    return (
        "-" if usage.size is None else size(usage.size),
        "?" if usage.used is None else size(usage.used),
        ", ".join(named) + (f" and {more} more" if more else "") or "-",
        ("?" if usage.snapshot_count else "-")
        if usage.snapshot_bytes is None
        else size(usage.snapshot_bytes),
        f"{usage.last_backup:%Y-%m-%d %H:%M}" if usage.last_backup else "none",
        "; ".join(notes),
    )
