"""Formats samples in the Prometheus text format, using prometheus_client."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from prometheus_client import CollectorRegistry, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from gluster_sidecar.contract.metrics import METRICS, Samples


class _Collected(Collector):
    def __init__(self, samples: Samples) -> None:
        self._samples = samples

    def collect(self) -> Iterable[Metric]:
        return families(self._samples)


def text(samples: Samples) -> str:
    """Raises KeyError for a name that is not in `METRICS`, and ValueError for a wrong number of labels."""
    registry = CollectorRegistry()
    registry.register(_Collected(samples))
    return generate_latest(registry).decode()


def families(samples: Samples) -> Iterator[Metric]:
    found: dict[str, CounterMetricFamily | GaugeMetricFamily] = {}
    for (name, *labels), value in sorted(samples.items()):
        if name not in found:
            kind = CounterMetricFamily if name.endswith("_total") else GaugeMetricFamily
            found[name] = kind(name, METRICS[name].help, labels=METRICS[name].labels)
        if len(labels) != len(METRICS[name].labels):
            raise ValueError(f"{name} has the labels {METRICS[name].labels}, and not {labels}")
        found[name].add_metric(labels, value)
    yield from found.values()
