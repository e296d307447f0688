"""Controls whether this pod's GlusterFS connections are encrypted."""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Final

from gluster_sidecar.common.gluster import connections
from gluster_sidecar.common.system.atomic import atomic_write
from gluster_sidecar.contract import ENCRYPTION_FOLDER, Stage
from gluster_sidecar.errors import SidecarError

if TYPE_CHECKING:  # it imports urllib3, which the daemon does not need
    from .watch import SecretWatch

log = logging.getLogger(__name__)

CHECK_SECONDS: Final = 30
"""The interval between checks of what time alone changes, as a certificate's end. They cost no request."""
RETRY_SECONDS: Final = 1.0
"""The least interval between checks. Until the first keys arrive it is the only one: glusterd waits."""


@dataclass(slots=True)
class Encryption:
    """Maintains the keys and the stage. Thread-safe. `renew` fetches or creates what is missing in the folder
    and raises SidecarError. It is called whenever `watch` sees a change. `came` is called when the keys first
    arrive."""

    renew: Callable[[Path], None]
    watch: SecretWatch
    came: Callable[[], None] = lambda: None
    folder: Path = Path(ENCRYPTION_FOLDER)
    _wanted: threading.Event = field(default_factory=threading.Event)
    _started: bool = False
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def follow(self, stage: Stage | None) -> bool:
        """Applies the stage to new connections once the keys exist. Returns False while glusterd must wait
        for the keys. Without a stage, GlusterFS's own options decide."""
        if stage is None:
            self._wanted.clear()
            if self.stage() is not None:  # keep the file, or running processes would go on encrypting
                self._take(Stage.OFFERED)
            return True
        self._wanted.set()
        with self._lock:
            if not self._started:
                self._started = True
                self.folder.mkdir(parents=True, exist_ok=True)
                threading.Thread(target=self._keep, name="keys", daemon=True).start()
            if not self.has_keys:
                return stage is Stage.OFFERED
            self._take(stage)
            return True

    def _take(self, stage: Stage) -> None:
        if self.stage() is stage:
            return
        plain = self.folder / "plain"
        if not plain.exists():
            connections.note_all(plain)
        if stage is Stage.OFFERED:
            self._since.unlink(missing_ok=True)
        elif not self._since.exists():
            self._since.touch()
        put_secret(self.folder / "stage", str(stage))
        log.info("encryption of connections: %s", stage)

    @property
    def has_keys(self) -> bool:
        return (self.folder / "own.pem").exists() and (self.folder / "ca.pem").exists()

    @property
    def _since(self) -> Path:
        """The file that is created when this pod starts to open encrypted connections."""
        return self.folder / "since"

    def stage(self) -> Stage | None:
        return stage_in(self.folder)

    def _keep(self) -> None:
        while self._wanted.wait():
            self.watch.changed.clear()
            late = not self.has_keys
            try:
                self.renew(self.folder)
                if late:
                    self.came()
            except SidecarError as error:
                log.warning("cannot update the keys for encrypted connections: %s", error)
            except Exception:
                # Keep the thread alive, or the certificates would expire.
                log.exception("the keys for encrypted connections")
            time.sleep(RETRY_SECONDS)
            if self.has_keys:
                self.watch.changed.wait(CHECK_SECONDS)
            if not self._wanted.is_set():
                self.watch.stop()  # the stack deletes the Secrets, and the right to watch them


def stage_in(folder: Path) -> Stage | None:
    """Returns the stage stored in the folder, or None if GlusterFS's options decide."""
    try:
        text = (folder / "stage").read_text()
    except FileNotFoundError:
        return None
    return Stage(text) if text in set(Stage) else Stage.REQUIRED  # as the transport reads it


def plain(folder: Path) -> tuple[frozenset[str], frozenset[str]]:
    """Returns two sets of addresses with unencrypted connections to this node: those that connected before
    encryption was in use, which a restart of this pod reconnects, and the rest."""
    since = folder / "since"
    used = since.stat().st_mtime if since.exists() else float("inf")
    found = connections.plain(folder / "plain")
    late = frozenset(address for address, made in found.items() if made > used)
    return frozenset(found) - late, late


def put_secret(file: Path, text: str) -> None:
    """Replaces the file if its text differs. Only root can read it."""
    if file.exists() and file.read_text() == text:
        return
    with atomic_write(file, private=True) as stream:
        stream.write(text)
