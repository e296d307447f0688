"""Runs `kubectl gluster` on a pool. A pool has no kubelet, so `kubectl exec` enters the machine itself."""

from __future__ import annotations

import os
import shlex
import subprocess
import sys

from tests.integration.machines import HUB, ROOT
from tests.integration.pool import Pool


def kubectl_gluster(pool: Pool, *words: str, status: int | None = 0) -> str:
    """Returns the output. Raises AssertionError unless the exit code is `status`; None accepts any."""
    program = pool.folder / "bin/kubectl"
    program.parent.mkdir(exist_ok=True)
    program.write_text(_kubectl(pool))
    program.chmod(0o755)
    path = f"{program.parent}:{os.environ['PATH']}"
    namespace = () if words[0] == "replay" else ("-n", "default")
    done = subprocess.run(
        [sys.executable, "-m", "gluster_sidecar.cli", *words, *namespace],
        env={**os.environ, "PYTHONPATH": str(ROOT / "sidecar"), "PATH": path},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
        timeout=300,
    )
    assert status in (None, done.returncode), f"{' '.join(words)}: {done.stdout}{done.stderr}"
    return done.stdout


def _kubectl(pool: Pool) -> str:
    """Returns a script that handles `exec --namespace=N POD --container=C -- COMMAND...`, as `kube.access`
    calls it, and passes everything else to the real `kubectl`."""
    on = sorted(int(name[1:]) for name in pool.processes if name[1:].isdecimal())
    machines = "\n".join(
        f'  {pool.pod_name(node)}) exec nsenter {shlex.join(pool.into(node))} "$@" ;;' for node in on
    )
    return f"""#!/bin/sh
if [ "$1" = exec ]; then
  export KUBERNETES_SERVICE_HOST={HUB} KUBERNETES_SERVICE_PORT=6443
  pod=$3
  if [ "$5" = --stdin ]; then shift 6; else exec </dev/null; shift 5; fi
  case "$pod" in
{machines}
  esac
  echo "no machine runs $pod" >&2
  exit 1
fi
exec {shlex.join(pool.kubectl_program())} "$@"
"""
