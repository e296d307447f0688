"""Helpers that observe a pool: its data as a client sees it, and the leader's last report."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from gluster_sidecar.common.gluster.pending_index import Scan, scan
from gluster_sidecar.common.system.brick_folders import used_bricks
from gluster_sidecar.contract import HEALTH_PORT
from gluster_sidecar.contract.lists import brick_lines, parse_bricks

from tests.integration.command import kubectl_gluster
from tests.integration.commands import wait_for
from tests.integration.pool import Pool

SERVER = "gluster-1.default.svc.cluster.local"
MOUNT = f"mkdir -p /run/t; mountpoint -q /run/t || mount -t glusterfs {SERVER}:/data /run/t; "
SUM = MOUNT + "cd /run/t && find . -type f | sort | xargs sha256sum | sha256sum"


def sums_by_name(files: int) -> str:
    """Returns a command that reads the files of `fill` without a listing, which can omit a moving file."""
    return MOUNT + f"cd /run/t && sha256sum $(seq -f f%g {files})"


def unseal(pool: Pool, name: str) -> None:
    """Rewrites a file, so that for a while no checksums notice a change of it on a brick."""
    for node, (brick, _) in bricks(pool).items():
        # A new brick's first pass seals a file however young it is.
        has_passed = f"grep -cs '\"verified\": *[0-9]' {brick}/.glusterfs/checksums/progress.json || true"
        wait_for("the first pass has ended", lambda n=node, c=has_passed: pool.shell(n, c).strip() == "1")
    pool.shell(1, f"{MOUNT} head -c 20000 /dev/urandom | dd of=/run/t/{name} conv=fsync status=none")
    all_well(pool)


def fill(pool: Pool, files: int = 80) -> None:
    """Writes `files` small files through a client on node 1, and waits until they are rebalanced.

    A rebalance may start long after `settled`. A file that it moves to a brick whose partner is down exists
    on one disk only, and is lost with that disk.
    """
    write = "head -c 20000 /dev/urandom > /run/t/f$i"
    pool.shell(1, f"{MOUNT} for i in $(seq {files}); do {write}; done")
    wait_for("the data is spread", lambda: spread(pool))


def bricks(pool: Pool) -> dict[int, tuple[str, bool]]:
    """Returns the path of each node's brick and whether it is online, from the leader's last report.

    Waits while the report lists no bricks, which happens briefly when the leader's glusterd restarts.
    """
    lines = list[str]()

    def named() -> bool:
        lines.extend(brick_lines(pool.data("gluster-status").get("bricks", "")))
        return bool(lines)

    wait_for("the leader names the bricks", named)
    found = (re.fullmatch(r"\d+ gluster-(\d+)\.[^:]*:(\S+) (\w+)", line) for line in lines)
    return {int(m[1]): (m[2], m[3] == "online") for m in found if m}


def first_brick(pool: Pool, node: int) -> str:
    """Returns the path of the first brick that has run on the node's disk. Unlike `bricks`, needs no leader.

    It is not always `/data/brick`: a sidecar that repeats a failed command takes the next folder.
    """
    used = used_bricks(str(pool.files(node) / "data"))
    return f"/data/{Path(used[0]).name}" if used else "/data/brick"


def on_brick(pool: Pool, node: int) -> Path:
    """Returns `first_brick` as the test's own process reaches it."""
    return pool.files(node) / first_brick(pool, node)[1:]


def spread(pool: Pool) -> bool:
    """The data is known to be spread over all bricks."""
    return _names_all(pool, "balanced")


def spread_over(pool: Pool, count: int) -> bool:
    """The data is known to be spread over `count` bricks."""
    return _named(pool, "balanced") == count


def in_sync(pool: Pool) -> bool:
    """All bricks are known to have every write."""
    return _names_all(pool, "whole")


def _names_all(pool: Pool, key: str) -> bool:
    return _named(pool, key) == len(bricks(pool)) > 0


def _named(pool: Pool, key: str) -> int:
    return len(parse_bricks(pool.data("gluster-status").get(key, "")))


def all_well(pool: Pool) -> None:
    def holds() -> bool:
        return in_sync(pool) and all(up for _, up in bricks(pool).values())

    wait_for("all bricks are up and in sync", holds)


def starts(pool: Pool, *nodes: int) -> dict[int, str]:
    """Returns the identity of the brick process that each node last reported."""
    return {node: pool.data(f"gluster-member-{node}").get("process", "") for node in nodes}


def await_copies(pool: Pool, before: dict[int, str], *nodes: int) -> None:
    """Waits until the nodes have restarted and are in sync. Reports from before the cut do not count."""

    def caught_up() -> bool:
        now = {node: pool.data(f"gluster-member-{node}") for node in nodes}
        return all(
            said.get("caughtUp") and said.get("process", "") != before[node] for node, said in now.items()
        )

    wait_for("they have caught up", caught_up)


def await_no_marks(pool: Pool, *nodes: int) -> None:
    wait_for(
        "no copy has marks",
        lambda: all(scan(str(on_brick(pool, node))) == Scan() for node in nodes),
    )


def come_back(pool: Pool, before: dict[int, str], *nodes: int) -> None:
    """Restores power to copies that lost it together. `before` is their `starts` from before the cut."""
    for node in nodes:
        pool.announce(node, ready=False)
    for node in nodes:
        pool.power_on(node)
        pool.announce(node)
    await_copies(pool, before, *nodes)


def why(pool: Pool, node: int) -> str:
    return pool.data(f"gluster-member-{node}").get("why", "")


def answers(pool: Pool, node: int) -> bool:
    """Returns whether glusterd responds on a machine that was powered on."""
    try:
        return "<opRet>0" in pool.shell(node, "gluster --mode=script --timeout=10 --xml pool list || true")
    except subprocess.CalledProcessError:
        return False


def trouble(pool: Pool) -> str:
    return pool.data("gluster-status").get("trouble", "")


def take_as_right(pool: Pool) -> None:
    """Runs the command that `trouble` names."""

    def given() -> bool:
        """The command is refused while the leader does not see the bricks."""
        named = re.search(r"kubectl gluster (take-as-right .*)", trouble(pool))
        return named is not None and "Done." in kubectl_gluster(pool, *named[1].split(), "--yes", status=None)

    wait_for("the copy is taken as right", given)


def metrics(pool: Pool, node: int) -> dict[str, float]:
    """Returns the Prometheus metrics of the node's sidecar, by name and labels."""
    url = f"http://127.0.0.1:{HEALTH_PORT}/metrics"
    fetch = f"import urllib.request as u; print(u.urlopen('{url}').read().decode())"
    lines = pool.shell(node, f'cd /; python3 -c "{fetch}"').splitlines()
    pairs = (line.rpartition(" ") for line in lines if line and not line.startswith("#"))
    return {name: float(value) for name, _, value in pairs}


def state(pool: Pool, node: int) -> str:
    return pool.data(f"gluster-member-{node}").get("state", "")


def changes(pool: Pool, nodes: tuple[int, ...]) -> int:
    """Counts the commands that have changed the pool so far, from the sidecars' logs.

    `heal` does not count: it only wakes the heal daemons periodically while entries are pending.
    """
    lines = [line for node in nodes for line in pool.log(node).splitlines()]
    commands = [line for line in lines if "gluster_sidecar.common.gluster.cli gluster" in line]
    return sum(not line.endswith(" volume heal data") for line in commands)


def replaced(pool: Pool, node: int, *, off: bool = True) -> None:
    """Gives a node a blank disk and powers it on. With `off`, powers it off first."""
    if off:
        pool.power_off(node)
        pool.announce(node, ready=False)
    pool.lose_disk(node)
    pool.power_on(node)
    pool.announce(node)


def blame(pool: Pool, node: int, file: str, other: int, lacks: str = "000000010000000000000000") -> None:
    """Makes this node's copy of `file` blame node `other`, as a write that reached only this brick would.

    `lacks` holds the three counters of pending operations: data, metadata and entries.
    """
    pool.shell(
        node,
        f"setfattr -n trusted.afr.data-client-{other - 1} -v 0x{lacks} {file};"
        f" gfid=$(getfattr -n trusted.gfid -e hex --absolute-names --only-values {file} | od -An -tx1"
        " | tr -d ' \\n' | sed -E 's/(.{8})(.{4})(.{4})(.{4})(.{12})/\\1-\\2-\\3-\\4-\\5/');"
        f" cd {file.rpartition('/')[0]}/.glusterfs/indices/xattrop;"
        ' base=$(ls | grep xattrop- | head -1); test -n "$base" || { base=xattrop-00; : > $base; };'
        ' ln -f "$base" "$gfid"',
    )
