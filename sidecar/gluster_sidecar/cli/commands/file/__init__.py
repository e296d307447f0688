"""`kubectl gluster file`: gives a team a file back from its snapshots, with rights in its namespace alone."""

from __future__ import annotations

import argparse
import re
import stat
from collections.abc import Iterator
from datetime import UTC, datetime
from functools import partial

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, print_lines
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.contract.file_versions import Answer, Question, Version, names_in
from gluster_sidecar.operations.jobs.runner import exit_code
from gluster_sidecar.operations.lookup import table

from .asking import ask, bound_claim
from .restoring import restore


def register(commands: Subparsers) -> None:
    parser = commands.add_parser("file", help="get a file or folder back from a PVC's snapshots")
    verbs = parser.add_subparsers(required=True, metavar="VERB", dest="verb")
    shared = common.connection_flags(whose="the PVC")
    shared.add_argument("claim", metavar="PVC", help="the PVC's name")
    shared.add_argument("path", metavar="PATH", help="a file or folder, from the top of the PVC")
    verbs.add_parser("versions", parents=[shared], help="list the versions of a path in the snapshots")
    parser = verbs.add_parser("restore", parents=[shared], help="copy a path from a snapshot into the PVC")
    add = parser.add_argument
    add("--from", dest="snapshot", default="", help="the snapshot (default: the newest that has the path)")
    add("--into", metavar="FOLDER", default="", help="put it into this folder of the PVC instead")
    add("--overwrite", action="store_true", help="replace files that differ, and keep them in the PVC")
    add("--in-use", action="store_true", help="overwrite although a pod can write to the PVC")
    add("--dry-run", action="store_true", help="show the plan, and change nothing")
    add("--user", metavar="UID[:GID]", type=_user, help="default: root if allowed, or else the path's owner")
    common.add_tolerate_flag(parser, "let the Job run on nodes with this taint")


def _user(text: str) -> tuple[int, int | None]:
    if not (ids := re.fullmatch("([0-9]{1,9})(?::([0-9]{1,9}))?", text.strip())):
        raise argparse.ArgumentTypeError(f"{text!r} must be numeric, such as 1000 or 1000:2000")
    return int(ids[1]), int(ids[2]) if ids[2] else None


def execute(options: argparse.Namespace) -> int:
    return exit_code(partial(_execute, options))


def _execute(options: argparse.Namespace) -> None:
    path = "/".join(names_in(options.path))
    namespace, _, name = re.sub("^(pvc|persistentvolumeclaims?)/", "", options.claim).rpartition("/")
    source = common.connect_to(options, namespace or options.namespace)
    claim = bound_claim(source, name)
    snapshot = getattr(options, "snapshot", "").rpartition("/")[2]
    answer = ask(source, claim, Question(path, snapshot))
    if not answer.searched:
        raise Unavailable(f"PVC {name} has no snapshot that is ready: see docs/how-to/snapshots.md")
    if not answer.versions:
        lack = f"snapshot {snapshot} has no" if snapshot else f"no snapshot of PVC {name} has"
        raise Unavailable(
            f"{lack} /{path}. A path begins at the PVC's top, not the pod's, and has no wildcard or link"
        )
    if options.verb == "versions":
        print_lines(*screen(answer))
    else:
        restore(source, claim, answer, options)


def screen(answer: Answer) -> Iterator[str]:
    yield from table([("SNAPSHOT", "TAKEN (UTC)", "SIZE", "MODIFIED (UTC)", ""), *map(_row, answer.versions)])
    if answer.omitted:
        yield f"{count(answer.omitted, 'older version is', 'older versions are')} left out"


def _row(version: Version) -> tuple[str, ...]:
    kinds = {stat.S_IFREG: size(version.size), stat.S_IFDIR: "folder", stat.S_IFLNK: "link"}
    others = version.snapshots - 1
    return (
        version.snapshot,
        f"{version.taken.astimezone(UTC):%Y-%m-%d %H:%M}",
        kinds.get(stat.S_IFMT(version.mode), "special"),
        f"{datetime.fromtimestamp(version.modified, UTC):%Y-%m-%d %H:%M:%S}",
        f"also in {count(others, 'older snapshot', 'older snapshots')}" if others else "",
    )
