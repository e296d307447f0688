"""Custom resources by which a cluster's Prometheus scrapes the sidecars and evaluates the alerts."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Final

import pulumi
from gluster_sidecar.contract import CONTROLLER
from pulumi_kubernetes.apiextensions import CustomResource
from pulumi_kubernetes.meta import v1 as meta

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.monitoring import rules
from gluster_stack.resources.common import depending
from gluster_stack.resources.pod import HEALTH

NAME: Final = "gluster"
SCRAPED: Final[Mapping[str, str]] = {"port": HEALTH, "path": "/metrics", "interval": "30s"}


def declare_monitoring(
    name: str, args: GlusterClusterArgs, after: Sequence[pulumi.Resource], opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """`after`: the resources that mark the cluster as complete. No alert should fire before that."""
    own = depending(opts, *after)
    return tuple(
        CustomResource(
            f"{name}-{kind.lower()}{suffix}",
            api_version=version,
            kind=kind,
            metadata=meta.ObjectMetaArgs(
                name=NAME + suffix,
                namespace=args.namespace,
                # A Prometheus may select by `app.kubernetes.io/*`, so the user's values win there.
                labels={
                    **layout.cluster_labels(args.cluster_name),
                    **args.monitoring_labels,
                    **layout.cluster_selector(args.cluster_name),
                },
            ),
            spec=spec,
            opts=own,
        )
        for suffix, objects in (("", _objects(args)), ("-claims", _of_controller(args)))
        for version, kind, spec in objects
    )


def _of_controller(args: GlusterClusterArgs) -> list[tuple[str, str, dict[str, Any]]]:
    """Returns the object that scrapes the sidecars, with the controller's pod in their place."""
    selector = {"matchLabels": layout.workload_selector(args.cluster_name, CONTROLLER)}
    scrapers = _objects(args)[:1] if args.provisioning else ()
    return [(version, kind, {**spec, "selector": selector}) for version, kind, spec in scrapers]


def _objects(args: GlusterClusterArgs) -> tuple[tuple[str, str, dict[str, Any]], ...]:
    """Returns the API version, kind and spec of each object."""
    pods = {"selector": {"matchLabels": layout.storage_selector(args.cluster_name, args.environment)}}
    group = rules.group(args.namespace, args.runbook_url)
    match args.monitoring:
        case "prometheus-operator":
            version = "monitoring.coreos.com/v1"
            return (
                (version, "PodMonitor", {**pods, "podMetricsEndpoints": [dict(SCRAPED)]}),
                (version, "PrometheusRule", {"groups": [group]}),
            )
        case "google":
            version = "monitoring.googleapis.com/v1"
            return (
                (version, "PodMonitoring", {**pods, "endpoints": [dict(SCRAPED)]}),
                # Up to release 0.15, Google's definition requires the interval.
                (version, "Rules", {"groups": [{**group, "interval": "1m"}]}),
            )
    return ()
