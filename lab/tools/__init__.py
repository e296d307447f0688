"""Finds, fetches or builds the lab's programs, once each, and keeps them in the user's cache."""

from __future__ import annotations

import shutil
from dataclasses import dataclass
from pathlib import Path

from lab.errors import LabError
from lab.tools import apt, cache, engine, kubernetes, programs
from lab.tools.progress import Say
from lab.tools.together import begin


@dataclass(frozen=True)
class Tools:
    """The path of each program. Cached programs are kept for a day after their last use."""

    cache: Path
    """The folder that all but Debian's programs are in."""
    etcd: Path
    kube: Path
    """Runs the Kubernetes program, or CoreDNS, that its first argument names. Each is also beside it."""
    pause: Path
    """The statically linked program that runs in a pod's sandbox."""
    attacher: Path
    """Kubernetes' own csi-attacher."""
    resizer: Path
    """Kubernetes' own csi-resizer."""
    pulumi: Path
    pulumi_origin: engine.Origin
    language_exec: Path | None
    """Pulumi's `pulumi-language-python-exec` for the stand-in language host; None with the real host."""


def ensure(say: Say) -> Tools:
    """Obtains the missing programs and reports progress. Raises LabError."""
    apt.ensure(say)
    etcd = shutil.which("etcd")
    if etcd is None:
        raise LabError("etcd is not on the PATH: `apt-get install etcd-server`")
    building, fetching = begin(lambda: programs.csi(say)), begin(lambda: kubernetes.ensure(say))
    pulumi, kube, csi = engine.ensure(say), fetching.result(), building.result()
    return Tools(
        cache=cache.root(),
        etcd=Path(etcd),
        kube=kube / "kube",
        pause=programs.pause(say),
        attacher=csi / "csi-attacher",
        resizer=csi / "csi-resizer",
        pulumi=pulumi.program,
        pulumi_origin=pulumi.origin,
        language_exec=pulumi.language_exec,
    )
