"""The real definitions of the custom objects that the stack declares. Only tests use them."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from lab.tools import go
from lab.tools.progress import Say

_MONITORING: Final = {
    "github.com/prometheus-operator/prometheus-operator": (
        "example/prometheus-operator-crd/monitoring.coreos.com_podmonitors.yaml",
        "example/prometheus-operator-crd/monitoring.coreos.com_prometheusrules.yaml",
    ),
    "github.com/GoogleCloudPlatform/prometheus-engine": (
        "charts/operator/crds/monitoring.googleapis.com_podmonitorings.yaml",
        "charts/operator/crds/monitoring.googleapis.com_rules.yaml",
    ),
}


def monitoring(say: Say) -> list[Path]:
    """Raises LabError."""
    source = go.SOURCES / "definitions"
    return [go.module(source, name, say) / file for name, files in _MONITORING.items() for file in files]
