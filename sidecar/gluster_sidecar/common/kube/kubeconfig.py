"""Finds a workstation's cluster and credentials with the official client.

Where that client differs from kubectl and from Pulumi's provider, this follows them: all three must reach the
same cluster as the same user.
"""

from __future__ import annotations

import logging
import os
import ssl
import sys
import tempfile
from contextlib import redirect_stdout
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, Final

import yaml
from kubernetes.client import Configuration
from kubernetes.config import ConfigException, incluster_config, kube_config

from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS, ApiError

from .proxy import Proxy, choose
from .tls import client_context

RENEWAL_PAUSE: Final = timedelta(seconds=30)
LOAD_ERRORS: Final = (ConfigException, yaml.YAMLError, OSError, *MALFORMED_OBJECT_ERRORS)


@dataclass(frozen=True, slots=True)
class Login:
    configuration: Configuration
    tls: ssl.SSLContext
    namespace: str
    proxy: Proxy | None
    impersonation: tuple[tuple[str, str], ...] = ()
    """The headers for the kubeconfig's `as`, which the client ignores."""


def load(
    *, file: str | None = None, content: str = "", context: str | None = None, cluster: str | None = None
) -> Login:
    """Reads `content`, `file`, `$KUBECONFIG` or `~/.kube/config`, whichever comes first. A pod without any
    has its service account. Raises ApiError."""
    paths = (os.environ.get("KUBECONFIG") or "~/.kube/config").split(os.pathsep)
    try:
        if content:
            return _login(yaml.safe_load(content), context, cluster)
        files = [Path(file)] if file else [Path(path).expanduser() for path in paths if path]
        if files := [path for path in files if (file or path.exists()) and path.read_text().strip()]:
            merger: Any = kube_config.KubeConfigMerger(os.pathsep.join(map(str, files)))
            # The client would take the last file's.
            current = (config.get("current-context") for config in merger.config_files.values())
            return _login(merger.config, context or next(filter(None, current), None), cluster, merger)
        if "KUBERNETES_SERVICE_HOST" in os.environ and not (file or context):
            return _service_account()
    except LOAD_ERRORS as error:
        # PyYAML would quote the line, which may hold a token.
        why = "it is not valid YAML" if isinstance(error, yaml.YAMLError) else " ".join(str(error).split())
        raise ApiError(f"the kubeconfig cannot be used: {why}") from error
    raise ApiError(f"there is no kubeconfig in {file or os.pathsep.join(paths)}; set KUBECONFIG")


def _login(config: Any, context: str | None, cluster: str | None, merger: Any = None) -> Login:
    if not (context or (not merger and config.get("current-context"))):
        raise ConfigException("it has no current context; run `kubectl config use-context NAME`")
    configuration = Configuration()
    # The client writes keys to files, and would leave them behind after a signal.
    with tempfile.TemporaryDirectory() as private:
        loader: Any = _Loader(  # type: ignore[no-untyped-call]
            config,
            context,
            config_base_path=None,
            config_persister=merger and merger.save_changes,
            temp_file_path=private,
        )
        if cluster:
            loader.current_context["context"]["cluster"] = cluster
            loader.set_active_context(context)
        loader.load_and_set(configuration)
        tls = _tls(configuration)
    user = loader._user.value if loader._user else {}
    headers = [("Impersonate-User", user.get("as")), ("Impersonate-Uid", user.get("as-uid"))]
    headers += [("Impersonate-Group", group) for group in user.get("as-groups") or ()]
    namespace = loader.current_context["context"].get("namespace") or "default"
    proxy = choose(configuration.host, loader._cluster.safe_get("proxy-url"), os.environ)
    return Login(configuration, tls, namespace, proxy, tuple((key, value) for key, value in headers if value))


def _service_account() -> Login:
    incluster_config.load_incluster_config(configuration := Configuration())
    namespace = Path(incluster_config.SERVICE_TOKEN_FILENAME).with_name("namespace").read_text()
    proxy = choose(configuration.host, None, os.environ)
    return Login(configuration, _tls(configuration), namespace.strip(), proxy)


def _tls(configuration: Configuration) -> ssl.SSLContext:
    tls = client_context(configuration.ssl_ca_cert)
    if not configuration.verify_ssl:
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    if configuration.cert_file:
        tls.load_cert_chain(configuration.cert_file, configuration.key_file)
    return tls


class _Loader(kube_config.KubeConfigLoader):
    def _load_from_exec_plugin(self) -> bool:
        """The client only logs a plugin's failure, and goes on without credentials. And it gives the plugin
        the terminal only if standard output is one, which it is not in `status | less`."""
        user: Any = self._user
        if "exec" not in user:
            return False
        complaints: list[str] = []

        def keep(record: logging.LogRecord) -> bool:
            complaints.append(record.getMessage())
            return False

        logging.root.addFilter(keep)
        try:
            with redirect_stdout(sys.stderr):
                if super()._load_from_exec_plugin():  # type: ignore[no-untyped-call]
                    self._postpone_renewal()
                    return True
        finally:
            logging.root.removeFilter(keep)
        # On a terminal, the plugin has given its reason itself.
        why = "; log in again, or install it" if sys.stderr.isatty() else f": {' '.join(complaints)}"
        raise ConfigException(f"its credential plugin {user['exec']['command']} has failed{why}")

    def _postpone_renewal(self) -> None:
        """Keeps a valid token for at least `RENEWAL_PAUSE`. The client renews one in its last five minutes,
        and a plugin with a cache returns the same one, so it would run for each request."""
        if expiry := getattr(self, "expiry", None):
            soonest = min(expiry, datetime.now(UTC) + RENEWAL_PAUSE)  # noqa: TID251
            self.expiry = max(expiry, soonest + kube_config.EXPIRY_SKEW_PREVENTION_DELAY)
