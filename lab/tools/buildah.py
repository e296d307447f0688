"""Builds images from Dockerfiles in private storage that nothing else on the host sees.

A store is a cache folder that holds the base image and, as buildah's layer cache, the last build of each
image. No registry is ever contacted.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.run import run
from lab.tools import cache, debian
from lab.tools.progress import Progress, Say, watch
from lab.trees import OWN_MOUNTS, remove_tree, work_folder

NO_REGISTRY: Final = """unqualified-search-registries = ["docker.io"]
[[registry]]
location = "docker.io"
blocked = true
"""
ANY_SIGNATURE: Final = '{"default": [{"type": "insecureAcceptAnything"}]}\n'
"""All images are built locally, so they are unsigned."""
STEP: Final = "STEP "


@dataclass(frozen=True)
class Store:
    folder: Path

    def buildah(self, command: str, *words: str) -> list[str]:
        """Returns a buildah command line for this store. It needs no daemon."""
        return [
            *OWN_MOUNTS,
            *("buildah", "--root", str(self.folder / "root"), "--runroot", str(self._run)),
            *("--storage-driver", "overlay", "--registries-conf", str(self.folder / "registries.conf")),
            *(command, *words),
        ]

    @property
    def _run(self) -> Path:
        """The runroot, which must be empty after a reboot. Its name differs per cache: stores of the same
        name would otherwise record their mounts in one file, and the first to finish would remove it."""
        return Path("/run") / f"gluster-lab-{self.folder.name}-{cache.digest(str(self.folder.absolute()))}"

    @property
    def _policy(self) -> tuple[str, str]:
        return ("--signature-policy", str(self.folder / "policy.json"))

    def prepare(self) -> None:
        (self.folder / "registries.conf").write_text(NO_REGISTRY)
        (self.folder / "policy.json").write_text(ANY_SIGNATURE)

    def build(
        self,
        name: str,
        context: Path,
        progress: Progress,
        mounts: Sequence[tuple[Path, str]] = (),
        stage: str = "",
        replaced: Mapping[str, Path] | None = None,
    ) -> None:
        """Builds the Dockerfile in `context`, or one stage of it.

        `mounts` are available during the build but are not part of the image. `replaced` has folders that
        take the place of stages.
        """
        volumes = [word for source, target in mounts for word in ("--volume", f"{source}:{target}:ro")]
        watch(
            self.buildah(
                *("build", "--isolation", "chroot", "--pull-never", "--layers", *self._policy),
                *(*volumes, "--tag", name),
                *(("--target", stage) if stage else ()),
                *(f"--build-context={stage}={folder}" for stage, folder in (replaced or {}).items()),
                str(context),
            ),
            progress,
            log=f"image-{name.rpartition('/')[2].replace(':', '-')}",
            detail=lambda lines: next((line[:60] for line in reversed(lines) if line.startswith(STEP)), ""),
            env=environment(),
        )

    def export(self, name: str, archive: Path) -> None:
        """Writes the image as a docker archive, with its name."""
        run(
            self.buildah("push", "--quiet", *self._policy, name, f"docker-archive:{archive}:{name}"),
            env=environment(),
            timeout=600,
        )

    def prune(self) -> None:
        """Removes unused leftovers of earlier builds, including the containers of failed builds."""
        run(self.buildah("rm", "--all"), env=environment(), timeout=600)
        run(self.buildah("rmi", "--prune"), env=environment(), timeout=600)

    def close(self) -> None:
        """Removes the store's files outside the cache."""
        remove_tree(self._run)


def environment() -> dict[str, str]:
    """Returns an environment that ignores the host's storage settings, such as its location and driver."""
    return {**os.environ, "CONTAINERS_STORAGE_CONF": "/dev/null", "BUILDAH_ISOLATION": "chroot"}


def store(say: Say) -> Store:
    """The store with the base image in it. Raises LabError."""
    pins = (debian.SUITE, debian.IMAGE, *debian.OPTIONS)
    folder = cache.obtain(cache.folder("buildah", *pins), lambda draft: _make(draft, say))
    return Store(folder)


def _make(draft: Path, say: Say) -> None:
    new = Store(draft)
    new.prepare()
    with work_folder(cache.root()) as context:
        debian.bootstrap(context / "base.tar", context, say)
        (context / "Dockerfile").write_text('FROM scratch\nADD base.tar /\nCMD ["bash"]\n')
        new.build(debian.IMAGE, context, Progress("base image", say))
        new.close()


def stages(dockerfile: Path) -> list[str]:
    """Returns the names of the intermediate build stages."""
    words = [line.split() for line in dockerfile.read_text().splitlines() if line.startswith("FROM ")]
    return [line[3] for line in words if len(line) == 4 and line[2].upper() == "AS"]


def check_base(dockerfile: Path) -> None:
    """Raises LabError if the Dockerfile uses a base image that the lab cannot build."""
    wanted = [line.split()[1] for line in dockerfile.read_text().splitlines() if line.startswith("FROM ")]
    known = debian.IMAGE.rpartition("/")[2]
    made = (known, debian.IMAGE, "scratch", *stages(dockerfile))
    if strange := [image for image in wanted if image not in made]:
        raise LabError(
            f"{dockerfile}: FROM {strange[0]}, but without a registry the lab can make {known} only"
        )
