"""The PersistentVolume and the claim through which pods mount the volume."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Final

import pulumi
from gluster_sidecar import contract
from gluster_sidecar.contract import volume_attributes
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.contract.refusal import Refusal
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.meta import v1 as meta

from gluster_stack import layout
from gluster_stack.admission.deletion import allow_volume_release
from gluster_stack.args import GlusterClaimArgs
from gluster_stack.resources.common import depending
from gluster_stack.resources.membership import wait_for
from gluster_stack.resources.rbac import allow_events
from gluster_stack.values.outputs import when_known

TYPE: Final = "gluster-stack:index:GlusterClaim"

REQUEST: Final = "1Gi"
"""What every claim requests. It is constant, because Kubernetes refuses to resize a claim without a class.
Nothing enforces it: `df` in the pod and the kubelet's statistics show the real size."""

_NAME: Final = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")


class GlusterClaim(pulumi.ComponentResource):
    """A claim in any namespace, for the volume of a storage cluster or one folder of it.

    Each claim has its own PersistentVolume. The files belong to the storage cluster and remain when the claim
    is deleted. `opts` may name the provider. Pods that use the claim should depend on it.
    """

    # The outputs; see `GlusterCluster`.
    claim: pulumi.Output[str]
    """Name by which pods use the claim."""
    namespace: pulumi.Output[str]
    """Namespace of the claim."""

    def __init__(self, name: str, args: GlusterClaimArgs, opts: pulumi.ResourceOptions | None = None) -> None:
        """Raises RunError with one line for an invalid value, or for a change of what the claim shows, as
        soon as that is known."""
        cluster = args.cluster

        def label(field: str, value: pulumi.Input[str]) -> pulumi.Input[str]:
            return when_known(lambda known: _label(name, field, known), value)

        def attributes(volume: str, directory: str) -> dict[str, str]:
            return _attributes(name, volume, directory, args.make_directory, args.mount_options)

        claim, namespace = label("claim", args.claim or name), label("namespace", args.namespace)
        shown = when_known(attributes, cluster.volume_name, args.directory)
        if (quantity(args.capacity) or 0) < (quantity(REQUEST) or 0):
            raise pulumi.RunError(
                f"GlusterClaim {name}: capacity={args.capacity!r} must be {REQUEST} or more"
            )
        super().__init__(TYPE, name, None, opts)
        mode = "ReadOnlyMany" if args.read_only else "ReadWriteMany"
        labels = when_known(layout.cluster_labels, cluster.cluster_name)
        volume = when_known("{}-{}".format, namespace, claim)
        shows = {
            "cluster.namespace": cluster.namespace,
            "cluster.volume_name": cluster.volume_name,
            "directory": args.directory,
            "make_directory": args.make_directory,
            "read_only": args.read_only,
        }
        late = pulumi.ResourceOptions(parent=self, depends_on=[*cluster.after])
        child = depending(late, _unchanged(name, shows, late))
        self.persistent_volume = core.PersistentVolume(
            name,
            metadata=meta.ObjectMetaArgs(
                name=volume, labels=when_known(_volume_labels, cluster.cluster_name, cluster.namespace)
            ),
            spec=core.PersistentVolumeSpecArgs(
                access_modes=[mode],
                capacity={"storage": args.capacity},
                # No class, and no empty one either: the API drops it, and a refresh would see a change.
                persistent_volume_reclaim_policy="Retain",
                mount_options=list(args.mount_options) or None,
                claim_ref=core.ObjectReferenceArgs(
                    api_version="v1", kind="PersistentVolumeClaim", namespace=namespace, name=claim
                ),
                csi=core.CSIPersistentVolumeSourceArgs(
                    driver=when_known(contract.driver_name, cluster.namespace),
                    # Includes the claim's name, because a pod cannot mount two volumes with one handle.
                    volume_handle=when_known("{}/{}".format, namespace, claim),
                    volume_attributes=shown,
                    read_only=args.read_only or None,
                ),
            ),
            opts=child,
        )

        role = when_known("{}-gluster-claim-{}".format, cluster.namespace, volume)
        rights = [
            allow_events(name, claim, namespace, cluster, child),
            *allow_volume_release(f"{name}-claim", role, volume, labels, cluster.namespace, child),
        ]
        self.persistent_volume_claim = core.PersistentVolumeClaim(
            name,
            # The provider's own wait would warn that the claim has no class.
            metadata=meta.ObjectMetaArgs(
                name=claim, namespace=namespace, labels=labels, annotations=wait_for(".status.phase", "Bound")
            ),
            spec=core.PersistentVolumeClaimSpecArgs(
                access_modes=[mode],
                storage_class_name="",
                volume_name=volume,
                resources=core.VolumeResourceRequirementsArgs(requests={"storage": REQUEST}),
            ),
            opts=depending(child, self.persistent_volume, *rights),
        )
        self.claim, self.namespace = pulumi.Output.from_input(claim), pulumi.Output.from_input(namespace)
        self.register_outputs({"claim": self.claim, "namespace": self.namespace})


def own_claim(name: str, args: GlusterClaimArgs, opts: pulumi.ResourceOptions) -> core.PersistentVolumeClaim:
    """Declares a claim for a pod of the storage itself. `opts` are those of a plain resource."""
    assert opts.provider is not None
    component = pulumi.ResourceOptions(
        parent=opts.parent, providers=[opts.provider], depends_on=opts.depends_on
    )
    return GlusterClaim(name, args, component).persistent_volume_claim


def _volume_labels(cluster_name: str, namespace: str) -> dict[str, str]:
    return {**layout.cluster_labels(cluster_name), contract.STORAGE_LABEL: namespace}


def _unchanged(
    name: str, wanted: Mapping[str, object], opts: pulumi.ResourceOptions
) -> pulumi.Output[pulumi.Resource]:
    """Returns a dependency that fails if `wanted` differs from what the claim was created with.

    To change that, Pulumi would delete the PersistentVolume first and wait for ever, because Kubernetes keeps
    a volume while its claim exists.
    """
    first = pulumi.Stash(f"{name}-shows", input=wanted, opts=opts)

    def compare(before: Mapping[str, object] | None, now: Mapping[str, object]) -> pulumi.Resource:
        for key, old in (before or {}).items():
            if old != now[key]:
                raise pulumi.RunError(
                    f"GlusterClaim {name}: {key}={now[key]!r} was {old!r}, and a PVC cannot change what it"
                    " mounts; restore that, and declare a second GlusterClaim under another name"
                )
        return first

    return pulumi.Output.all(first.output, wanted).apply(lambda known: compare(*known))


def _label(name: str, field: str, value: str) -> str:
    if not _NAME.fullmatch(value):
        raise pulumi.RunError(f"GlusterClaim {name}: {field}={value!r} must be a DNS label, such as my-files")
    return value


def _attributes(
    name: str, volume: str, directory: str, make_directory: bool, mount_options: Sequence[str]
) -> dict[str, str]:
    """Returns the volume attributes for the driver."""
    attributes = {volume_attributes.VOLUME: volume}
    if directory:
        attributes[volume_attributes.DIRECTORY] = directory
    if make_directory:
        attributes[volume_attributes.MAKE_DIRECTORY] = "true"
    try:
        volume_attributes.read("check", attributes, mount_options, read_only=False, default_volume="")
    except Refusal as refusal:
        raise pulumi.RunError(f"GlusterClaim {name}: {refusal}") from None
    return attributes
