"""The alerts as a group of Prometheus' rules. Pure."""

from __future__ import annotations

import re
from typing import Any, Final

from gluster_sidecar.contract.metrics import METRICS

from gluster_stack.monitoring.alerts import ALERTS, Alert

RUNBOOKS: Final = "docs/runbooks"
GROUP: Final = "gluster-stack"
METRIC: Final = re.compile(rf"\b({'|'.join(METRICS)})\b({{?)")


def group(namespace: str = "", runbook_url: str = "") -> dict[str, Any]:
    """Returns the rule group for one storage cluster, or for all of them if `namespace` is empty."""
    return {"name": GROUP, "rules": [rule(alert, namespace, runbook_url) for alert in ALERTS]}


def rule(alert: Alert, namespace: str = "", runbook_url: str = "") -> dict[str, Any]:
    """`runbook_url` is the address of the folder `RUNBOOKS`. Without it, the alert has a path but no link."""
    page = f"{alert.name}.md"
    return {
        "alert": alert.name,
        "expr": within(alert.expression, namespace),
        "for": f"{alert.minutes}m",
        "labels": {"severity": str(alert.severity)},
        "annotations": {
            "summary": re.sub(r"{(\w+)}", r"{{ $labels.\1 }}", alert.meaning),
            "runbook": f"{RUNBOOKS}/{page}",
            **({"runbook_url": f"{runbook_url.rstrip('/')}/{page}"} if runbook_url else {}),
        },
    }


def within(expression: str, namespace: str) -> str:
    """Restricts the metrics in the expression to one namespace.

    >>> within('gluster_troubles{kind="x"} > gluster_volume_bricks', "a")
    'gluster_troubles{namespace="a",kind="x"} > gluster_volume_bricks{namespace="a"}'
    """
    if not namespace:
        return expression

    def narrow(found: re.Match[str]) -> str:
        return f'{found[1]}{{namespace="{namespace}"' + ("," if found[2] else "}")

    return METRIC.sub(narrow, expression)
