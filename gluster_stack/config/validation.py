"""Validates the settings of a storage cluster before anything is declared.

The sidecar's own parsers check the values that it also reads, so both sides reject the same values.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import fields
from typing import Any, Final

from gluster_sidecar import contract
from gluster_sidecar.codec import folded
from gluster_sidecar.contract import backup_settings, schedule
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.contract.settings import OPEN, Settings

from gluster_stack import disks, layout
from gluster_stack.args import MAX_NODES, GlusterClusterArgs, default
from gluster_stack.config.immutable import KEPT
from gluster_stack.values import spelling, validators
from gluster_stack.values.outputs import contains_output, known_part
from gluster_stack.values.problems import ANY_VALUE, Problem
from gluster_stack.values.validators import Check, between, each, like

LONGEST_SOCKET: Final = 107
"""The maximum length of a Unix socket's path on Linux."""
_EVERYWHERE = re.compile("default|kube-.*")
"""Namespaces that Kubernetes creates or reserves."""
LATE: Final = frozenset(item.name for item in fields(GlusterClusterArgs) if "Input[" in str(item.type))
"""Fields that accept Outputs, in place of a string or of items in a list or mapping."""
ONE_WAY: Final = frozenset(
    (
        *(*KEPT, "zone", "disk_size_gb", "disk_type", "disk_key", "hold_op_version", "image"),
        *("node_count", "spare_count", "witness_size_gb", "retain_disks", "trash_days", "snapshot_days"),
    )
)
"""Fields whose default may do what cannot be taken back, so no hint falls back on it."""


def problems(args: GlusterClusterArgs) -> list[Problem]:
    """Returns all problems in field order. Skips Outputs, which `problem` checks once they are known."""
    found: list[Problem] = []
    for item in fields(args):
        value = getattr(args, item.name)
        if item.name in LATE and contains_output(value):
            if isinstance(default(item.name), str):
                continue
            value = known_part(value)
        found += problem(args, item.name, value)
    wrong = {problem.field for problem in found}
    together = [*_together(args, wrong), *disks.select_backend(args).together(args, wrong)]
    found += [problem for problem in together if problem.field not in wrong]
    order = [item.name for item in fields(args)]
    return sorted(found, key=lambda problem: order.index(problem.field))


def problem(args: GlusterClusterArgs, name: str, value: object) -> list[Problem]:
    """Checks `value` in isolation as the field `name` of `args`. Returns at most one problem."""
    if name == "backup" and isinstance(value, Mapping):
        return _of_backup(value)
    why = _why(args, name, value)
    return [Problem(name, value, why, suggest_value(args, name, value))] if why else []


def _of_backup(value: Mapping[str, Any]) -> list[Problem]:
    """Shows only the key that is wrong, and no value that may be a credential."""
    try:
        backup_settings.parse(value)
    except backup_settings.Invalid as wrong:
        why = f"{validators.format_value(wrong.key)} {wrong}"
        mend = {wrong.key: wrong.mend}
        meant = backup_settings.nearest_key(wrong.key)
        if wrong.mend is None and meant and folded(meant) not in {folded(str(key)) for key in value}:
            moved = {meant: value.get(wrong.key, ANY_VALUE)}
            mend |= {meant: ANY_VALUE} if meant == "secret" or _of_backup(moved) else moved
        return [Problem("backup", {wrong.key: wrong.value}, why, mend)]
    return []


def _schedule(text: str) -> str | None:
    try:
        if text:
            schedule.parse(text)
    except ValueError as cause:
        return f"must be a schedule such as 0 2 * * 6, in UTC, but {cause}"
    return None


def _image(name: str) -> str | None:
    if not name:
        return (
            "must name an image that the cluster can pull, which only a released package brings. Build one"
            " with `kubectl gluster image-context | docker build --platform linux/amd64 -t IMAGE -` and"
            " `docker push IMAGE`"
        )
    return like(r"[A-Za-z0-9][A-Za-z0-9._/:@-]{0,500}", "the name of an image")(name)


def suggest_value(args: GlusterClusterArgs, name: str, value: object) -> object:
    """Returns the valid value that an invalid one probably meant, or else `fallback`."""
    otherwise: Any = fallback(name)
    if isinstance(value, Mapping) and isinstance(default(name), Mapping):
        otherwise = {key: None if _why(args, name, {key: item}) else item for key, item in value.items()}
        if name == "volume_options":
            meant = {validators.nearest_option(key): value[key] for key in value if otherwise[key] is None}
            otherwise |= {
                key: item
                for key, item in meant.items()
                if key not in value and not _why(args, name, {key: item})
            }
    return next((guess for guess in spelling.guesses(name, value) if not _why(args, name, guess)), otherwise)


def fallback(name: str) -> object:
    is_single = isinstance(default(name), str | int)
    return ANY_VALUE if name in ONE_WAY and is_single else default(name)


def _why(args: GlusterClusterArgs, name: str, value: object) -> str | None:
    own = disks.select_backend(args).CHECKS.get(name) or _OWN.get(name)
    kind, words = _kind(name)
    if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
        return f"must be {words}"
    return _by_sidecar(name, value) or (own(value) if own else None)


def _together(args: GlusterClusterArgs, wrong: set[str]) -> Iterator[Problem]:
    """Finds invalid combinations of fields. Skips those with a field that is already invalid."""
    if not wrong & {"node_count", "replication"} and args.node_count % args.replication:
        why = (
            f"must be a multiple of replication ({args.replication}): storage nodes are added and removed in"
            " whole replica sets"
        )
        yield Problem("node_count", args.node_count, why, layout.next_full(args.node_count, args.replication))
    if not wrong & {"node_count", "spare_count"} and args.node_count + args.spare_count > MAX_NODES:
        why = f"makes more than {MAX_NODES} storage nodes with nodeCount ({args.node_count})"
        yield Problem("spare_count", args.spare_count, why, max(0, MAX_NODES - args.node_count))
    if not wrong & {"arbiter", "replication"} and args.arbiter and args.replication != 3:
        why = f"needs replication 3, which is {args.replication}: it is the third of three copies"
        yield Problem("arbiter", args.arbiter, why, False)
    if not wrong & {"client_networks", "access"} and not args.encryption and _admits_outsiders(args):
        why = (
            "must be chosen, because clientNetworks or access admits outside clients: with tls each needs"
            " `kubectl gluster certificate`, and with none they connect without authentication"
        )
        yield Problem("encryption", "", why, contract.ENCRYPTED)
    if args.create_namespace and "namespace" not in wrong and _EVERYWHERE.fullmatch(args.namespace):
        why = f"needs a name of its own in namespace, because every cluster has {args.namespace}"
        yield Problem("create_namespace", args.create_namespace, why, False)
    if not wrong & {"namespace", "claim_class", "storage_class"} and args.claim_class in {
        layout.storage_class(args.namespace),
        args.storage_class,
    } - {""}:
        yield Problem("claim_class", args.claim_class, "is the class of the storage nodes' own disks", "")
    if "backup" not in wrong and args.backup and not backup_settings.has_repository(args.backup):
        missing = {"repository": backup_settings.EXAMPLE}
        yield Problem("backup", {"repository": ""}, "needs a repository", missing)
    if not wrong & {"kubelet_folder", "namespace"}:
        socket = contract.registration_socket(args.namespace, args.kubelet_folder)
        if len(socket) > LONGEST_SOCKET:
            why = f"makes the path {len(socket)} characters long, and that of a socket has {LONGEST_SOCKET}"
            yield Problem("kubelet_folder", args.kubelet_folder, why, default("kubelet_folder"))
    for part in ("glusterd", "sidecar"):
        names = (f"{part}_requests", f"{part}_limits")
        if not wrong & {*names}:
            yield from _above_limit(*names, *(getattr(args, name) for name in names))


def _admits_outsiders(args: GlusterClusterArgs) -> bool:
    return bool(args.client_networks) or args.access == OPEN


def _above_limit(
    name: str, limits_name: str, requests: Mapping[str, Any], limits: Mapping[str, Any]
) -> Iterator[Problem]:
    for resource in sorted(requests.keys() & limits.keys()):
        asked, most = quantity(str(requests[resource])), quantity(str(limits[resource]))
        if asked is not None and most is not None and asked > most:
            why = f"gives {resource} {limits[resource]}, less than the {requests[resource]} requested"
            yield Problem(limits_name, limits, why, {**limits, resource: requests[resource]})
            return


def _kind(name: str) -> tuple[type | tuple[type, ...], str]:
    known = default(name)
    if isinstance(known, Mapping):
        return Mapping, "a map of strings"
    if isinstance(known, tuple):
        return (list, tuple), "a list"
    kind = str if known is None else type(known)
    return kind, validators.WORD[kind]


def _by_sidecar(name: str, value: object) -> str | None:
    """Why the sidecar would not start with this value; None if it would, or does not read it."""
    for item in fields(Settings):
        if item.name == name:
            try:
                item.metadata["read"](_as_variable(value))
            except ValueError as error:
                return str(error)
    return None


def _as_variable(value: object) -> str:
    if isinstance(value, list | tuple):
        return ",".join(map(str, value))
    return str(value).lower() if isinstance(value, bool) else str(value)


_OWN: Final[Mapping[str, Check]] = {
    **{name: validators.one_of(choices) for name, choices in spelling.CHOICES.items()},
    **{name: validators.empty_or_one_of(spelling.CHOICES[name]) for name in ("encryption", "file_system")},
    "storage_class": like(r"([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?)?", "the name of a StorageClass"),
    "node_count": between(2, MAX_NODES),
    "spare_count": between(0, MAX_NODES),
    "grace_seconds": between(60, 604_800),
    "environment": like(validators.LABEL_VALUE.pattern.removesuffix("?"), "the value of a label"),
    "cluster_name": validators.cluster_name,
    "brick_name": validators.brick_name,
    "certificate_authority": like(r"([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?)?", "the name of a Secret"),
    "volume_options": validators.volume_options,
    "snapshot_days": between(1, 3650),
    "claim_class": like(r"([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?)?", "the name of a StorageClass"),
    "claim_parameters": validators.claim_parameters,
    "trash_days": between(0, 3650),
    "overcommit_percent": between(0, 100_000),
    "copy_rate": between(1, 100_000),
    "csi_registry": like(r"[A-Za-z0-9][A-Za-z0-9._/:-]{0,300}", "a registry and a path, without https://"),
    "scrub_schedule": _schedule,
    "scrub_rate": between(1, 10_000),
    "image": _image,
    "image_pull_secrets": each(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?", "name of a Secret"),
    "architectures": each(r"[a-z0-9]+", "value of the label kubernetes.io/arch, such as amd64"),
    "tolerations": validators.tolerations,
    "priority_class": like(r"([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?)?", "the name of a priority class"),
    "glusterd_requests": validators.amounts,
    "glusterd_limits": validators.amounts,
    "sidecar_requests": validators.amounts,
    "sidecar_limits": validators.amounts,
    **dict.fromkeys(("node_selector", "client_node_selector", "monitoring_labels"), validators.selector),
    "runbook_url": like(r"(https?://[^\s{}?#]+)?", "the http or https address of a folder"),
}
