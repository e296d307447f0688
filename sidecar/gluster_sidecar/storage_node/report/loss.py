"""Says that replica sets are lost, and how to go on. Pure."""

from __future__ import annotations

from gluster_sidecar.common.formats import recovery
from gluster_sidecar.common.model import Cluster
from gluster_sidecar.storage_node.planner.lost_sets import is_volume_lost, lost_sets
from gluster_sidecar.storage_node.planner.queries import names, the_nodes


def describe_loss(cluster: Cluster) -> str:
    """Returns a sentence, from the loss to the end of the recovery; empty at other times."""
    if cluster.notes.is_recovering:
        return "Lost files are being recovered, and no pod has the volume until that has ended."
    if is_volume_lost(cluster):
        return "The volume is lost: all its disks are blank."
    volume = cluster.volume
    if volume is None or not (numbers := lost_sets(cluster, volume)):
        return ""
    nodes = the_nodes(brick.host for number in numbers for brick in volume.contents[number - 1])
    sets = f"Sets {names(numbers)} are" if len(numbers) > 1 else f"Set {numbers[0]} is"
    return f"{sets} lost: no copy of the files on {nodes} is left."


def way_out(cluster: Cluster) -> str:
    when = "If it was interrupted" if cluster.notes.is_recovering else "Unless a disk can come back"
    return f"{when}, run: {recovery.command(cluster.namespace)}"
