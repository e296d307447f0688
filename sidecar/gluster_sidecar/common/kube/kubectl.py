"""Runs `kubectl` on an operator's workstation, for the stack and for `kubectl gluster`.

Avoids `system.processes.run`, which needs system features that macOS lacks. It would also take the terminal
away from a credential plugin that prompts for a password.
"""

from __future__ import annotations

import itertools
import json
import subprocess
import threading
from collections.abc import Callable, Sequence
from urllib.parse import urlsplit

from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

from . import Object


def run_kubectl(
    command: Sequence[str], seconds: float, error_type: type[Exception], *, stdin: str | None = None
) -> str:
    """Returns the output, or raises `error_type` with one line. Without `stdin`, kubectl inherits ours."""
    try:
        with subprocess.Popen(
            command,
            stdin=None if stdin is None else subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            close_fds=False,  # or Python forks on macOS, and Pulumi's gRPC warns of forks
        ) as process:
            try:
                output, errors = process.communicate(stdin.encode() if stdin else None, seconds)
            except subprocess.TimeoutExpired:
                process.kill()
                raise error_type(f"kubectl has not answered for {round(seconds, 1):g} s") from None
    except OSError as error:
        raise error_type(f"kubectl cannot be started: {error.strerror}") from error
    if process.returncode != 0:
        lines = errors.decode(errors="replace").strip().splitlines() or [f"status {process.returncode}"]
        raise error_type(f"kubectl: {lines[-1]}")
    return output.decode(errors="replace")


class RawRequests:
    """Addresses `--raw` requests to a server whose URL may have a path, as it does behind Rancher.

    kubectl drops that path before 1.34, and keeps it from then on. All versions agree if the path moves from
    the server into the request.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._cluster: Object | None = None

    def arguments(
        self, path: str, flags: Sequence[str], run: Callable[[tuple[str, ...]], str]
    ) -> tuple[str, ...]:
        """Returns what follows kubectl's verb. `run` calls kubectl with `flags`, to read the kubeconfig."""
        with self._lock:
            if self._cluster is None:
                self._cluster = _selected_cluster(run(("config", "view", "--output=json")), flags)
        server = urlsplit(self._cluster.get("server", ""))
        if not (server.netloc and (prefix := server.path.rstrip("/"))):
            return "--raw", path
        return (
            *("--raw", prefix + path),
            f"--server={server.scheme}://{server.netloc}",
            f"--tls-server-name={self._cluster.get('tls-server-name', '')}",  # --server resets it
        )


def _selected_cluster(kubeconfig: str, flags: Sequence[str]) -> Object:
    """Empty if there is none: kubectl then uses its pod's service account, or says what is wrong."""
    words = [word for flag in flags for word in flag.split("=", 1)]
    values = dict(itertools.pairwise(words))
    try:
        config = json.loads(kubeconfig)
        contexts = {entry["name"]: entry["context"] for entry in config["contexts"] or ()}
        clusters: dict[str, Object] = {entry["name"]: entry["cluster"] for entry in config["clusters"]}
        context = values.get("--context") or config["current-context"]
        return clusters[values.get("--cluster") or contexts[context]["cluster"]]
    except MALFORMED_OBJECT_ERRORS:
        return {}
