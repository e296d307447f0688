"""If the cluster requires encryption, makes a node refuse unencrypted connections from startup, even while
the sidecar cannot fetch the keys from Kubernetes."""

from __future__ import annotations

import threading
from pathlib import Path
from typing import Final

from gluster_sidecar.common.tls.stage import put_secret, stage_in
from gluster_sidecar.contract import ENCRYPTION_FOLDER, Stage

LOOK_SECONDS: Final = 5.0


class TlsRequiredMarker:
    """Records in a marker file on the node's `disk` that encryption is required. Never stores a key there."""

    def __init__(self, disk: Path, folder: Path = Path(ENCRYPTION_FOLDER)) -> None:
        self._note, self._folder = disk / "gluster-encrypted", folder

    def restore(self) -> None:
        """To be called before glusterd starts."""
        if self._note.exists() and stage_in(self._folder) is None:
            self._folder.mkdir(parents=True, exist_ok=True)
            put_secret(self._folder / "stage", str(Stage.REQUIRED))

    def is_required(self) -> bool:
        return stage_in(self._folder) is Stage.REQUIRED

    def run(self, stop: threading.Event) -> None:
        """Creates or removes the marker file to match the stage."""
        while not stop.wait(LOOK_SECONDS):
            required = self.is_required()
            if required and not self._note.exists():
                self._note.touch()
            elif not required and self._note.exists():
                self._note.unlink()
