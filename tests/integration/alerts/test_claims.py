"""A claim that really fills up fires its alert, and the runbook's remedy ends it."""

import pytest
from gluster_sidecar.csi.controller import report
from gluster_sidecar.csi.controller.cluster import User

from tests.integration.alerts.prometheus import Prometheus
from tests.integration.claims.provisioned import MIB, claims_on

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_a_nearly_full_claim(tmp_path):
    with claims_on(tmp_path, "1x3") as claims:
        claim = claims.new(10 * MIB)

        class OfController(Prometheus):
            def _scrape(self):
                volumes = {claim.id: User("team/files", True)}
                found = report.report(report.Sources(claims.provisioner, claims.recount(), 7, volumes, None))
                labels = 'namespace="default",claim_namespace="team",claim="files"'
                return {
                    f"{key[0]}{{{labels}}}": value for key, value in report.samples(found).items() if key[1:]
                }

        prometheus, no_sidecar = OfController(claims.pool), ["GlusterMetricsMissing"]
        (claims.path(claim) / "file").write_bytes(b"x" * 8 * MIB)
        prometheus.fires(may=no_sidecar)
        (claims.path(claim) / "more").write_bytes(b"x" * MIB)
        prometheus.fires("GlusterClaimNearlyFull", may=no_sidecar)
        claims.provisioner.expand(claim.id, 20 * MIB)
        prometheus.fires(may=no_sidecar)
