"""Secrets for the keys of encrypted connections, declared empty: the sidecars fill them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import pulumi
from gluster_sidecar.contract import AUTHORITY, CLIENT, CLIENT_CERTIFICATE, ENCRYPTION_FOLDER, FILTER
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.rbac import v1 as rbac

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import own_metadata
from gluster_stack.resources.rbac import NAME as SIDECARS
from gluster_stack.resources.rbac import allow

_VOLUME: Final = "keys"
_READ: Final = ("get", "list", "watch")
"""With `resourceNames`, a list or a watch must select that one Secret by its name."""


def declare_keys(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """Declares the empty Secrets and the permissions to fill and read them, if encryption is on. The leader
    may then delete the filter too."""
    if not args.is_encrypted():
        return ()
    own = [CLIENT_CERTIFICATE, *([] if args.certificate_authority else [AUTHORITY])]
    declared = [
        core.Secret(
            f"{name}-{secret.removeprefix('gluster-')}",
            metadata=own_metadata(args, secret),
            opts=pulumi.ResourceOptions.merge(
                opts, pulumi.ResourceOptions(ignore_changes=["data", *layout.app_label_paths()])
            ),
        )
        for secret in own
    ]
    signs = [_may(_READ, args.certificate_authority or AUTHORITY, CLIENT_CERTIFICATE), _may(["patch"], *own)]
    dismisses = rbac.PolicyRuleArgs(
        api_groups=["apps"], resources=["daemonsets"], verbs=["delete"], resource_names=[FILTER]
    )
    reads = [_may(_READ, CLIENT_CERTIFICATE)]
    return (
        *declared,
        *allow(f"{name}-keys", "gluster-keys", SIDECARS, [*signs, dismisses], args, opts),
        *allow(f"{name}-client-keys", "gluster-client-keys", CLIENT, reads, args, opts),
    )


def _may(verbs: Sequence[str], *secrets: str) -> rbac.PolicyRuleArgs:
    return rbac.PolicyRuleArgs(
        api_groups=[""], resources=["secrets"], verbs=[*verbs], resource_names=[*secrets]
    )


def volume() -> core.VolumeArgs:
    """Returns the in-memory volume that keeps the clients' key across container restarts. It exists without
    encryption too, because a pod with clients is not replaced when encryption is turned on."""
    return core.VolumeArgs(name=_VOLUME, empty_dir=core.EmptyDirVolumeSourceArgs(medium="Memory"))


def mount() -> core.VolumeMountArgs:
    return core.VolumeMountArgs(name=_VOLUME, mount_path=ENCRYPTION_FOLDER)
