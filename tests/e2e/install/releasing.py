"""buildah and cosign for the release command, such that they reach the lab's registry and no other."""

import shlex
import shutil
import subprocess

from lab import image_registry
from lab.tools import buildah, cosign, debian
from lab.trees import OWN_MOUNTS

REGISTRIES = f'{buildah.NO_REGISTRY}[[registry]]\nlocation = "{image_registry.NAME}"\ninsecure = true\n'


def programs(folder, store, address, network):
    """Fills the folder for the PATH. The registry has that address, in the network namespace of that name."""
    (hosts := folder / "hosts").write_text(f"127.0.0.1 localhost\n{address} {image_registry.HOST}\n")
    (folder / "registries.conf").write_text(REGISTRIES)
    own_hosts = [*OWN_MOUNTS, "sh", "-ec", f'mount --bind {hosts} /etc/hosts; exec "$@"', "-"]
    inside = ["nsenter", f"--net=/run/netns/{network}", *own_hosts, "env", f"no_proxy={image_registry.HOST}"]
    # buildah takes the lab's store, whose layers spare it the compilation of GlusterFS.
    words = store.buildah(f"--registries-conf={folder}/registries.conf")[len(OWN_MOUNTS) + 1 :]
    mounts = [f"--volume={source}:{target}:ro" for source, target in debian.configuration(folder)]
    variables = [
        f"{key}={buildah.environment()[key]}" for key in ("CONTAINERS_STORAGE_CONF", "BUILDAH_ISOLATION")
    ]
    builder = [
        *own_hosts,
        "env",
        f"no_proxy={image_registry.HOST}",
        *variables,
        shutil.which("buildah"),
        *words,
    ]
    scripts = {
        "buildah": f'[ "$1" != build ] || {{ shift; set -- build {shlex.join(mounts)} "$@"; }}\n'
        f'exec {shlex.join(builder)} "$@"',
        "cosign": f'exec {shlex.join(inside)} COSIGN_ALLOW_HTTP_REGISTRY=true {cosign.ensure(print)} "$@"',
    }
    for name, script in scripts.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)


def push_base(folder):
    """Puts the lab's stand-in for Debian's image into the registry, and returns its name with the digest."""
    name, digest = f"{image_registry.NAME}/debian:13-slim", folder / "digest"
    subprocess.run(
        [folder / "buildah", "push", f"--digestfile={digest}", debian.IMAGE, f"docker://{name}"], check=True
    )
    return f"{name}@{digest.read_text()}"
