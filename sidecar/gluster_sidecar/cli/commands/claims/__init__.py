"""`kubectl gluster claims`: lists PVCs and what is left of them, and restores or discards that."""

from __future__ import annotations

import argparse
import json
from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Final

from gluster_sidecar.cli import common
from gluster_sidecar.cli.commands.operation import add_flags
from gluster_sidecar.cli.common import Subparsers, UsageError, print_lines
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract.amounts import first_few, size
from gluster_sidecar.contract.changes import ASIDE_PREFIX
from gluster_sidecar.contract.claims import (
    Entry,
    Report,
    State,
)
from gluster_sidecar.errors import SidecarError
from gluster_sidecar.operations.jobs.runner import exit_code
from gluster_sidecar.operations.lookup import table, wrong_namespace_error
from gluster_sidecar.status import set_aside
from gluster_sidecar.status.claims import Listed, listed, summary, without_source
from gluster_sidecar.status.json_output import plain
from gluster_sidecar.status.namespaces import NamespaceTotal, totals
from gluster_sidecar.status.reader import Reader

from .changes import ClaimChanges
from .discard import discard_claims
from .undelete import restore, select_entry

MOST_NAMED: Final = 3
TRASH: Final = (State.TRASHED, State.REMOVING)
ORPHANS: Final = (State.ORPHAN, State.DAMAGED)


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "claims",
        parents=[common.connection_flags()],
        help="list PVCs with their usage, restore a deleted one, or revert one",
    )
    parser.add_argument(
        "verb",
        nargs="?",
        default="list",
        choices=["list", "trash", "orphans", "set-aside", "restore", "discard", "revert", "undo"],
        help=(
            "`trash` lists deleted PVCs, `orphans` folders without a PersistentVolume, and `set-aside` the"
            " files that commands have replaced or deleted. `restore` makes a PVC of one of them, which is"
            " read-only for set-aside files."
            " `discard` removes PVCs from the trash, or deletes an orphan or set-aside files."
            " `revert` makes a PVC equal to a snapshot, and `undo` puts set-aside files back"
        ),
    )
    parser.add_argument(
        "what",
        nargs="?",
        default="",
        metavar="NAMESPACE/NAME|ID",
        help="what to restore, discard, revert or undo. `discard` also takes a pattern, such as 'ci/*'",
    )
    parser.add_argument(
        "more",
        nargs="*",
        default=[],
        metavar="SNAPSHOT|PVC",
        help="the VolumeSnapshot to revert to, or more PVCs to discard",
    )
    parser.add_argument(
        "--as", dest="name", default="", metavar="[NAMESPACE/]NAME", help="restore under this name"
    )
    parser.add_argument("-o", "--output", choices=["json"], help="print a list as JSON, for programs")
    add_flags(parser)


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    _check_arguments(options)
    is_change = options.verb == "discard" and _is_set_aside(options.what)
    if is_change or options.verb in ("revert", "undo"):
        return exit_code(getattr(ClaimChanges(reader, options), options.verb))
    if options.verb == "list":
        print_lines(*overview(reader, as_json=bool(options.output)))
        return 0
    if (report := reader.report()) is None and options.verb == "set-aside":
        report = Report(
            datetime.min.replace(tzinfo=UTC), 0, 0, 0, set_aside=tuple(ClaimChanges(reader, options).listed())
        )
    if report is None:
        raise wrong_namespace_error(reader)
    if options.verb == "set-aside":
        print_lines(*format_set_aside(report, reader.source.namespace, as_json=bool(options.output)))
        return 0
    if not options.what:
        print_lines(*leftovers(report, options.verb, as_json=bool(options.output)))
        return 0
    if options.verb == "discard":
        return (
            0
            if discard_claims(reader.source, report, [options.what, *options.more], has_consent=options.yes)
            else 1
        )
    entry = select_entry(report, options.what, set_aside_by_name=True)
    title = restore(reader.source, entry, options.name)
    kind = "read-only PVC" if entry.aside else "PVC"
    print_lines(f"Restored {entry.id} as {kind} {title}, which Kubernetes binds in a moment")
    return 0


def _is_set_aside(name: str) -> bool:
    return name.strip().startswith(ASIDE_PREFIX)


def _check_arguments(options: argparse.Namespace) -> None:
    if options.verb != "discard" and len(options.more) != (options.verb == "revert"):
        raise UsageError(
            "`revert` takes a PVC and one of its snapshots, and only `discard` takes several PVCs"
        )
    if options.verb == "discard" and options.more and any(map(_is_set_aside, (options.what, *options.more))):
        raise UsageError("set-aside files may be the last copy, so `discard` takes their ID alone")
    if (options.verb in ("restore", "discard", "revert", "undo")) != bool(options.what):
        raise UsageError(
            "`restore` and `undo` take one PVC or ID, `discard` at least one, and the lists take none"
        )
    if options.dry_run and options.verb not in ("revert", "undo"):
        raise UsageError(
            f"nothing was changed: `{options.verb}` has no --dry-run, only `revert` and `undo` have"
        )


def overview(reader: Reader, *, as_json: bool) -> Iterator[str]:
    """Raises Unavailable."""
    try:
        (report, sums), (known, using, hidden) = reader.provisioned(), reader.users()
    except Unavailable as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        raise Unavailable(f"{error}; `kubectl gluster usage` shows your own namespace's PVCs") from error
    try:
        marks, unread = reader.marks(), ""
    except SidecarError as error:
        marks, unread = (dict(report.marks), "") if report else ({}, str(error))
    rows = listed(report, known, using, marks)
    if not rows and not sums:
        raise wrong_namespace_error(reader)
    by_namespace = totals(report) if report else ()
    if as_json:
        parts = {
            "claims": tuple(rows),
            "namespaces": by_namespace,
            "provisioned": sums,
            "setAside": report and report.set_aside,
        }
        yield from json.dumps({key: plain(part) for key, part in parts.items()}, indent=2).splitlines()
        return
    yield from format_claims(rows) if rows else ["There are no PVCs"]
    if report and (alone := without_source(report)):
        yield f"Snapshots of deleted PVCs: {', '.join(one.title or one.id for one in alone)}"
    if by_namespace:
        yield from ("", *format_totals(by_namespace))
    if report and report.set_aside:
        yield from ("", *format_set_aside(report, reader.source.namespace))
    if sums:
        yield from ("", *summary(sums))
    if unread:
        yield f"Whether a PVC is half changed or damaged is not known: {unread}"
    yield from (f"The pods of namespace {space} are not known: {why}" for space, why in hidden.items())


def leftovers(report: Report, kind: str, *, as_json: bool) -> Iterable[str]:
    """`kind` is `trash` or `orphans`."""
    by_name = sorted(report.entries, key=lambda one: (one.title, one.id))
    found = tuple(one for one in by_name if (_is_deleted(one) if kind == "trash" else one.state in ORPHANS))
    if as_json:
        return json.dumps(plain(found), indent=2).splitlines()
    return (
        format_entries(found)
        if found
        else ["The trash is empty" if kind == "trash" else "There are no orphans"]
    )


def _is_deleted(entry: Entry) -> bool:
    return entry.state in TRASH or entry.is_released


def format_claims(rows: Iterable[Listed]) -> Iterator[str]:
    cells = [
        (
            row.claim,
            size(row.size) if row.size else "-",
            row.usage,
            row.placement,
            _some(row.pods),
            _some(row.snapshots),
            "; ".join(filter(None, (row.warning, row.note))),
        )
        for row in rows
    ]
    return table([("PVC", "SIZE", "USED", "HOME", "PODS", "SNAPSHOTS", "NOTE"), *cells])


def format_totals(by_namespace: Iterable[NamespaceTotal]) -> Iterator[str]:
    cells = [
        (
            total.namespace,
            str(total.claims),
            *map(_amount, (total.size, total.used, total.snapshots, total.trashed)),
        )
        for total in by_namespace
    ]
    return table([("NAMESPACE", "PVCS", "SIZE", "USED", "SNAPSHOTS", "TRASH"), *cells])


def _amount(number: int | None) -> str:
    return "?" if number is None else size(number)


def _some(names: Sequence[str]) -> str:
    return first_few(names, MOST_NAMED) or "-"


def format_entries(entries: Iterable[Entry]) -> Iterator[str]:
    cells = [
        (
            one.id,
            one.title or "?",
            _amount(one.used),
            (one.note if one.is_released else f"{one.state} {one.note}")
            + (f"; created {one.created.astimezone(UTC):%Y-%m-%d %H:%M:%S} UTC" if one.created else ""),
        )
        for one in entries
    ]
    return table([("ID", "PVC", "USED", "STATE"), *cells])


def format_set_aside(report: Report, namespace: str, *, as_json: bool = False) -> Iterator[str]:
    if as_json:
        yield from json.dumps(plain(report.set_aside), indent=2).splitlines()
    elif not report.set_aside:
        yield "No files are set aside"
    else:
        yield from table([("ID", "PVC", "USED", "TIME (UTC)", "SET ASIDE BY"), *set_aside.rows(report)])
        if report.set_aside_omitted:
            yield f"and {report.set_aside_omitted} more, which are older"
        yield from (f"{goal}: {command} -n {namespace}" for goal, command in set_aside.ACTIONS.items())
