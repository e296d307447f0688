"""Shows the versions of entries in split-brain, where GlusterFS cannot choose a copy, and keeps one version.

GlusterFS overwrites the other versions, so each is first backed up on its own node's disk (`tools.versions`).
"""

from __future__ import annotations

import argparse
import json
import re
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final

from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import UNKNOWN, Subparsers, UsageError, print_lines
from gluster_sidecar.common.gluster.xml import split_brain_entries
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract import DATA_CONTAINER
from gluster_sidecar.contract.amounts import first_few, size
from gluster_sidecar.contract.tools import VERSIONS
from gluster_sidecar.operations.remote import any_pod, gluster, path_on_disk, run_tool
from gluster_sidecar.status import what_if
from gluster_sidecar.status.json_output import plain
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.phrases import unknown_volume
from gluster_sidecar.status.summary import place
from gluster_sidecar.status.view import Copy, Set, View
from gluster_sidecar.storage_node.tools.versions import COPY_SECONDS, Version, VersionsResponse

from .locate import PATH, resolve

LIST_SECONDS: Final = 60
READ_SECONDS: Final = 20
"""The time limit for reading file contents on one node. Larger files are compared by size and time only."""
MOST: Final = 20
"""The number of entries whose versions are shown, or read at once."""
_DONE: Final = re.compile(r"^(Healed |GFID split-brain resolved for file )", re.MULTILINE)
"""The success messages of glfsheal (heal/src/glfs-heal.c). It exits with 0 for some refusals too."""
_XML: Final = re.compile(r"<\?xml.*</cliOutput>", re.DOTALL)
"""Finds the XML in output that also contains warnings."""


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "split-brain",
        parents=[common.connection_flags()],
        help="list files whose copies conflict, or keep one version",
        epilog="exit code: 0 none is left, or it is settled; 1 there are some; 2 not known, or not settled",
    )
    parser.add_argument(
        "what", nargs="?", default="", metavar=PATH, help="a file, or a PVC or folder with all that is in it"
    )
    parser.add_argument("-o", "--output", choices=["json"], help="list all entries as JSON, for programs")
    parser.add_argument(
        "--keep",
        action="append",
        metavar="STORAGE-NODE",
        help="keep this storage node's version, and copy the others aside first; repeat it for each set",
    )


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    view = status(reader.read())
    how = f"To keep one version: kubectl gluster split-brain -n {view.namespace} /PATH --keep STORAGE-NODE"
    if options.keep and (options.output or not options.what):
        raise UsageError("--keep needs a PVC or a path, and prints no JSON")
    some, silent = list_split_brain(reader.source, view)
    if options.what:
        some = below(reader.source, view, options.what, some)
    if options.keep:
        nodes = frozenset(node for kept in options.keep for node in what_if.named(view, kept))
        code = settle_all(reader.source, view, some, nodes)
        if silent:
            print_lines(f"Not complete: {', '.join(map(place, silent))} did not answer")
        return UNKNOWN if silent else code
    if options.output:
        print(json.dumps([_document(entry) for entry in in_batches(reader.source, some)], indent=2))
        return 1 if some else UNKNOWN if silent else 0
    for entry in entries(reader.source, some[:MOST]):
        print_lines(*format_entry(entry))
    for one, name in some[MOST:]:
        print_lines(f"{name} in set {one.number}")
    if silent:
        print_lines(f"Not complete: {', '.join(map(place, silent))} did not answer")
    print_lines(how if some else "No entry is known to be in split-brain")
    return 1 if some else UNKNOWN if silent else 0


@dataclass(frozen=True, slots=True)
class Side:
    """One copy's version of an entry."""

    copy: Copy
    version: Version | None
    why: str = ""
    """Why the version is unknown; empty if it is known."""


@dataclass(frozen=True, slots=True)
class Entry:
    name: str
    """The path from the volume's root, or `gfid:GFID` if no path is known."""
    one: Set
    sides: tuple[Side, ...]

    @property
    def versions(self) -> tuple[Version, ...]:
        return tuple(side.version for side in self.sides if side.version)

    @property
    def is_another(self) -> bool:
        """The copies have different entries of the same name."""
        return len(self.kinds) > 1 or len({version.gfid for version in self.versions if version.gfid}) > 1

    @property
    def kinds(self) -> frozenset[str]:
        return frozenset(version.kind for version in self.versions)


def list_split_brain(source: Source, view: View) -> tuple[tuple[tuple[Set, str], ...], tuple[Copy, ...]]:
    """Returns the set and name of each entry that GlusterFS reports in split-brain, and the copies that it
    could not query. Raises Unavailable."""
    if view.volume is None:
        raise Unavailable(unknown_volume(view.unknown))
    words = ("--xml", "volume", "heal", view.volume.name, "info", "split-brain")
    said = gluster(source, any_pod(view), words, LIST_SECONDS)
    try:
        root = ET.fromstring(found[0] if (found := _XML.search(said)) else said)
    except ET.ParseError as error:
        raise Unavailable(f"gluster {' '.join(words)}: {(said.strip() or str(error))[:200]}") from error
    if root.findtext("opRet", "0") != "0":
        raise Unavailable(f"gluster {' '.join(words)}: {root.findtext('opErrstr')}")
    bricks = split_brain_entries(root)
    named = dict[tuple[int, str], tuple[Set, str]]()
    for one in view.sets:
        listed = [pair for copy in one.copies for pair in (bricks.get(copy.brick) or {}).items()]
        paths = {gfid: path for gfid, path in listed if path.startswith("/")}  # some copies may know none
        for gfid, _ in listed:
            name = paths.get(gfid, f"gfid:{gfid}")
            named[one.number, name] = one, name
    silent = tuple(copy for one in view.sets for copy in one.copies if bricks.get(copy.brick) is None)
    return tuple(named[key] for key in sorted(named)), silent


def below(
    source: Source, view: View, what: str, listed: Sequence[tuple[Set, str]]
) -> tuple[tuple[Set, str], ...]:
    """Returns the listed entries at or under a path, or else the entry of `find`. Raises Unavailable."""
    top = (what if what.startswith("gfid:") else resolve(source, what)).rstrip("/")
    if found := tuple((one, name) for one, name in listed if f"{name}/".startswith(f"{top}/")):
        return found
    entry = find(source, view, what)
    return ((entry.one, entry.name),)


def find(source: Source, view: View, what: str) -> Entry:
    """Returns the entry for a path or `gfid:GFID`. Raises Unavailable if it is not in split-brain.

    For two different files with the same name, GlusterFS lists only the folder, or nothing. So this looks up
    an unlisted path on all copies.
    """
    name = what if what.startswith("gfid:") else resolve(source, what)
    known = [replica_set for replica_set, other in list_split_brain(source, view)[0] if other == name]
    found = entries(source, [(replica_set, name) for replica_set in known or view.sets])
    if differ := [entry for entry in found if known or entry.is_another]:
        return differ[0]
    if any(entry.versions for entry in found):
        raise Unavailable(f"{name} is not in split-brain")
    if why := next((side.why for entry in found for side in entry.sides if side.why), ""):
        raise Unavailable(f"whether there is a {name} is not known: {why}")
    raise Unavailable(f"no copy has {name}: give a path from the volume's root")


def entries(source: Source, some: Sequence[tuple[Set, str]]) -> list[Entry]:
    """Reads every copy's version of these entries, with one query per copy."""
    names, copies = dict[int, list[str]](), dict[str, tuple[Copy, int]]()
    for one, name in some:
        names.setdefault(one.number, []).append(name)
        copies |= {copy.brick: (copy, one.number) for copy in one.copies}

    def look(copy: Copy, number: int) -> dict[str, Side]:
        wanted = names[number]
        try:
            answer = _ask(source, copy, READ_SECONDS, "look", str(READ_SECONDS), *wanted)
            return {name: Side(copy, had) for name, had in zip(wanted, answer.versions, strict=True)}
        except Unavailable as error:
            return {name: Side(copy, None, str(error)) for name in wanted}

    with ThreadPoolExecutor(8) as pool:
        said = dict(zip(copies, pool.map(lambda one: look(*one), copies.values()), strict=True))
    return [Entry(name, one, tuple(said[copy.brick][name] for copy in one.copies)) for one, name in some]


def in_batches(source: Source, some: Sequence[tuple[Set, str]]) -> Iterator[Entry]:
    for first in range(0, len(some), MOST):
        yield from entries(source, some[first : first + MOST])


def _document(entry: Entry) -> object:
    copies = [
        {"node": side.copy.node, "version": plain(side.version), "why": side.why} for side in entry.sides
    ]
    return {"path": entry.name, "set": entry.one.number, "copies": copies}


def format_entry(entry: Entry) -> Iterator[str]:
    yield f"{entry.name} in set {entry.one.number}"
    yield from versions(entry)
    yield f"  {_advice(entry)}"


def versions(entry: Entry) -> Iterator[str]:
    """Describes the version on each copy."""
    for side in entry.sides:
        yield f"  {place(side.copy)}: {_version(side)}"


def _version(side: Side) -> str:
    version = side.version
    if version is None:
        return f"not known: {side.why}" if side.why else "does not have it"
    changed = datetime.fromtimestamp(version.changed, UTC).strftime("%Y-%m-%d %H:%M:%S UTC")
    about = f"{version.kind}, changed {changed}, mode {version.mode}, owner {version.owner}"
    if version.kind == "symbolic link":
        return f"{about}, leads to {version.content}"
    if version.kind != "file":
        return about
    if side.copy.arbiter:
        return f"{about}; an arbiter has no contents"
    return (
        f"{size(version.size)}, {about}, sha256 {version.content[:16] or 'not read, the file is too large'}"
    )


def _advice(entry: Entry) -> str:
    if why := _unsettled(entry):
        return why
    if entry.kinds != {"folder"}:
        return "Choose the version to keep."
    if others := _other_names(entry):
        some = first_few(others, 5)
        return f"In it the copies have different entries of the same name. Look at each: {some}"
    if len({(version.mode, version.owner) for version in entry.versions}) > 1:
        return "Choose the mode and owner to keep. What is in the folder stays, from all copies."
    return "What is in the folder stays, from all copies: GlusterFS merges them by itself."


def _unsettled(entry: Entry) -> str:
    """Returns why no GlusterFS command can resolve the entry; empty if one can."""
    if len(entry.kinds) > 1 or (entry.is_another and "folder" in entry.kinds):
        return (
            f"The copies have different entries of this name ({', '.join(sorted(entry.kinds))}). GlusterFS"
            " cannot settle that: one must be removed from its brick by hand, see"
            " docs/runbooks/GlusterSplitBrain.md"
        )
    return ""


def _other_names(entry: Entry) -> list[str]:
    """Returns the paths in a folder whose GFIDs differ between the copies."""
    found = dict[str, set[str]]()
    for version in entry.versions:
        for name, gfid in (version.names or {}).items():
            found.setdefault(name, set()).update([gfid] if gfid else [])
    return [f"{entry.name.rstrip('/')}/{name}" for name, gfids in sorted(found.items()) if len(gfids) > 1]


def settle_all(source: Source, view: View, some: Sequence[tuple[Set, str]], nodes: frozenset[int]) -> int:
    """Goes on past entries that cannot be settled, and returns the exit code. Raises Unavailable for a single
    entry."""
    left, files = 0, set[tuple[int, str]]()
    for entry in in_batches(source, some):
        try:
            for line in settle(source, view, entry, nodes):
                print_lines(line)  # print at once: copying a large file takes long
            if entry.kinds == {"file"}:
                files.add((entry.one.number, entry.name))
        except Unavailable as error:
            if len(some) == 1:
                raise
            left += 1
            print_lines(f"NOT settled: {error}")
    # GlusterFS also reports a heal as done if it could not read the chosen copy.
    for one, name in list_split_brain(source, view)[0] if files else ():
        if (one.number, name) in files:
            left += 1
            print_lines(f"NOT settled after all: the chosen version of {name} may be damaged. Keep another")
    if left:
        print_lines(f"{left} of {len(some)} entries are not settled")
    return UNKNOWN if left else 0


def settle(source: Source, view: View, entry: Entry, nodes: frozenset[int]) -> Iterator[str]:
    """Keeps the version of one node, and reports each step. Raises Unavailable."""
    kept, others = _chosen(entry, nodes)
    yield from put_aside(source, view, entry.name, others)
    assert view.volume  # `list_split_brain` has checked this
    words = ("volume", "heal", view.volume.name, "split-brain", "source-brick", kept.copy.brick, entry.name)
    said = gluster(source, kept.copy.pod, words, COPY_SECONDS)
    if not _DONE.search(said):
        raise Unavailable(
            f"GlusterFS did not settle {entry.name}: {' '.join(said.split()) or 'it says nothing'}"
        )
    yield (
        f"Settled: {entry.name} now has the version of {place(kept.copy)}. The other copies follow within"
        " minutes."
    )


def put_aside(source: Source, view: View, name: str, sides: Sequence[Side]) -> Iterator[str]:
    """Backs up these versions of an entry, and reports the locations. Raises Unavailable."""
    folder = view.at.astimezone(UTC).strftime("%Y-%m-%dT%H-%M-%SZ")
    for side in sides:
        if side.version is None or side.version.kind == "folder" or side.copy.arbiter:
            continue
        answer = _ask(source, side.copy, COPY_SECONDS, "keep", folder, name)
        where = f"{view.namespace}/{side.copy.pod}:{answer.place}"
        yield f"The version of {place(side.copy)} is kept aside: {where} (container {DATA_CONTAINER})"


def _chosen(entry: Entry, nodes: frozenset[int]) -> tuple[Side, list[Side]]:
    """Returns the side to keep and the others. Raises Unavailable if the choice would lose data or cannot
    resolve the entry."""
    if why := _unsettled(entry):
        raise Unavailable(f"{entry.name}: {why}")
    holders = " or ".join(
        str(side.copy.node) for side in entry.sides if side.version and not side.copy.arbiter
    )
    kept = [side for side in entry.sides if side.copy.node in nodes]
    if len(kept) != 1 or kept[0].version is None or kept[0].copy.arbiter:
        raise Unavailable(
            f"{entry.name}: --keep takes one storage node that has a version of it: {holders or 'none has'}"
        )
    others = [side for side in entry.sides if side is not kept[0]]
    for side in others:
        if side.why:
            raise Unavailable(f"the version of {place(side.copy)} could not be kept aside: {side.why}")
    return kept[0], others


def _ask(source: Source, copy: Copy, seconds: int, question: str, *words: str) -> VersionsResponse:
    """Runs `tools.versions` on the node of a copy. Raises Unavailable."""
    program = (VERSIONS, question, path_on_disk(copy), *words)
    return run_tool(source, copy, VersionsResponse, program, seconds)
