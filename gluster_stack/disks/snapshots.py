"""Disk snapshots, which Google creates and deletes on a schedule.

Each snapshot is crash-consistent, but those of different disks are taken at different moments.
"""

from __future__ import annotations

import pulumi
import pulumi_gcp as gcp

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs

START = "04:00"
"""In UTC. Google requires a full hour."""


def declare_schedule(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> gcp.compute.ResourcePolicy | None:
    """Returns None if snapshots are turned off."""
    if not args.snapshot_hours:
        return None
    # The policy is attached separately: naming it in the disk's properties would replace the disk.
    return gcp.compute.ResourcePolicy(
        f"{name}-snapshots",
        name=f"{args.disk_prefix}-snapshots",
        project=args.project,
        region=layout.region(args.nodes()[0].zone),
        snapshot_schedule_policy=gcp.compute.ResourcePolicySnapshotSchedulePolicyArgs(
            schedule=_schedule(args.snapshot_hours),
            retention_policy=gcp.compute.ResourcePolicySnapshotSchedulePolicyRetentionPolicyArgs(
                max_retention_days=args.snapshot_days,
                # Snapshots must survive the accidental deletion of their disk.
                on_source_disk_delete="KEEP_AUTO_SNAPSHOTS",
            ),
            snapshot_properties=gcp.compute.ResourcePolicySnapshotSchedulePolicySnapshotPropertiesArgs(
                labels={"gluster-cluster": args.cluster_name}
            ),
        ),
        opts=opts,
    )


def _schedule(hours: int) -> gcp.compute.ResourcePolicySnapshotSchedulePolicyScheduleArgs:
    """Google's hourly schedules allow at most 23 hours, so 24 needs a daily one."""
    if hours == 24:
        daily = gcp.compute.ResourcePolicySnapshotSchedulePolicyScheduleDailyScheduleArgs(
            days_in_cycle=1, start_time=START
        )
        return gcp.compute.ResourcePolicySnapshotSchedulePolicyScheduleArgs(daily_schedule=daily)
    hourly = gcp.compute.ResourcePolicySnapshotSchedulePolicyScheduleHourlyScheduleArgs(
        hours_in_cycle=hours, start_time=START
    )
    return gcp.compute.ResourcePolicySnapshotSchedulePolicyScheduleArgs(hourly_schedule=hourly)


def attach_schedule(
    name: str,
    args: GlusterClusterArgs,
    node: layout.Node,
    disk: gcp.compute.Disk,
    schedule: gcp.compute.ResourcePolicy,
    opts: pulumi.ResourceOptions,
) -> pulumi.Resource:
    return gcp.compute.DiskResourcePolicyAttachment(
        f"{name}-snapshots",
        name=schedule.name,
        disk=disk.name,
        project=args.project,
        zone=node.zone,
        # A changed schedule replaces the policy and this attachment, which puts no data at risk.
        opts=pulumi.ResourceOptions.merge(opts, pulumi.ResourceOptions(protect=False)),
    )
