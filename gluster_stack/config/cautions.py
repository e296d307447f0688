"""Warnings about settings that are allowed, but have a risk that is easy to miss."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from gluster_sidecar.contract import backup_settings

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.values.outputs import known_part

TWO_ZONES: Final = (
    "zones has two zones, so the witnesses share {zone} with one copy of each file: the volume stops while"
    " that zone is down. With three zones, any one may fail."
)
UNFILTERED_PODS: Final = (
    "architectures is set: Kubernetes nodes of another architecture do not filter their pods. If you have"
    " some, and your pod network hides pods behind the address of their node, these pods can read and"
    " change all files. `pulumi config set encryption tls` keeps them out."
)
SHARED_NAMESPACE: Final = (
    "namespace is default: whoever may read Secrets, exec into pods or run privileged pods there can read and"
    " change all files. A cluster keeps its namespace, but a new one gets its own without this setting."
)
EVERY_NETWORK: Final = (
    "clientNetworks has a network with /0, which is every address: the storage filters nobody, not even pods."
    " List only the networks of your clients."
)
UNUSED_RETENTION: Final = (
    "backup.appendOnly is true, so backup.keepDaily and the other keep settings have no effect. Remove them,"
    f" and expire old backups from outside of the cluster ({backup_settings.APPEND_ONLY_GUIDE})."
)


def cautions(args: GlusterClusterArgs) -> Iterator[str]:
    if args.replication == 2 and len(args.zones) == 2:
        yield TWO_ZONES.format(zone=args.zones[0])
    if args.needs_filter() and args.architectures:
        yield UNFILTERED_PODS
    if args.namespace == "default":
        yield SHARED_NAMESPACE
    backup = backup_settings.parse(known_part(args.backup))
    if backup.append_only and backup.keep != backup_settings.KEEP:
        yield UNUSED_RETENTION
    if any(network.endswith("/0") for network in args.client_networks):
        yield EVERY_NETWORK
