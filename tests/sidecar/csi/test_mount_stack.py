"""Which dead mounts stay at a target, based on the mount tables of all namespaces."""

from __future__ import annotations

from gluster_sidecar.common.system import mount_table
from gluster_sidecar.csi.holder import mount_stack
from gluster_sidecar.csi.holder.mounts import FLOOR, FUSE, Mount

TARGET = "/var/lib/kubelet/pods/x/volumes/kubernetes.io~csi/pv/mount"
FLOOR_GROUP = 100


def line(number: int, parent: int, point: str, groups: str, kind: str = FUSE, source: str = "member") -> str:
    words = " ".join(["rw,relatime", groups]).strip()
    return f"{number} {parent} 0:{number} / {point} {words} - {kind} {source} rw"


def stack(*groups: int) -> list[Mount]:
    """Returns the host's mounts: a floor, and one stacked mount for each of these peer groups."""
    lines = [line(40, 30, TARGET, f"shared:{FLOOR_GROUP}", "tmpfs", FLOOR)]
    lines += [line(41 + n, 40 + n, TARGET, f"shared:{group}") for n, group in enumerate(groups)]
    return mount_table.parse("\n".join(lines))


def groups_of(found: list[Mount]) -> list[int]:
    return [one.shared for one in found]


GROUPS = {FLOOR_GROUP, 1, 2, 3}


def test_a_mountinfo_line_is_parsed() -> None:
    text = (
        "36 35 98:0 /mnt1 /a\\040b ro,noatime shared:7 master:1 propagate_from:2 - ext3 /dev/root rw,errors=x"
    )
    (one,) = mount_table.parse(text)
    assert one == Mount("98:0", "/a b", True, "ext3", "/dev/root", 36, 35, 7, 1)
    (private,) = mount_table.parse("36 35 98:0 / /a rw - ext3 none rw")
    assert (private.shared, private.follows, private.groups()) == (0, 0, set())


def test_the_lowest_mount_and_mounts_with_followers_are_kept() -> None:
    assert groups_of(mount_stack.plan(stack(1, 2, 3), set())) == [FLOOR_GROUP, 1]
    assert groups_of(mount_stack.plan(stack(1, 2, 3), {2})) == [FLOOR_GROUP, 1, 2]
    assert groups_of(mount_stack.plan(stack(1, 2, 3), {3})) == [FLOOR_GROUP, 1, 3]
    assert mount_stack.plan(stack(1, 2, 3), {2, 3}) == stack(1, 2, 3)


def test_a_mount_in_no_other_namespace_has_no_followers() -> None:
    private = mount_table.parse("\n".join(line(40 + n, 39 + n, TARGET, "") for n in range(4)))
    assert len(mount_stack.plan(private, {1})) == 2


def test_the_machines_own_stack_and_copies_of_it_follow_nothing() -> None:
    """The exception is the floor, which always stays."""
    assert mount_stack.followed(stack(1, 2, 3), GROUPS) == {FLOOR_GROUP}
    agent = [line(90, 80, f"/host{TARGET}", f"master:{FLOOR_GROUP}", "tmpfs", FLOOR)]
    agent += [line(90 + n, 89 + n, f"/host{TARGET}", f"master:{n}") for n in (1, 2, 3)]
    assert mount_stack.followed(mount_table.parse("\n".join(agent)), GROUPS) == {FLOOR_GROUP}


def test_a_container_follows_only_its_initial_mount() -> None:
    """Later mounts on top arrived by propagation."""
    container = [line(90, 80, "/data", "master:2"), line(91, 90, "/data", "master:3")]
    assert mount_stack.followed(mount_table.parse("\n".join(container)), GROUPS) == {2}
    both_ways = [line(90, 80, "/data", "shared:2"), line(91, 90, "/data", "shared:3")]
    assert mount_stack.followed(mount_table.parse("\n".join(both_ways)), GROUPS) == {2}
    handed_on = [line(90, 80, "/data", "shared:900 master:2")]
    assert mount_stack.followed(mount_table.parse("\n".join(handed_on)), GROUPS) == {2}


def test_a_container_without_propagation_and_one_of_another_volume_follow_nothing() -> None:
    others = [line(90, 80, "/data", ""), line(91, 80, "/more", "master:55")]
    assert mount_stack.followed(mount_table.parse("\n".join(others)), GROUPS) == set()
