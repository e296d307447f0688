"""The Kubernetes API. `client` is for pods, and `access` for commands, which may only have `kubectl`."""

from typing import Any

Object = dict[str, Any]
