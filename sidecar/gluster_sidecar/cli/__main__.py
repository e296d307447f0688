"""`kubectl gluster`, and `python3 -m gluster_sidecar.cli`."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import shutil
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Final

from gluster_sidecar import __version__
from gluster_sidecar.contract.claims import State
from gluster_sidecar.errors import SidecarError
from gluster_sidecar.kube.access import Unavailable, source
from gluster_sidecar.kube.parse.claims import Claim
from gluster_sidecar.report import shown
from gluster_sidecar.status import what_if
from gluster_sidecar.status.json_output import document
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.reader import Reader, observations
from gluster_sidecar.status.render import screen
from gluster_sidecar.status.snapshot import machine_names
from gluster_sidecar.status.summary import place
from gluster_sidecar.status.users import User, claims_called, of_path, who, with_client_pods
from gluster_sidecar.status.view import EXIT, View
from gluster_sidecar.tools.inventory import Question

from .arguments import parser
from .commands import abandon, backup, claims, image_context, split_brain, take_as_right, version
from .commands.bundle import Bundle, observed
from .commands.locate import client_pods, path_of, sets_with
from .commands.scrub_repair import Repair

UNKNOWN = 2
"""The exit code for an unknown result, and for invalid arguments."""


def main(arguments: Sequence[str] | None = None) -> int:
    options = parser().parse_args(arguments)
    try:
        return RUN[options.command](options)
    except BrokenPipeError:  # such as `| head`
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return UNKNOWN
    except (SidecarError, ValueError, OSError) as error:
        print(f"kubectl gluster: {error}", file=sys.stderr)
        return UNKNOWN


def _status(options: argparse.Namespace) -> int:
    reader = _reader(options)
    if not options.watch:
        view = reader.with_clients(status(reader.read()))
        print(_shown(view, options.output))
        return EXIT.get(view.level, UNKNOWN)
    code = UNKNOWN
    with contextlib.suppress(KeyboardInterrupt), contextlib.closing(reader.follow()) as followed:
        for objects in followed:
            view = reader.with_clients(status(objects))
            code = EXIT.get(view.level, UNKNOWN)  # set before printing: Ctrl-C may follow at once
            clear = "\033[H\033[2J" if sys.stdout.isatty() and not options.output else ""
            print(clear + _shown(view, options.output, indent=None), flush=True)
    return code


def _explain(options: argparse.Namespace) -> int:
    reader = _reader(options)
    view, (found, settings) = status(reader.read()), reader.observed()
    what = " ".join(options.what)
    try:
        nodes = what_if.named(view, what)
    except Unavailable as error:
        try:
            known, using = _users(reader)
        except SidecarError as unread:
            raise Unavailable(f"{error}, and the claims cannot be read: {unread}") from unread
        if not claims_called(known, what):
            raise Unavailable(f"{error}, and no claim is") from error
        _tell(*who(view, known, using, what))
        nodes = what_if.unwell_nodes(view)
    _tell(*what_if.explain(found[-1], settings, view, nodes))
    return 0


def _can_i(options: argparse.Namespace) -> int:
    reader = _reader(options)
    objects = reader.read()
    view = status(objects)
    machines = () if options.verb == "remove" else machine_names(objects)
    if other := what_if.without_node(view, machines, options.what):
        answer = other
    elif not (nodes := what_if.named(view, options.what)):
        raise Unavailable("name a machine or a node")
    elif options.verb == "drain":
        answer = what_if.may_drain(view, nodes)
    else:
        found, settings = reader.observed()
        cluster = found[-1].cluster
        lose = options.verb == "lose"
        answer = what_if.may_lose(cluster, nodes) if lose else what_if.may_remove(cluster, settings, nodes)
    if not what_if.is_followed(view):
        answer = what_if.Answer(None, ("no sidecar leads, so what is known may be old.", *answer.why))
    word, code = {True: ("YES", 0), False: ("NO", 1), None: ("NOT KNOWN", UNKNOWN)}[answer.may]
    _tell(f"{word}: {answer.why[0]}", *answer.why[1:])
    return code


def _users(reader: Reader) -> tuple[tuple[Claim, ...], tuple[User, ...]]:
    """Reads the claims and their pods, and prints what it cannot read. Raises Unavailable."""
    known, using, hidden = reader.users()
    for namespace, why in hidden.items():
        _tell(f"which pods use claims of namespace {namespace} is not known: {why}")
    try:
        return known, with_client_pods(using, client_pods(reader.source))
    except SidecarError as error:
        _tell(f"the client pods are not known: {error}")
        return known, using


def _who(options: argparse.Namespace) -> int:
    reader = _reader(options)
    objects = reader.read()
    view, (known, using) = status(objects), _users(reader)
    if not options.what.startswith("/"):
        _tell(*who(view, known, using, options.what, machine_names(objects)))
        return 0
    path, held = path_of(options.what), tuple[int, ...]()
    try:
        volume = view.volume.name if view.volume else ""
        held = sets_with(reader.source, volume, path, {user.machine for user in using})
    except Unavailable as error:
        _tell(f"which set holds it is not known: {error}")
    _tell(*of_path(view, known, using, path, held))
    return 0 if held else UNKNOWN


def _claims(options: argparse.Namespace) -> int:
    reader = _reader(options)
    if (options.verb in ("restore", "discard")) != bool(options.what):
        raise Unavailable("`restore` and `discard` take one claim or ID, and the lists take none")
    if options.verb == "list":
        _tell(*claims.overview(reader, as_json=bool(options.output)))
        return 0
    if (report := reader.report()) is None:
        raise claims.not_here(reader)
    if not options.what:
        _tell(*claims.leftovers(report, options.verb, as_json=bool(options.output)))
        return 0
    entry = claims.chosen(report, options.what)
    if options.verb == "restore":
        title = claims.restore(reader.source, entry, options.name)
        _tell(f"Restored {entry.id} as claim {title}, which Kubernetes binds in a moment")
    elif entry.state is State.READY:
        raise Unavailable(f"{entry.title} is not deleted: delete it, and wait until `claims trash` lists it")
    elif options.yes or _agrees(shown(f"Discard the files of {entry.title or entry.id}?")):
        claims.ask(reader.source, "discard", identity=entry.id)
        _tell(f"Discarded {entry.title or entry.id}")
    else:
        return 1
    return 0


def _split_brain(options: argparse.Namespace) -> int:
    reader = _reader(options)
    view = status(reader.read())
    how = f"To keep one version: kubectl gluster split-brain -n {view.namespace} /PATH --keep NODE"
    if options.what:
        entry = split_brain.find(reader.source, view, options.what)
        if not options.keep:
            _tell(*split_brain.shown(entry), how)
            return 1
        for line in split_brain.settle(reader.source, view, entry, what_if.named(view, options.keep)):
            _tell(line)  # print at once: copying a large file takes long
        return 0
    if options.keep:
        raise Unavailable("--keep needs the path of an entry")
    some, silent = split_brain.listed(reader.source, view)
    for entry in split_brain.entries(reader.source, some[: split_brain.MOST]):
        _tell(*split_brain.shown(entry))
    if more := some[split_brain.MOST :]:
        _tell(f"{len(more)} more are not shown")
    if silent:
        _tell(f"Not complete: {', '.join(map(place, silent))} did not answer")
    _tell(how if some else "No entry is known to be in split-brain")
    return 1 if some else UNKNOWN if silent else 0


def _scrub(options: argparse.Namespace) -> int:
    reader = _reader(options)
    view = status(reader.read())
    question = Question(
        f"/{path_of(options.what)}", not options.keep, contents=not options.quick, rate=options.rate
    )
    kept = what_if.named(view, options.keep) if options.keep else None
    repair = Repair(reader.source, view, heals=options.heal, keeps=kept)
    for line in repair.run(question, _at):
        _tell(line)  # print at once: a scrub takes hours
    return repair.code


def _at(path: str) -> None:
    """Shows the current path on a progress line, if stderr is a terminal."""
    if sys.stderr.isatty():
        width = shutil.get_terminal_size().columns
        print(f"\r\033[K{shown(path)[: width - 1]}\r", end="", file=sys.stderr, flush=True)


def _take(options: argparse.Namespace) -> int:
    reader = _reader(options)
    objects = reader.read()
    nodes = what_if.named(status(objects), options.node)
    if len(nodes) != 1:
        raise Unavailable("name one node")
    chosen = take_as_right.choice(objects, *nodes)
    _tell(*take_as_right.price(chosen))
    if not (options.yes or _agrees(f"Take the copy of node {chosen.node} as right?")):
        return 1
    take_as_right.declare(reader, chosen)
    print("Done. The leader now recreates what was lost: kubectl gluster status -w")
    return 0


def _abandon(options: argparse.Namespace) -> int:
    reader = _reader(options)
    space = reader.source.namespace
    if not abandon.guards(reader):
        print(f"Nothing in namespace {space} is guarded.")
        return 0
    print("No sidecar runs. Without its guards, a destroy or a shrink deletes disks that hold data.")
    if not (options.yes or _agrees(f"Abandon the data in namespace {space}?")):
        return 1
    abandon.lift(reader)
    print("Done. `pulumi destroy` can end now.")
    return 0


def _agrees(question: str) -> bool:
    """Asks the operator. Raises Unavailable without a terminal."""
    if not sys.stdin.isatty():
        raise Unavailable("nothing was changed: there is no terminal to ask you on, so add --yes")
    agrees = input(f"{question} Type yes: ").strip() == "yes"
    if not agrees:
        print("Nothing was changed.")
    return agrees


def _page(options: argparse.Namespace) -> int:
    from .commands.page import run  # a server, which no other command needs

    run(_reader(options), options.port, browser=not options.no_browser)
    return 0


def _bundle(options: argparse.Namespace) -> int:
    reader = _reader(options)
    path = options.output or Path(f"gluster-{reader.source.namespace}.tar.gz")
    _tell(*Bundle(reader).write(path))
    print(f"Written to {path}. Read CONTENTS.txt in it before you give it away.")
    return 0


def _replay(options: argparse.Namespace) -> int:
    replayed = list(what_if.replay(*observations(observed(options.bundle))))
    for was, now in replayed:
        _tell(was, *([f"  NOW {now}"] if now else []))
    differ = sum(bool(now) for _, now in replayed)
    print(f"{len(replayed)} observations,", f"{differ} decided otherwise" if differ else "the same decisions")
    return 1 if differ else 0


def _version(options: argparse.Namespace) -> int:
    _tell(f"kubectl-gluster: {__version__}")
    if not options.client:
        _tell(*version.of_cluster(_reader(options).source))
    return 0


def _image_context(_: argparse.Namespace) -> int:
    if sys.stdout.isatty():
        raise Unavailable(
            "this writes an archive: add `| docker build --platform linux/amd64 -t IMAGE -`, or `> FILE.tar`"
        )
    image_context.write(sys.stdout.buffer)
    return 0


def _reader(options: argparse.Namespace) -> Reader:
    given = {"context": options.context, "kubeconfig": options.kubeconfig}
    return Reader(source(options.namespace, tuple(f"--{k}={v}" for k, v in given.items() if v)))


def _tell(*lines: str) -> None:
    """Prints lines with control characters escaped, because they contain untrusted names."""
    print(*map(shown, lines), sep="\n", flush=True)


def _shown(view: View, output: str | None, indent: int | None = 2) -> str:
    if output == "json":
        return json.dumps(document(view), indent=indent)
    colour = sys.stdout.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"
    return "\n".join(screen(view, shutil.get_terminal_size((100, 24)).columns, colour=colour))


RUN: Final[Mapping[str, Callable[[argparse.Namespace], int]]] = {
    "status": _status,
    "explain": _explain,
    "can-i": _can_i,
    "who": _who,
    "claims": _claims,
    "backup": lambda options: backup.main(_reader(options).source, options, _tell),
    "split-brain": _split_brain,
    "scrub": _scrub,
    "take-as-right": _take,
    "abandon": _abandon,
    "page": _page,
    "bundle": _bundle,
    "replay": _replay,
    "version": _version,
    "image-context": _image_context,
}


if __name__ == "__main__":
    sys.exit(main())
