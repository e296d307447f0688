"""The lab's images, built from the product's Dockerfile, and a containerd root that holds them.

`ensure` builds them into a cache folder keyed by their sources. `clone` gives each machine its own containerd
root, which is fast because the image files are hard-linked.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from lab import csi_images
from lab.errors import LabError
from lab.paths import CHECKOUT
from lab.run import ok, run
from lab.tools import Tools, buildah, cache, debian
from lab.tools.progress import DIES_WITH_US, Progress, Say
from lab.trees import OWN_MOUNTS, remove_tree, work_folder
from lab.waiting import wait_for

SIDECAR: Final = CHECKOUT / "sidecar"
PRODUCT: Final = "docker.io/library/gluster-stack:dev"
OTHER_BUILD: Final = "LAB_GLUSTERFS"
"""Environment variable with a package from `make rebuild`, which replaces the build of the series."""
PAUSE: Final = "docker.io/library/pause:lab"
NAMESPACE: Final = "k8s.io"
"""The containerd namespace that the kubelet uses."""
PAUSE_DOCKERFILE: Final = 'FROM scratch\nCOPY pause /pause\nENTRYPOINT ["/pause"]\n'
_SNAPSHOTTERS: Final = ("btrfs", "zfs", "devmapper", "aufs")
_UNUSED: Final = ("grpc.v1.cri", "internal.v1.opt", "internal.v1.tracing")
FORMAT: Final = "2"
"""Increment this when the module produces different output from the same sources."""


@dataclass(frozen=True)
class Images:
    template: Path
    """A containerd root folder that no running containerd uses; see `clone`."""
    archive: Path
    """The product's image as a docker archive, as `ctr images import` takes it."""
    product_image: str = PRODUCT
    pause_image: str = PAUSE


def ensure(tools: Tools, say: Say) -> Images:
    """Builds the images if their sources changed; takes seconds if only the code did. Raises LabError."""
    return obtain(tools.pause, say)


def obtain(pause: Path, say: Say, package: Path | None = None) -> Images:
    """Like `ensure`, for a caller that has only the sandbox's program yet. `package` is as `OTHER_BUILD`."""
    package = package or _other_build()
    sources: tuple[cache.Pin, ...] = (
        SIDECAR / "Dockerfile",
        SIDECAR / ".dockerignore",
        SIDECAR / "image",
        SIDECAR / "glusterfs",
        SIDECAR / "gluster_sidecar",
        package or "",
    )
    version = run(["containerd", "--version"])  # an older version may not read a newer one's data
    target = cache.folder(
        "images",
        FORMAT,
        *sources,
        pause.parent.name,
        csi_images.archives_folder().name,
        *csi_images.references(),
        *debian.OPTIONS,
        version,
    )
    folder = cache.obtain(target, lambda draft: _make(draft, pause, package, say), keep_seconds=600)
    return Images(folder / "template", folder / "gluster-stack.tar")


def _other_build() -> Path | None:
    if not (named := os.environ.get(OTHER_BUILD)):
        return None
    if not Path(named).is_file():
        raise LabError(f"{OTHER_BUILD}={named} is no file: run `make rebuild`, or unset it")
    return Path(named)


def build(context: Path, name: str, archive: Path, say: Say) -> None:
    """Builds the Dockerfile in `context` as the image `name`, into a docker archive. Raises LabError.

    It shares the layer cache with the product's image, and prunes nothing.
    """
    buildah.check_base(context / "Dockerfile")
    store = buildah.store(say)
    progress = Progress(f"image {name.rpartition('/')[2]}", say)
    with cache.locked(store.folder), work_folder() as work:
        store.build(name, context, progress, debian.configuration(work))
        store.export(name, archive)
        store.close()
    progress.done(f"{progress.title}: built in {progress.elapsed:.0f} s")


def clone(template: Path, target: Path) -> None:
    """Creates a separate containerd root at `target`, which must not exist. Raises LabError.

    Blobs and unpacked layers are immutable, so they are hard-linked to the template if both are on the same
    file system. containerd's databases are copied.
    """
    draft = target.with_name(target.name + ".new")
    remove_tree(draft)
    draft.parent.mkdir(parents=True, exist_ok=True)
    shared = template.stat().st_dev == draft.parent.stat().st_dev
    run(["cp", "-a", "--link" if shared else "--reflink=auto", str(template), str(draft)], timeout=600)
    for database in draft.glob("*/*.db"):
        own = database.with_suffix(".own")
        shutil.copy2(database, own)
        own.replace(database)
    draft.rename(target)


def _make(draft: Path, pause: Path, package: Path | None, say: Say) -> None:
    buildah.check_base(SIDECAR / "Dockerfile")
    store = buildah.store(say)
    progress = Progress("image gluster-stack:dev", say)
    images = {PRODUCT: draft / "gluster-stack.tar", PAUSE: draft / "pause.tar"}
    with cache.locked(store.folder), work_folder() as work:
        configuration = debian.configuration(work)
        if package:
            (work / "patched/out").mkdir(parents=True)
            shutil.copyfile(package, work / "patched/out/glusterfs.deb")
            store.build(PRODUCT, SIDECAR, progress, configuration, replaced={"patched": work / "patched"})
        else:
            # A tagged stage survives pruning, so it is not rebuilt when only the code changes.
            store.build(f"{PRODUCT}-patched", SIDECAR, progress, configuration, "patched")
            store.build(PRODUCT, SIDECAR, progress, configuration)
        store.build(PAUSE, _pause_context(work / "pause", pause), progress)
        for name, archive in images.items():
            progress.show("exporting")
            store.export(name, archive)
        store.prune()
        store.close()
    sidecars = csi_images.archives(say)  # only now, so that GlusterFS need not wait for their compiler
    progress.show("unpacking")
    fill(draft / "template", images, sidecars)
    progress.done(f"{progress.title}: built in {progress.elapsed:.0f} s")


def _pause_context(folder: Path, pause: Path) -> Path:
    folder.mkdir()
    shutil.copy2(pause, folder / "pause")
    (folder / "Dockerfile").write_text(PAUSE_DOCKERFILE)
    return folder


def fill(template: Path, images: dict[str, Path], sidecars: Path | None = None) -> None:
    """Creates a containerd root and unpacks the archives into it with a temporary containerd."""
    template.mkdir()
    with containerd(template) as ctr:
        for archive in images.values():
            run([*ctr, "images", "import", str(archive)], timeout=600)
        if sidecars:
            csi_images.install(ctr, sidecars)
        there = run([*ctr, "images", "ls", "-q"]).split()
    if absent := sorted(set(images) - set(there)):
        raise LabError(f"containerd imported {', '.join(there) or 'nothing'}, not {', '.join(absent)}")


@contextmanager
def containerd(root: Path) -> Iterator[list[str]]:
    """Runs containerd on `root` for the duration of the context, and yields the ctr command for it.

    It has its own mounts, state and socket, so it does not disturb any other containerd on the host.
    """
    with work_folder(Path("/run")) as state:
        config, socket, log = state / "config.toml", state / "sock", state / "log"
        config.write_text(_config(root, state))
        with log.open("wb") as output:
            process = subprocess.Popen(
                [*DIES_WITH_US, *OWN_MOUNTS, "containerd", "--config", str(config)],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                process_group=0,
            )
        ctr = ["ctr", "--address", str(socket), "--namespace", NAMESPACE]
        try:
            wait_for(
                "containerd answers",
                lambda: process.poll() is not None or ok([*ctr, "version"]),
                30,
                lambda: log.read_text()[-300:],
            )
            if process.poll() is not None:
                raise LabError(
                    f"containerd ended: {(log.read_text().strip().splitlines() or ['no word'])[-1]}"
                )
            yield ctr
        finally:
            _end(process)


def _end(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        process.terminate()
        try:
            process.wait(20)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def _config(root: Path, state: Path) -> str:
    disabled = [f"io.containerd.snapshotter.v1.{name}" for name in _SNAPSHOTTERS]
    disabled += [f"io.containerd.{name}" for name in _UNUSED]
    return f"""version = 2
root = "{root}"
state = "{state / "state"}"
disabled_plugins = [{", ".join(f'"{name}"' for name in disabled)}]
[grpc]
  address = "{state / "sock"}"
"""
