"""Computes the progress of a drain from the disk usage that the leaving nodes report. Pure."""

from __future__ import annotations

from dataclasses import dataclass, field

from gluster_sidecar.contract import removal
from gluster_sidecar.contract.amounts import size, storage_nodes
from gluster_sidecar.contract.witnesses import is_witness

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.progress.estimate import Reported


@dataclass(slots=True)
class Moving:
    _whole: int = 0
    """The most bytes that this `up` has seen on the leaving sets."""
    _nodes: set[int] = field(default_factory=set)
    _said: str = ""

    def news(self, now: Reported, args: GlusterClusterArgs) -> str:
        """Returns a progress line, or "" if unknown or unchanged. Each set counts once, as in a preview."""
        going = [now.sets[index] for index in now.leaving_sets(args)]
        held = [removal.held(now.disks_of(one)) for one in going]
        if not now.sets or None in held:
            return ""
        rest = sum(filter(None, held))
        self._whole = max(self._whole, rest)
        self._nodes |= {node for one in going for node in one if node and not is_witness(node)}
        if not self._whole:
            return ""
        nodes = storage_nodes(self._nodes)
        moved = 100 * (self._whole - rest) // self._whole
        text = f"{moved} % of the data on {nodes} has moved, {size(rest)} to go"
        news, self._said = text if text != self._said else "", text
        return news
