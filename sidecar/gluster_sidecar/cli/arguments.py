"""The command line of `kubectl gluster`, with the texts of `--help`."""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import Final

from gluster_sidecar import __version__
from gluster_sidecar.contract.scrub import RATE

CODES: Final = (
    "exit code: 0 healthy; 1 degraded, or at work on a change; 2 needs an operator, an outage, or not known"
)
JOB_CODES: Final = "exit code: 0 done; 1 the job has failed; 2 bad arguments, or Kubernetes refuses"


def parser() -> argparse.ArgumentParser:
    shared = _connection()
    found = argparse.ArgumentParser(
        prog="kubectl gluster", description="GlusterFS on Kubernetes, at a glance."
    )
    found.add_argument("--version", action="version", version=f"kubectl-gluster: {__version__}")
    commands = found.add_subparsers(required=True, metavar="COMMAND", dest="command")
    shows = commands.add_parser(
        "status", parents=[shared], help="show what is wrong, and what to do", epilog=CODES
    )
    shows.add_argument("-w", "--watch", action="store_true", help="show it again at each change")
    shows.add_argument("-o", "--output", choices=["json"], help="print JSON, for programs")
    tells = commands.add_parser("explain", parents=[shared], help="explain a state by the planner's rules")
    tells.add_argument(
        "what", nargs="*", metavar="NODE|SET|CLAIM", help="`3`, a machine's name, `set 2`, or a claim's name"
    )
    asks = commands.add_parser(
        "can-i",
        parents=[shared],
        help="show what a drain, loss or removal would cost",
        epilog="exit code: 0 yes, 1 no, 2 not known",
    )
    asks.add_argument("verb", choices=["drain", "lose", "remove"], help="what would happen")
    asks.add_argument("what", metavar="MACHINE|NODE", help="the machine or node that it would happen to")
    finds = commands.add_parser("who", parents=[shared], help="show which pods use the volume, and where")
    finds.add_argument(
        "what", nargs="?", default="", metavar="CLAIM|MACHINE|/PATH", help="limit the answer to this"
    )
    claims = commands.add_parser(
        "claims", parents=[shared], help="list claims with their usage, or restore a deleted one"
    )
    claims.add_argument(
        "verb",
        nargs="?",
        default="list",
        choices=["list", "trash", "orphans", "restore", "discard"],
        help="`trash` lists deleted claims, and `orphans` folders without a PersistentVolume. `restore` makes"
        " one of them a claim again. `discard` removes a claim from the trash, or deletes an orphan",
    )
    claims.add_argument(
        "what", nargs="?", default="", metavar="NAMESPACE/NAME|ID", help="what to restore or discard"
    )
    claims.add_argument(
        "--as", dest="name", default="", metavar="[NAMESPACE/]NAME", help="restore under this name"
    )
    claims.add_argument("-o", "--output", choices=["json"], help="print a list as JSON, for programs")
    _add_backup(commands.add_parser("backup", parents=[shared], help="back claims up, and restore them"))
    lists = commands.add_parser(
        "split-brain",
        parents=[shared],
        help="list files whose copies conflict, or keep one version",
        epilog="exit code: 0 none is left, or it is settled; 1 there are some; 2 not known, or not settled",
    )
    lists.add_argument("what", nargs="?", default="", metavar="/PATH", help="a path in the volume")
    lists.add_argument(
        "--keep", metavar="NODE", help="keep this node's version; the others are copied aside first"
    )
    compares = commands.add_parser(
        "scrub",
        parents=[shared],
        help="compare all copies, and find what a disk has lost or altered",
        epilog="exit code: 0 the copies are alike, or were made so; 1 they differ; 2 not known",
    )
    compares.add_argument(
        "what", nargs="?", default="/", metavar="/PATH", help="a file or folder in the volume (default: /)"
    )
    compares.add_argument("--quick", action="store_true", help="compare sizes, and read no contents")
    compares.add_argument(
        "--rate",
        type=_rate,
        default=RATE,
        metavar="MB",
        help=f"MB a second that each node may read (default: {RATE})",
    )
    does = compares.add_mutually_exclusive_group()
    does.add_argument(
        "--heal", action="store_true", help="heal where most copies agree, and names that some lack"
    )
    does.add_argument(
        "--keep", metavar="NODE", help="keep this node's version of /PATH; the others are copied aside first"
    )
    takes = commands.add_parser(
        "take-as-right", parents=[shared], help="rely on the only copy that is left, whatever it may lack"
    )
    takes.add_argument("node", metavar="NODE", help="the node that has that copy")
    abandons = commands.add_parser(
        "abandon", parents=[shared], help="let a destroy delete all data although no sidecar runs"
    )
    for final in (claims, takes, abandons):
        final.add_argument("-y", "--yes", action="store_true", help="do not ask for confirmation")
    opens = commands.add_parser("page", parents=[shared], help="show the status and its history in a browser")
    opens.add_argument("--port", type=_port, default=0, help="local port (default: any free port)")
    opens.add_argument("--no-browser", action="store_true", help="print the address only")
    packs = commands.add_parser("bundle", parents=[shared], help="write what support needs into a file")
    packs.add_argument("-o", "--output", type=Path, metavar="FILE", help="default: gluster-NAMESPACE.tar.gz")
    plays = commands.add_parser(
        "replay",
        help="run the planner on a bundle's observations",
        epilog="exit code: 0 the decisions are the same, 1 they differ",
    )
    plays.add_argument("bundle", type=Path, metavar="BUNDLE", help="a file that `bundle` wrote")
    versions = commands.add_parser(
        "version", parents=[shared], help="show the release of this command, the nodes and the clients"
    )
    versions.add_argument("--client", action="store_true", help="of this command only; ask no cluster")
    commands.add_parser(
        "image-context",
        help="write the image's build context to standard output, as a tar archive",
        epilog="to build the image: `kubectl gluster image-context | docker build"
        " --platform linux/amd64 -t IMAGE -`",
    )
    return found


def _connection(default: str | None = None) -> argparse.ArgumentParser:
    shared = argparse.ArgumentParser(add_help=False, argument_default=default)
    shared.add_argument("-n", "--namespace", help="namespace of the storage (default: the context's)")
    shared.add_argument("--context", help="kubeconfig context to use")
    shared.add_argument("--kubeconfig", help="kubeconfig file to use")
    return shared


def _add_backup(backup: argparse.ArgumentParser) -> None:
    verbs = backup.add_subparsers(metavar="VERB", dest="verb")
    backup.set_defaults(verb="list", what="", output=None)

    def verb(name: str, does: str, claim: str = "") -> argparse.ArgumentParser:
        # A default here would override what stands before the verb.
        added = verbs.add_parser(name, parents=[_connection(argparse.SUPPRESS)], help=does, epilog=JOB_CODES)
        if claim:
            added.add_argument("what", nargs="?", default="", metavar="[NAMESPACE/]CLAIM", help=claim)
        return added

    now = verb(
        "now", "back up all claims, and remove old backups", "back up only this one, and remove nothing"
    )
    now.add_argument("--reread", action="store_true", help="also read the files that seem unchanged")
    now.add_argument(
        "--take-over",
        action="store_true",
        help="go on in the repository of another storage cluster, or begin anew where one has vanished",
    )
    lists = verb("list", "list the newest backup of each claim", "list all backups of this one")
    lists.add_argument("-o", "--output", choices=["json"], help="print JSON, for programs")
    restore = verb("restore", "restore files, and create their claims if need be", "the claim to restore")
    restore.add_argument("--all", action="store_true", help="restore all claims")
    restore.add_argument("--path", default="", help="restore only this file or folder, from the claim's top")
    restore.add_argument(
        "--from",
        dest="origin",
        default="",
        metavar="ID|TIME",
        help="a backup's ID, or a day or time in UTC for the last backup until then (default: the newest)",
    )
    restore.add_argument(
        "--as", dest="name", default="", metavar="[NAMESPACE/]NAME", help="restore into this claim"
    )
    restore.add_argument("--overwrite", action="store_true", help="replace the files that exist")
    verb("rehearse", "check the repository, and restore and compare a sample")


def _port(text: str) -> int:
    if not 0 <= int(text) < 1 << 16:
        raise argparse.ArgumentTypeError(f"{text} is no port")
    return int(text)


def _rate(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("it takes one MB a second at least")
    return int(text)
