"""A real Prometheus scrapes the controller's metrics, and evaluates the dashboard and an alert."""

import pytest
from gluster_sidecar.common.system import exposition
from gluster_sidecar.common.system.http_server import serve_text
from gluster_sidecar.contract.claims import Entry, Report, State
from gluster_sidecar.csi.controller import report

from tests.monitoring import server
from tests.sidecar.csi.traffic_parts import connected
from tests.sidecar.world import START
from tests.waiting import wait_for

pytestmark = pytest.mark.tools
WRITTEN = "gluster_claim_written_bytes_total"


@pytest.fixture
def scraped(tmp_path):
    full = Report(START, 0, 0, 0, entries=(Entry("pvc-a", State.READY, "team/a", size=100, used=95),))
    with connected() as parts:
        controller = serve_text(
            0, lambda _: (200, exposition.text({**report.samples(full), **parts.collector.samples})), 0.01
        )
        target = {"targets": [f"127.0.0.1:{controller.server_port}"], "labels": {"namespace": "storage"}}
        with (
            controller,
            server.running(tmp_path, [{"job_name": "gluster", "static_configs": [target]}]) as made,
        ):
            yield parts, made
            controller.shutdown()


def test_the_dashboard_and_an_alert_name_the_pvc_also_after_a_reset(scraped):
    parts, prometheus = scraped

    def write(more, expected):
        parts.send(f"0 1 0 0 {more} pvc-a")
        parts.collect()
        by_claim = {("team", "a"): expected}
        wait_for("it is scraped", lambda: prometheus.query(WRITTEN, "claim_namespace", "claim") == by_claim)

    write(10**12, 10**12)
    parts.restart_holder()
    write(1000, 1000)
    assert 0 < prometheus.panel("Written by PVC", "storage")["team/a"] < 1000
    assert [*prometheus.panel("Requests by PVC and node", "storage")] == ["team/a on m1"]
    assert prometheus.panel("Nodes whose traffic is not known", "storage") == {"m2": 1}
    assert prometheus.panel("Written by PVC", "another") == {}
    wait_for("the alert fires", lambda: prometheus.firing("GlusterClaimNearlyFull"))
    assert prometheus.firing("GlusterClaimNearlyFull")[0].startswith("PVC a in namespace team is over 90 %")
