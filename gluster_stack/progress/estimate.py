"""What a growth or shrink costs: how much data moves, about how long, and whether there is room. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gluster_sidecar import contract
from gluster_sidecar.contract import KIND_LABEL, Kind, MemberKey, PlanKey, StatusKey, removal
from gluster_sidecar.contract.amounts import about, coarse, size, storage_nodes
from gluster_sidecar.contract.homes import BYTES_KEY, CROWDED
from gluster_sidecar.contract.lists import brick_lines
from gluster_sidecar.contract.moving import FILES_A_SECOND, MEGABYTES_A_SECOND, files_in_set, seconds_for
from gluster_sidecar.contract.removal import Disk
from gluster_sidecar.contract.third_copy import split_brain_first
from gluster_sidecar.contract.witnesses import is_witness

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.connection import Object
from gluster_stack.progress.witnesses import first_disks, new_disks


@dataclass(frozen=True, slots=True)
class Cost:
    text: str
    is_warning: bool = False
    """Set if `up` would wait for room or for an operator, or leave a risk."""


@dataclass(frozen=True, slots=True)
class Reported:
    """The state that the sidecars report in their ConfigMaps."""

    sets: Sequence[Sequence[int | None]]
    """Nodes of each replica set; None for a host that is not ours."""
    disks: Mapping[int, Disk]
    """The disk usage of each member."""
    planned: frozenset[int] | None
    """Nodes that the last `up` asked for; None before the first."""
    inodes: Mapping[int, int] = field(default_factory=dict)
    """The used inodes of each member that reports them."""
    has_shared_disk: bool = False
    """Whether a member's usage includes the kubelet's files."""
    split_brain: int = 0
    """The number of entries in split-brain."""
    unhealed: Sequence[str] = ()
    """The names of some entries that no heal has mended."""
    home_bytes: int = 0
    """What the PVCs with homes use."""

    def files_of(self, nodes: Sequence[int | None]) -> int:
        return files_in_set(self.inodes.get(node or 0) for node in nodes)

    def disks_of(self, one: Sequence[int | None]) -> list[Disk]:
        return [self.disks.get(node or 0, Disk(None, None)) for node in one if not is_witness(node)]

    def leaving_sets(self, args: GlusterClusterArgs) -> set[int]:
        """Returns the indices of the sets that an `up` with `args` removes."""
        nodes = args.members()
        leaving = self.disks.keys() - {node.number for node in nodes}
        return removal.leaving_sets(self.sets, [node.number for node in nodes if not node.spare], leaving)


def reported(maps: Sequence[Object]) -> Reported:
    """Parses the ConfigMaps. Raises one of `MALFORMED_OBJECT_ERRORS` if they are malformed."""
    sets, disks, planned = dict[int, list[int | None]](), dict[int, Disk](), None
    inodes, has_shared_disk = dict[int, int](), False
    split_brain, unhealed, home_bytes = 0, list[str](), 0
    for item in maps:
        data = item.get("data") or {}
        match item["metadata"]["labels"][KIND_LABEL]:
            case Kind.STATUS:
                for number, brick, _ in map(
                    contract.parse_brick, brick_lines(data.get(StatusKey.BRICKS, ""))
                ):
                    sets.setdefault(number, []).append(contract.node_of_host(brick.partition(":")[0]))
                split_brain = int(data.get(StatusKey.SPLIT_BRAIN) or 0)
            case Kind.HOMES:
                home_bytes = int(data.get(BYTES_KEY) or 0)
            case Kind.PLAN:
                planned = contract.parse_nodes(data[PlanKey.NODES])
            case Kind.MEMBER:
                used, free = (int(data.get(key) or -1) for key in (MemberKey.USED, MemberKey.FREE))
                disks[int(data[MemberKey.NODE])] = Disk(*(None if n < 0 else n for n in (used, free)))
                if data.get(MemberKey.INODES_USED):
                    inodes[int(data[MemberKey.NODE])] = int(data[MemberKey.INODES_USED])
                has_shared_disk |= data.get(MemberKey.SHARED_DISK) == "true"
                unhealed += data.get(MemberKey.UNHEALED, "").splitlines()
    return Reported(
        [*sets.values()], disks, planned, inodes, has_shared_disk, split_brain, unhealed, home_bytes
    )


def cost(now: Reported, args: GlusterClusterArgs) -> Cost | None:
    """Returns the cost of an `up` with `args`, or None if it moves no data and adds no witness."""
    nodes = args.nodes()
    wanted = {node.number for node in nodes if not node.spare}
    if not now.sets:
        if now.planned is None and (sets := len(args.witnesses())):
            return Cost(first_disks(args, sets))
        if now.planned in (None, wanted):
            return None
        return Cost("How much data moves is not known: the sidecars do not report the volume's bricks.")
    estimate = _of_change(now, args, wanted)
    if len(now.sets[0]) == 2 and now.split_brain:
        first = split_brain_first(now.split_brain, now.unhealed, args.namespace)
        return Cost(f"`up` would wait before it gives the sets a quorum: {first}", is_warning=True)
    if len(now.sets[0]) == 2 and args.witnesses():
        text = _of_witnesses(now, args)
        estimate = replace(estimate, text=f"{text} {estimate.text}") if estimate else Cost(text)
    if estimate and now.has_shared_disk:
        return replace(estimate, text=f"{estimate.text} {_SHARED_DISK}")
    return estimate


def _of_change(now: Reported, args: GlusterClusterArgs, wanted: set[int]) -> Cost | None:
    copies = len(now.disks_of(now.sets[0]))
    if copies == 2 and args.replication == 3:
        return _of_third_copies(now, args)
    added = -(-len(wanted) // copies) - len(now.sets)
    if added > 0:
        growth = _of_growth(now, wanted, added, args.disk_size_gb << 30)
        return Cost(f"{growth.text} It also adds {new_disks(args, added)}.") if args.witnesses() else growth
    going = now.leaving_sets(args)
    return _of_shrink(now, going) if going else None


def _of_witnesses(now: Reported, args: GlusterClusterArgs) -> str:
    files = coarse(sum(map(now.files_of, now.sets)))
    return (
        f"{first_disks(args, len(now.sets))} `up` waits until the names and attributes of about {files:,}"
        " files are copied there. There is no way back to an earlier release."
    )


def _of_third_copies(now: Reported, args: GlusterClusterArgs) -> Cost:
    held = [removal.held(now.disks_of(one)) for one in now.sets]
    files = f"about {coarse(sum(map(now.files_of, now.sets))):,} files"
    if args.arbiter:
        text = f"Each set gets an arbiter: the names and attributes of {files} will be copied."
    elif None in held:
        text = f"Each set gets a third copy. How much data that copies {_UNKNOWN}."
    else:
        text = f"Each set gets a third copy: {size(sum(filter(None, held)))} in {files} will be copied."
    text += " No disk or pod is replaced. `up` waits until all are in sync, and there is no way back."
    if len(set(args.zone_names())) == 2:
        text += " With two zones, a set stops from then on if the zone with two of its storage nodes fails."
    return Cost(text)


def _of_growth(now: Reported, wanted: set[int], added: int, disk: int) -> Cost:
    """The new sets get an even share of the files that are spread."""
    held = [removal.held(now.disks_of(one)) for one in now.sets]
    new = storage_nodes(wanted - {node for one in now.sets for node in one if node})
    if None in held:
        return Cost(f"How much data moves to new {new} {_UNKNOWN}.")
    whole = sum(one or 0 for one in held)
    at_home = min(whole, now.home_bytes)
    share = (whole - at_home) * added // (len(now.sets) + added)
    files = sum(map(now.files_of, now.sets)) * added // (len(now.sets) + added)
    files -= files * at_home // max(1, whole)
    staying = f" PVCs with a home keep their {size(at_home)} where they are" if at_home else ""
    if staying:
        disks = (disk for one in now.sets for disk in now.disks_of(one))
        is_crowded = any(
            disk.used and disk.used >= CROWDED * (disk.used + (disk.free or 0)) for disk in disks
        )
        staying += ", except the largest on a nearly full set, which get spread." if is_crowded else "."
    return Cost(
        f"About {size(share)} of {size(whole)} will move to new {new}: {_time(share, files)}.{staying}"
        f" The new disks add {size(added * disk)} of room. `up` does not wait for the move."
    )


def _of_shrink(now: Reported, going: set[int]) -> Cost:
    sets = [(i in going, now.disks_of(one)) for i, one in enumerate(now.sets)]
    found = removal.weigh([one for goes, one in sets if goes], [one for goes, one in sets if not goes])
    nodes = storage_nodes(node for i in going for node in now.sets[i] if node and not is_witness(node))
    if found is None:
        return Cost(f"How much data moves off {nodes}, and whether there is room, {_UNKNOWN}.")
    if found.too_much:
        return Cost(
            f"There is no room for the data of {nodes}: {found.too_much}. `up` would wait for room and"
            " delete nothing. Keep nodeCount, delete files, or raise diskSizeGb (not counted here).",
            is_warning=True,
        )
    files = sum(now.files_of(now.sets[i]) for i in going)
    return Cost(
        f"{size(found.needed)} will move off {nodes}: {_time(found.needed, files)}. The other storage nodes"
        f" have room for {size(int(found.room))}. `up` waits for the move."
    )


_UNKNOWN: Final = "is not known: a storage node has yet to report how full its disk is"
_SHARED_DISK: Final = "A disk is shared with the kubelet, whose files count too, so far less may be copied."


def _time(moved: int, files: int) -> str:
    counted = f" and, for about {coarse(files):,} files, {FILES_A_SECOND} a second" if files else ""
    return f"{about(seconds_for(size=moved, files=files))} at {MEGABYTES_A_SECOND} MB/s{counted}"
