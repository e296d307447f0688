"""The Kubernetes API. `client` is for our pods, and `connection` for a workstation. Commands use either
through `access`."""

from typing import Any

Object = dict[str, Any]
