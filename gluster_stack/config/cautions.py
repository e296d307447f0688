"""Warnings about settings that are allowed, but have a risk that is easy to miss."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from gluster_sidecar.contract import backup_settings
from gluster_sidecar.contract.volume_options import UNSUPPORTED

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.values.outputs import known_part
from gluster_stack.values.validators import format_value

TWO_COPIES: Final = (
    "replication is 2: when the network between the two copies of a file breaks, both may take writes, and"
    " you have to resolve the split-brain. With 3 a majority decides: `pulumi config set replication 3`"
    " with a nodeCount that is a multiple of 3, and `pulumi config set arbiter true` if the third copy"
    " should hold only metadata. A running cluster can change too (docs/how-to/third-copy.md)."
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
UNUSED_RETENTION: Final = (
    "backup.appendOnly is true, so backup.keepDaily and the other keep settings have no effect. Remove them,"
    f" and expire old backups from outside of the cluster ({backup_settings.APPEND_ONLY_GUIDE})."
)


def cautions(args: GlusterClusterArgs) -> Iterator[str]:
    if args.replication == 2:
        yield TWO_COPIES
    if args.needs_filter() and args.architectures:
        yield UNFILTERED_PODS
    if args.namespace == "default":
        yield SHARED_NAMESPACE
    backup = backup_settings.parse(known_part(args.backup))
    if backup.append_only and backup.keep != backup_settings.KEEP:
        yield UNUSED_RETENTION
    for key in args.ignored_options():
        unsupported, why = UNSUPPORTED[key]
        yield (
            f"volumeOptions has {key} {format_value(args.volume_options[key])},"
            f" which is not applied: it must stay"
            f" {'off' if unsupported else 'on'}, because {why}. Remove it from volumeOptions."
        )
