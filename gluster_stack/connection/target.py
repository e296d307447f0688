"""Which Kubernetes cluster the stack talks to, by Pulumi's usual settings.

An explicit provider reads no configuration itself, and the program must reach the provider's cluster.
"""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from typing import Final

import pulumi
from pulumi.runtime import config as runtime_config

NAMESPACE: Final = "kubernetes"
KEYS: Final = ("context", "cluster", "kubeconfig")


def is_secret(key: str) -> bool:
    return runtime_config.is_config_secret(key) or key in runtime_config.get_config_secret_keys_env()


@dataclass(frozen=True, slots=True)
class Target:
    context: str | None = None
    cluster: str | None = None
    kubeconfig: str = field(default="", repr=False)
    """The path or the content of one file. If empty, kubectl's rules apply, `$KUBECONFIG` among them."""

    @staticmethod
    def of(context: str | None = None) -> Target:
        """Reads the stack's `kubernetes:` settings. A `context` that is given wins over theirs."""
        get = pulumi.Config(NAMESPACE).get
        return Target(context or get("context") or None, get("cluster") or None, get("kubeconfig") or "")

    @property
    def file(self) -> str | None:
        """The kubeconfig's path, or None if it is given as content. The provider decides it this way."""
        path = os.path.expanduser(self.kubeconfig)
        return path if os.path.exists(path) else None
