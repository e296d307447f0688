"""`kubectl gluster claims`: lists claims, the trash and orphans, and restores or discards one."""

from __future__ import annotations

import argparse
import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, UsageError, confirm, print_lines
from gluster_sidecar.codec import decode
from gluster_sidecar.contract import CONTROLLER, driver_name
from gluster_sidecar.contract.amounts import first_few, size
from gluster_sidecar.contract.claims import CONTAINER, OPERATOR_COMMAND, Entry, Report, Restored, State
from gluster_sidecar.kube import Object
from gluster_sidecar.kube.access import Source, Unavailable
from gluster_sidecar.report import printable
from gluster_sidecar.status.claims import Listed, listed, summary, without_source
from gluster_sidecar.status.json_output import plain
from gluster_sidecar.status.reader import Reader

from .lookup import VOLUMES, claims_path, find, new_title, table, wrong_namespace_error

MOST_NAMED: Final = 3
SECONDS: Final = 60.0
TRASH: Final = (State.TRASHED, State.REMOVING)
ORPHANS: Final = (State.ORPHAN, State.DAMAGED)


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "claims",
        parents=[common.connection_flags()],
        help="list PVCs with their usage, or restore a deleted one",
    )
    parser.add_argument(
        "verb",
        nargs="?",
        default="list",
        choices=["list", "trash", "orphans", "restore", "discard"],
        help=(
            "`trash` lists deleted PVCs, and `orphans` folders without a PersistentVolume. `restore` makes"
            " one of them a PVC again. `discard` removes a PVC from the trash, or deletes an orphan"
        ),
    )
    parser.add_argument(
        "what", nargs="?", default="", metavar="NAMESPACE/NAME|ID", help="what to restore or discard"
    )
    parser.add_argument(
        "--as", dest="name", default="", metavar="[NAMESPACE/]NAME", help="restore under this name"
    )
    parser.add_argument("-o", "--output", choices=["json"], help="print a list as JSON, for programs")
    common.add_yes_flag(parser)


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    if (options.verb in ("restore", "discard")) != bool(options.what):
        raise UsageError("`restore` and `discard` take one PVC or ID, and the lists take none")
    if options.verb == "list":
        print_lines(*overview(reader, as_json=bool(options.output)))
        return 0
    if (report := reader.report()) is None:
        raise wrong_namespace_error(reader)
    if not options.what:
        print_lines(*leftovers(report, options.verb, as_json=bool(options.output)))
        return 0
    entry = select_entry(report, options.what)
    if options.verb == "restore":
        title = restore(reader.source, entry, options.name)
        print_lines(f"Restored {entry.id} as PVC {title}, which Kubernetes binds in a moment")
    elif entry.state is State.READY:
        raise Unavailable(f"{entry.title} is not deleted: delete it, and wait until `claims trash` lists it")
    elif options.yes or confirm(printable(f"Discard the files of {entry.title or entry.id}?")):
        call_controller(reader.source, "discard", identity=entry.id)
        print_lines(f"Discarded {entry.title or entry.id}")
    else:
        return 1
    return 0


def overview(reader: Reader, *, as_json: bool) -> Iterator[str]:
    """Raises Unavailable."""
    (report, sums), (known, using, hidden) = reader.provisioned(), reader.users()
    rows = listed(report, known, using)
    if not rows and not sums:
        raise wrong_namespace_error(reader)
    if as_json:
        yield from json.dumps(
            {"claims": plain(tuple(rows)), "provisioned": plain(sums)}, indent=2
        ).splitlines()
        return
    yield from format_claims(rows) if rows else ["There are no PVCs"]
    if report and (alone := without_source(report)):
        yield f"Snapshots of deleted PVCs: {', '.join(one.title or one.id for one in alone)}"
    if sums:
        yield from ("", *summary(sums))
    yield from (f"The pods of namespace {space} are not known: {why}" for space, why in hidden.items())


def leftovers(report: Report, kind: str, *, as_json: bool) -> Iterable[str]:
    """`kind` is `trash` or `orphans`."""
    by_name = sorted(report.entries, key=lambda one: (one.title, one.id))
    found = tuple(one for one in by_name if one.state in (TRASH if kind == "trash" else ORPHANS))
    if as_json:
        return json.dumps(plain(found), indent=2).splitlines()
    return (
        format_entries(found)
        if found
        else ["The trash is empty" if kind == "trash" else "There are no orphans"]
    )


def format_claims(rows: Iterable[Listed]) -> Iterator[str]:
    cells = [
        (
            row.claim,
            size(row.size) if row.size else "-",
            row.usage,
            _some(row.pods),
            _some(row.snapshots),
            row.note,
        )
        for row in rows
    ]
    return table([("CLAIM", "SIZE", "USED", "PODS", "SNAPSHOTS", "NOTE"), *cells])


def _some(names: Sequence[str]) -> str:
    return first_few(names, MOST_NAMED) or "-"


def format_entries(entries: Iterable[Entry]) -> Iterator[str]:
    cells = [
        (one.id, one.title or "?", "?" if one.used is None else size(one.used), f"{one.state} {one.note}")
        for one in entries
    ]
    return table([("ID", "CLAIM", "USED", "STATE"), *cells])


def select_entry(report: Report, what: str) -> Entry:
    """Finds a claim in the trash, or an orphan, by its ID or name. Raises Unavailable."""
    found = [
        one
        for one in report.entries
        if one.state in (State.TRASHED, State.ORPHAN)
        and what
        and what in (one.id, one.title, one.title.partition("/")[2])
    ]
    # A restore that was interrupted has left it ready.
    found = found or [
        one for one in report.entries if one.state is State.READY and what in (one.id, one.title)
    ]
    if not found:
        raise Unavailable(f"{what!r} is neither in `kubectl gluster claims trash` nor among the `orphans`")
    if len(found) > 1:
        raise Unavailable(f"{what!r} could be {' or '.join(one.id for one in found)}: name one of these")
    return found[0]


def restore(source: Source, entry: Entry, name: str) -> str:
    """Gives the folder a PersistentVolume and a claim, and returns that claim's title. Can be repeated.

    `name` is `NAME`, `NAMESPACE/NAME`, or empty for the former one. Raises Unavailable.
    """
    if entry.is_snapshot:
        raise Unavailable(
            f"{entry.id} is a snapshot: a VolumeSnapshotContent with that snapshotHandle shows it"
        )
    title = new_title(name, entry.title)
    namespace, claim = title.split("/")
    claims = claims_path(namespace)
    source.get(f"/api/v1/namespaces/{namespace}", {})
    volume, existing = find(source, VOLUMES, entry.id), find(source, claims, claim)
    if existing is not None and existing["spec"].get("volumeName") != entry.id:
        raise Unavailable(f"PVC {title} exists: delete it, or restore under another name with --as")
    if volume is not None and not _awaits(volume, title):
        raise Unavailable(
            f"PersistentVolume {entry.id} still exists: `kubectl describe pv {entry.id}` says why"
        )
    restored = decode(Restored, call_controller(source, "restore", identity=entry.id, title=title))
    shared = {"accessModes": [*restored.modes], "storageClassName": restored.storage_class}
    if volume is None:
        source.create(VOLUMES, _volume(entry.id, title, restored, shared, driver_name(source.namespace)))
    if existing is None:
        spec = {
            **shared,
            "volumeName": entry.id,
            "resources": {"requests": {"storage": _quantity(restored.size)}},
        }
        body = {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": claim},
            "spec": spec,
        }
        source.create(claims, body)
    return title


def _awaits(volume: Object, title: str) -> bool:
    """Whether the PersistentVolume is from an earlier attempt at this restore."""
    owner = volume["spec"].get("claimRef") or {}
    is_over = volume.get("status", {}).get("phase") in ("Released", "Failed")
    return f"{owner.get('namespace')}/{owner.get('name')}" == title and not is_over


def _volume(identity: str, title: str, restored: Restored, shared: Object, driver: str) -> Object:
    namespace, claim = title.split("/")
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": identity, "annotations": {"pv.kubernetes.io/provisioned-by": driver}},
        "spec": {
            **shared,
            "capacity": {"storage": _quantity(restored.size)},
            "persistentVolumeReclaimPolicy": "Delete",
            "mountOptions": [*restored.options],
            "claimRef": {"namespace": namespace, "name": claim},
            "csi": {
                "driver": driver,
                "volumeHandle": identity,
                "volumeAttributes": dict(restored.attributes),
            },
        },
    }


def _quantity(number: int) -> str:
    """Kubernetes shows a quantity with the kind of unit that it was given in.

    >>> _quantity(1 << 30), _quantity(10**9)
    ('1024Mi', '1000000000')
    """
    return str(number) if number % (1 << 20) else f"{number >> 20}Mi"


def call_controller(source: Source, method: str, **words: str) -> Any:
    """Calls the controller in its pod. Raises Unavailable."""
    query = {"labelSelector": f"name={CONTROLLER}", "fieldSelector": "status.phase=Running"}
    pods = source.get(f"/api/v1/namespaces/{source.namespace}/pods", query)["items"]
    why = f"no pod of {CONTROLLER} runs"
    for pod in (pod["metadata"] for pod in pods if "deletionTimestamp" not in pod["metadata"]):
        command = (*OPERATOR_COMMAND, method, json.dumps(words))
        answer = json.loads(source.execute(pod["name"], CONTAINER, command, SECONDS))
        if "result" in answer:
            return answer["result"]
        why = answer["error"]
    raise Unavailable(why)
