"""The TLS context of a Kubernetes client."""

from __future__ import annotations

import ssl
from pathlib import Path


def client_context(authorities: Path | str | None) -> ssl.SSLContext:
    """Returns a context that trusts that file, or else the system's authorities. Threads may share it."""
    context = ssl.create_default_context(cafile=authorities)
    # Python 3.13 checks certificates more strictly than Kubernetes' own clients. For example, it requires
    # a key identifier that the authorities of older clusters omit.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.set_alpn_protocols(["http/1.1"])
    # urllib3 repeats that call for each connection, which frees a list that another thread may be copying.
    context.set_alpn_protocols = lambda alpn_protocols: None  # type: ignore[method-assign]
    return context
