"""The labels that Kubernetes recommends are on our objects, and in no selector."""

import json

from tests.stack.examples import app_labels
from tests.stack.recording import record_main, settings

THEIRS = {"app.kubernetes.io/instance": "prometheus"}


def selectors(value):
    if isinstance(value, list):
        return [found for item in value for found in selectors(item)]
    if isinstance(value, dict):
        own = [item for key, item in value.items() if key.lower().endswith("selector")]
        return own + selectors(list(value.values()))
    return []


def test_objects_have_them_and_selectors_do_not():
    config = settings(
        statusPage=True, scrubSchedule="@weekly", monitoring="prometheus-operator", monitoringLabels=THEIRS
    )
    requests = record_main(config).requests.values()
    objects = [one.object for one in requests if "metadata" in one.object]
    assert len(selectors(objects)) > 10
    assert "app.kubernetes.io" not in json.dumps(selectors(objects))
    for one in objects:
        wanted = app_labels("glusterfs-cluster") | (THEIRS if "monitoring" in one["apiVersion"] else {})
        assert one["kind"] == "Lease" or wanted.items() <= one["metadata"]["labels"].items(), one["kind"]
