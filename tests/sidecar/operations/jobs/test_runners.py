"""When the runners end a Job."""

import time
from unittest.mock import Mock

import pytest
from gluster_sidecar.operations.jobs.helpers import HelperRunner
from gluster_sidecar.operations.jobs.runner import JobRunner
from gluster_sidecar.operations.orders import Outcome, argument


@pytest.mark.parametrize(("containers", "last"), [(["ours"], "Succeeded"), (["proxy", "ours"], "Running")])
def test_a_helper_gets_its_deadline_only_when_that_cannot_delete_its_log(monkeypatch, containers, last):
    """The kubelet reports the container's end before the pod's. An injected container keeps it running."""
    ended = {"terminated": {"exitCode": 0, "message": argument(Outcome(baseline="next"))}}
    status = {"phase": "Running", "containerStatuses": [{"name": "ours", "state": ended}]}
    pod = {"metadata": {}, "spec": {"containers": containers}, "status": status}
    monkeypatch.setattr(time, "sleep", lambda _: status.update(phase="Succeeded"))
    runner = HelperRunner(Mock(get=lambda *_: {"items": [pod]}), print)
    assert (runner.run("helper", "ours", {}), status["phase"]) == (Outcome(baseline="next"), last)


def test_ctrl_c_stops_a_job_whose_creation_is_not_answered_yet():
    source = Mock(create=Mock(side_effect=KeyboardInterrupt))
    job = {"metadata": {"name": "job"}, "spec": {"template": {"spec": {"containers": [{"name": "ours"}]}}}}
    with pytest.raises(KeyboardInterrupt):
        JobRunner(source, print).execute(job, print)
    assert source.merge.call_args[0][1]["spec"]["activeDeadlineSeconds"] == 1
