"""Every Job of ours runs on tainted storage machines and beside a service mesh."""

from unittest.mock import Mock

import pytest
from gluster_sidecar.cli.commands.imports.jobs import ImportJobs
from gluster_sidecar.cli.commands.job_templates import Template

from tests.stack.recording import CRON_JOB, DAEMON_SET, POD_TEMPLATE, record

TOLERATION = {"key": "storage", "operator": "Exists"}


@pytest.fixture(scope="module")
def jobs():
    stack = record(backup={"repository": "gs:bucket:/"}, scrub_schedule="@weekly", tolerations=[TOLERATION])
    cron = {name: stack.manifest(CRON_JOB, f"gluster-{name}") for name in ("backup", "rehearsal", "scrub")}
    client = stack.manifest(DAEMON_SET, "gluster-client")["spec"]["template"]["spec"]
    backups = Template(**cron["backup"]["spec"]["jobTemplate"]["spec"]["template"])
    return {
        **{name: cron_job["spec"]["jobTemplate"] for name, cron_job in cron.items()},
        "maintenance": {"spec": stack.manifest(POD_TEMPLATE, "gluster-maintenance")},
        "restore": backups.locking(Mock(), []).job("restore", []),
        "import": ImportJobs("pvc/old", "new", client, tolerations=(TOLERATION,)).measurement(),
    }


@pytest.mark.parametrize("kind", ["backup", "rehearsal", "scrub", "maintenance", "restore", "import"])
def test_a_job_has_the_tolerations_and_declines_proxies_and_autoscalers(jobs, kind):
    pod = jobs[kind]["spec"]["template"]
    assert pod["spec"]["tolerations"] == [TOLERATION]
    assert pod["metadata"]["labels"]["sidecar.istio.io/inject"] == "false"
    assert pod["metadata"]["annotations"]["linkerd.io/inject"] == "disabled"
    assert pod["metadata"]["annotations"]["karpenter.sh/do-not-disrupt"] == "true"
