"""What the storage has put on the lab's machines, as their own programs see it."""

from __future__ import annotations

from lab import waiting
from lab.run import ok
from tests.e2e.clients import on_machine
from tests.e2e.harness import Stack

TRACES = """
nft list tables | grep gluster
grep -E ' /var/lib/kubelet/(pods|plugins)/.*csi' /proc/mounts
pgrep -a '^gluster'
find /var/lib/kubelet /var/log /run \\( -path /var/log/pods -o -path /var/log/containers \\
    -o -path '/run/gluster-lab*' \\) -prune -o -ipath '*gluster*' -print
true
"""
"""Lists tables, mounts, processes and files. The logs of containers are the kubelet's. It skips /tmp, where a
machine may see the lab's own folder; no pod of ours mounts it."""


def is_readable(stack: Stack, machine: int) -> bool:
    """Whether the machine's own nft, which is older than the image's, can list all tables."""
    return ok([*stack.lab.node(machine).entry(), "nft", "list", "ruleset"])


def traces(stack: Stack) -> dict[int, set[str]]:
    return {number: set(on_machine(stack, number, TRACES).splitlines()) for number in stack.lab.ready()}


def has_table(stack: Stack, machine: int, table: str) -> bool:
    return f"table inet {table}" in on_machine(stack, machine, "nft list tables").splitlines()


def remove_empty_folders(stack: Stack) -> None:
    """Does what a holder does as it ends."""
    for number in stack.lab.ready():
        on_machine(stack, number, "find /var/lib/kubelet/plugins -path '*gluster*' -type d -empty -delete")


def await_clean(stack: Stack) -> None:
    """The pods of a DaemonSet may outlast `pulumi destroy` by seconds."""

    def left() -> dict[int, set[str]]:
        return {number: found for number, found in traces(stack).items() if found}

    waiting.wait_for("the machines are as before", lambda: not left(), 180, lambda: str(left()))
