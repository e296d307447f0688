"""What a cluster's Prometheus gets."""

from __future__ import annotations

import pytest
from gluster_sidecar.contract.volume_options import LATENCY

from gluster_stack.monitoring import rules
from gluster_stack.monitoring.alerts import ALERTS
from tests.stack.examples import container, template
from tests.stack.recording import MAP, Recording, arguments, record_main, settings

OPERATOR = (
    "kubernetes:monitoring.coreos.com/v1:PodMonitor",
    "kubernetes:monitoring.coreos.com/v1:PrometheusRule",
)
GOOGLE = (
    "kubernetes:monitoring.googleapis.com/v1:PodMonitoring",
    "kubernetes:monitoring.googleapis.com/v1:Rules",
)


def record(monitoring: str) -> Recording:
    found = record_main(settings(monitoring=monitoring, monitoringLabels={"release": "metrics"}))
    assert not found.refusal, found.refusal
    return found


def test_no_custom_resources_are_created_by_default() -> None:
    kinds = {request.type for request in record_main(settings()).requests.values()}
    assert not [kind for kind in kinds if "monitoring" in kind]


@pytest.mark.parametrize(
    ("way", "kinds", "endpoints"),
    [("prometheus-operator", OPERATOR, "podMetricsEndpoints"), ("google", GOOGLE, "endpoints")],
)
def test_the_pods_are_scraped_and_the_alerts_are_of_this_cluster(
    way: str, kinds: tuple[str, str], endpoints: str
) -> None:
    recording = record(way)
    pods, alerts = (recording.manifest(kind, "gluster") for kind in kinds)
    selected = pods["spec"]["selector"]["matchLabels"].items()
    for node in (1, 1001):
        assert selected <= template(recording, node)["metadata"]["labels"].items()
    (endpoint,) = pods["spec"][endpoints]
    ports = [port["name"] for port in container(recording, "sidecar")["ports"]]
    assert endpoint["port"] in ports
    (group,) = alerts["spec"]["groups"]
    assert [rule["alert"] for rule in group["rules"]] == [alert.name for alert in ALERTS]
    for rule in group["rules"]:
        assert rule["expr"].count('namespace="gluster"') >= 1, rule["alert"]
    for found in (pods, alerts):
        assert found["metadata"]["labels"].items() >= {"release": "metrics"}.items()
        assert found["metadata"]["namespace"] == "gluster"


def test_alerts_come_once_the_cluster_is_complete() -> None:
    recording = record("google")
    settled = next(r.urn for r in recording.of(MAP) if r.object["metadata"]["name"] == "gluster-settled")
    assert settled in recording.before(recording.of(GOOGLE[1])[0].urn)


def test_each_metric_in_an_expression_is_scoped_to_the_namespace() -> None:
    for alert in ALERTS:
        narrowed = rules.within(alert.expression, "storage")
        assert narrowed.count('{namespace="storage"') == len(rules.METRIC.findall(alert.expression))


def test_each_alert_links_to_its_runbook_if_the_address_is_set() -> None:
    recording = record_main(settings(monitoring="google", runbookUrl="https://git.example/runbooks/"))
    (group,) = recording.manifest(GOOGLE[1], "gluster")["spec"]["groups"]
    links = [rule["annotations"]["runbook_url"] for rule in group["rules"]]
    assert links == [f"https://git.example/runbooks/{alert.name}.md" for alert in ALERTS]
    assert "runbook_url" not in rules.rule(ALERTS[0])["annotations"]


def test_the_profile_is_on_only_if_latency_is_measured() -> None:
    assert (
        arguments(measure_latency=True).options().items() - arguments().options().items() == LATENCY.items()
    )
