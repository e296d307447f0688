"""Manages the target paths at which pods see volumes: their records and their mounts.

Three rules:
1. A pod never sees the host folder beneath. Every target first gets a floor: an empty, read-only file system
   that stays until the target is unpublished.
2. A mount that a running container depends on stays until its target is unpublished, even if it is dead. A
   new mount is stacked on it and so propagates to the container (with HostToContainer). `mount_stack` removes
   unused dead mounts.
3. Unpublishing a target never accesses the volume and never deletes the contents of a folder.
"""

from __future__ import annotations

import contextlib
import hashlib
import logging
import os
import re
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from typing import Final

from gluster_sidecar.common.system import filesystem
from gluster_sidecar.common.system.mount_table import Mount
from gluster_sidecar.contract import claims
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.target_store import Record

from . import bind_mount, mount_stack, mounts
from .fuse_client import Client
from .recovery_gate import RecoveryGate

log = logging.getLogger(__name__)

PUBLISHED: Final = r"pods/[^/]+/volumes/kubernetes\.io~csi/[^/]+/[^/]+"
"""The paths at which the kubelet publishes CSI volumes, relative to its folder. That folder also holds its
keys and the pods' Secrets."""

LIMITING: Final = "fuse.claims=limited"
MANAGING: Final = (
    "fuse.claims=managed",
    # A snapshot needs its stamps and its contents from the same copy, and from no cache.
    "*-replicate-*.read-hash-mode=0",
    "*-replicate-*.choose-local=off",
    "*-md-cache.pass-through=on",
)
_GRANTS_COMMANDS: Final = re.compile(
    r"xlator-option=(fuse\.claims=managed|.*\.(xattr-name|afr-dirty-xattr|afr-pending-xattr)=.*)"
)
"""These give a pod the controller's commands, or move GlusterFS's own attributes within its reach."""


class Targets:
    """Thread-safe. `folder` is the kubelet's folder. `remounted` is called for each remounted target."""

    def __init__(self, record: Record, folder: str, remounted: Callable[[Use], None]) -> None:
        self.record = record
        self.gate = RecoveryGate()
        self._remounted = remounted
        self._folder = folder.rstrip("/") + "/"
        self._busy: set[str] = set()
        self._freed = threading.Condition()
        self._is_frozen = False

    def freeze(self, seconds: float) -> bool:
        """Refuses further changes. Returns whether those under way have ended in time."""
        with self._freed:
            self._is_frozen = True
            return self._freed.wait_for(lambda: not self._busy, seconds)

    def thaw(self) -> None:
        self._is_frozen = False

    @contextmanager
    def alone(self, target: str, seconds: float = 0.0) -> Iterator[None]:
        """Validates and locks a target, waiting up to `seconds` for the lock. Raises Refusal."""
        if not re.fullmatch(re.escape(self._folder) + PUBLISHED, target) or {".", ".."} & {
            *target.split("/")
        }:
            where = f"{self._folder}pods/POD/volumes/kubernetes.io~csi/VOLUME"
            raise Refusal(Code.INVALID_ARGUMENT, f"target path {target} is not directly below {where}")
        with self._freed:
            if not self._freed.wait_for(lambda: target not in self._busy, seconds):
                raise Refusal(Code.ABORTED, f"another call for {target} is under way")
            if self._is_frozen:
                raise Refusal(Code.UNAVAILABLE, "this node's mounts are being handed over to a new pod")
            self._busy.add(target)
        try:
            yield
        finally:
            with self._freed:
                self._busy.discard(target)
                self._freed.notify_all()

    def of(self, key: str) -> dict[str, Use]:
        """Returns the targets of the client with this key."""
        return {target: use for target, use in self.record.all().items() if client_key(use) == key}

    def show(self, client: Client, uses: Mapping[str, Use], seconds: float) -> dict[str, Refusal]:
        """Stacks the client's mount on each target that lacks it, and returns the errors by target. The
        caller holds the client's lock. Raises Refusal for a failure that affects all targets."""
        device = client.device()
        there = {target: mounts.at(target) for target in uses}
        wanted = {t: use for t, use in uses.items() if not there[t] or there[t][-1].device != device}
        if not wanted:
            return {}
        for use in wanted.values():
            self.gate.require_open(use)
        bare = [target for target in wanted if not there[target]]
        mount_stack.lower(wanted, client.place.with_name(f"{client.key}.layers"))
        try:
            shown = bind_mount.ask(client.place, wanted, bare, seconds, client.turn)
        except filesystem.FileSystemTimeout as error:
            raise client.went_silent() from error
        client.answered()
        refused = dict[str, Refusal]()
        for target, one in shown.items():
            if one.note:
                log.warning("%s", one.note)
            if one.refusal is not None:
                refused[target] = one.refusal
            elif mounts.at(target)[-1].device != device:
                words = f"the client of volume {client.volume} ended while it was mounted"
                refused[target] = Refusal(Code.UNAVAILABLE, words)
            else:
                log.info("%s shows %s", target, wanted[target].words())
                if there[target]:
                    self._remounted(wanted[target])
        return refused

    def show_again(self, client: Client, seconds: float) -> bool:
        """Remounts all of the client's targets, and returns whether that succeeded. Raises Refusal."""
        with contextlib.ExitStack() as held:
            uses = dict[str, Use]()
            for target in self.of(client.key):
                # Skip a target that is being published or unpublished: that call handles it.
                with contextlib.suppress(Refusal):
                    held.enter_context(self.alone(target))
                    use = self.record.get(target)
                    if use is not None and client_key(use) == client.key and is_ours(mounts.at(target)):
                        uses[target] = use
            refused = self.show(client, uses, seconds)
        for target, refusal in refused.items():
            log.error("%s: %s", target, refusal)
        return not refused

    def reserve(self, target: str, use: Use) -> None:
        """Publishes only the floor. `show_again` mounts the volume on it. Raises OSError."""
        self.record.put(target, use)
        if not mounts.at(target):
            os.makedirs(target, mode=0o750, exist_ok=True)
            mounts.lay_floor(target)

    def clear(self, target: str) -> None:
        """Unmounts, removes and forgets the target. Raises OSError if its folder is not empty."""
        mounts.clear(target)
        with contextlib.suppress(FileNotFoundError):
            os.rmdir(target)
        self.record.drop(target)


def client_options(use: Use) -> tuple[str, ...]:
    """Returns the options with which the FUSE process starts."""
    ignored = tuple(filter(_GRANTS_COMMANDS.fullmatch, use.options))
    for option in ignored:
        log.warning("mountOptions: %s is ignored, because pods could command GlusterFS; remove it", option)
    allowed = tuple(option for option in use.options if option not in ignored)
    return _with_claim_options(replace(use, options=allowed))


def _with_claim_options(use: Use) -> tuple[str, ...]:
    """Only a client of its own shows the folder of the provisioned claims."""
    if use.directory == claims.FOLDER:
        return *use.options, *(f"xlator-option={option}" for option in MANAGING)
    return (
        (*use.options, f"xlator-option={LIMITING}") if claims.is_provisioned(use.directory) else use.options
    )


def client_key(use: Use) -> str:
    """Returns the key of the FUSE process. Pods with the same volume and options share one."""
    options = _with_claim_options(use)  # with the ignored ones, as in the keys of earlier releases
    words = [use.volume, *options, *(["ro"] if use.read_only_client else [])]
    digest = hashlib.sha256("\0".join(words).encode()).hexdigest()[:12]
    return digest if options == use.options else digest + claims.CLIENT_SUFFIX


def is_ours(there: list[Mount]) -> bool:
    return bool(there) and there[0].source == mounts.FLOOR
