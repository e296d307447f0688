"""Builds the image for each platform, and pushes all under one digest. Methods raise ReleaseError."""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from release.programs import run

BASE_NAME: Final = "debian:13-slim"
"""As in sidecar/Dockerfile."""
BILL: Final = "/usr/share/gluster-stack/image.cdx.json"


def pinned_base() -> str:
    return (Path(__file__).parent / "base-image/Dockerfile").read_text().split()[-1]


@dataclass(frozen=True, slots=True)
class Builder:
    context: Path
    base: str
    """With a digest."""
    arguments: Sequence[str]
    """The build arguments, as `NAME=VALUE`."""
    work: Path

    def build(self, platform: str, *flags: str) -> str:
        """Returns the image's ID."""
        name, _, digest = self.base.partition("@")
        folder, slash, last = name.rpartition("/")
        untagged = f"{folder}{slash}{last.partition(':')[0]}@{digest}"  # buildah takes a tag or a digest
        run(
            *("buildah", "build", "--layers", f"--platform={platform}", f"--iidfile={self.work / 'id'}"),
            f"--build-context={BASE_NAME}=docker://{untagged}",
            *(f"--build-arg={argument}" for argument in self.arguments),
            *flags,
            self.context,
        )
        return (self.work / "id").read_text().strip().removeprefix("sha256:")

    def write_bill(self, image: str, file: Path) -> None:
        with _container(image) as container:
            run("buildah", "run", container, "--", "cat", BILL, into=file)

    def write_source(self, platform: str, file: Path) -> None:
        """GlusterFS's licence demands that its source accompanies the image."""
        with _container(self.build(platform, "--target=patched")) as container:
            run("buildah", "run", container, "--", "tar", "-cz", "-C", "/", "src", into=file)

    def push(self, images: Sequence[str], name: str) -> str:
        """Returns the digest of their list."""
        manifest, digest = _scratch_name(), self.work / "digest"
        run("buildah", "manifest", "create", manifest)
        try:
            for image in images:
                run("buildah", "manifest", "add", manifest, f"containers-storage:{image}")
            run(
                "buildah", "manifest", "push", "--all", f"--digestfile={digest}", manifest, f"docker://{name}"
            )
        finally:
            run("buildah", "manifest", "rm", manifest)
        return digest.read_text().strip()


@contextmanager
def _container(image: str) -> Iterator[str]:
    run("buildah", "from", "--pull-never", f"--name={(name := _scratch_name())}", image)
    try:
        yield name
    finally:
        run("buildah", "rm", name)


def _scratch_name() -> str:
    return f"gluster-stack-release-{secrets.token_hex(4)}"
