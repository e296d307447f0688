"""The holder's own mount of a volume. The holder makes it, so that clients can come and go beneath it."""

from __future__ import annotations

import contextlib
import os
import select
import uuid
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gluster_sidecar.csi import rpc
from gluster_sidecar.csi.session import Session

from . import mounts

DEVICE: Final = "/dev/fuse"


@dataclass(frozen=True, slots=True)
class FuseMount:
    """No method accesses the file system. They raise OSError."""

    place: Path
    device: int
    record: int
    edition: str = field(default_factory=lambda: uuid.uuid4().hex)

    @classmethod
    def create(cls, place: Path, source: str, *, read_only: bool = False) -> FuseMount:
        mount = cls(place, os.open(DEVICE, os.O_RDWR), os.memfd_create("glusterfs-session"))
        with mount._attaching():
            mounts.mount_fuse(source, str(place), mount.device, read_only=read_only)
        return mount

    @classmethod
    def adopt(cls, place: Path, session: Session) -> FuseMount:
        mount = cls(place, os.dup(session.device), os.dup(session.record))
        with mount._attaching():
            mounts.attach_copy(session.mount, str(place))
        return mount

    @contextlib.contextmanager
    def _attaching(self) -> Iterator[None]:
        try:
            mounts.clear(str(self.place))
            self.place.mkdir(parents=True, exist_ok=True)
            yield
            # Otherwise all its targets would be peers, and a mount on one would propagate to the others.
            mounts.make_private(str(self.place))
        except OSError:
            self.leave()
            raise

    def is_aborted(self) -> bool:
        poller = select.poll()
        poller.register(self.device, select.POLLERR)
        return bool(poller.poll(0))

    def shared(self) -> rpc.Descriptors:
        copy = mounts.detached_copy(str(self.place))
        return rpc.Descriptors((os.dup(self.device), os.dup(self.record), copy))

    def leave(self) -> None:
        """The pods' mounts live on if another process has the session."""
        os.close(self.device)
        os.close(self.record)
        mounts.clear(str(self.place))

    def abort(self) -> None:
        """All calls on the pods' mounts fail from now on."""
        if mounts.at(str(self.place)):
            mounts.abort(str(self.place))
        self.leave()
