"""Which Kubernetes cluster the stack talks to, and how."""

from collections.abc import Mapping
from typing import Any

Object = Mapping[str, Any]
