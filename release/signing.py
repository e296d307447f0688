"""Signs with cosign 3. Methods raise ReleaseError."""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from release.programs import run


@dataclass(frozen=True, slots=True)
class Signer:
    key: str
    """A file or an address of cosign. If empty, Sigstore certifies the caller's identity, and logs the
    signatures in public."""

    def check_key(self) -> None:
        """A wrong password should not show only after hours of compiling."""
        if self.key:
            run("cosign", "public-key", f"--key={self.key}", into=Path(os.devnull))

    def sign_image(self, image: str, bills: Iterable[Path]) -> None:
        self._cosign("sign", "--recursive", image)
        for bill in bills:
            self._cosign("attest", "--type=cyclonedx", f"--predicate={bill}", image)

    def sign_file(self, file: Path) -> None:
        self._cosign("sign-blob", f"--bundle={file}.sigstore.json", file)

    def _cosign(self, verb: str, *words: str | Path) -> None:
        private = (f"--key={self.key}", "--use-signing-config=false", "--tlog-upload=false")
        run("cosign", verb, "--yes", *(private if self.key else ()), *words)
