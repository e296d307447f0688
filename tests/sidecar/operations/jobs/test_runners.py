"""When the runners end a Job, and what they make of answers that do not come."""

import time
from unittest.mock import Mock

import pytest
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.operations.jobs.helpers import HelperRunner
from gluster_sidecar.operations.jobs.runner import JobFailed, JobGoesOn, JobRunner
from gluster_sidecar.operations.orders import Outcome, argument

JOB = {"metadata": {"name": "job"}, "spec": {"template": {"spec": {"containers": [{"name": "ours"}]}}}}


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
    with pytest.raises(KeyboardInterrupt):
        JobRunner(source, print).execute(JOB, print)
    assert source.merge.call_args[0][1]["spec"]["activeDeadlineSeconds"] == 1


@pytest.mark.parametrize(("status", "kind"), [(0, JobGoesOn), (504, JobGoesOn), (403, Unavailable)])
def test_a_job_may_run_unless_its_creation_is_refused(status, kind):
    (error := Unavailable("no")).status = status
    with pytest.raises(Unavailable) as raised:
        JobRunner(Mock(create=Mock(side_effect=error)), print).execute(JOB, print)
    assert raised.type is kind


def with_broken_stream(code, **text):
    """A Job that has ended, and of whose log a stream gives only the first line."""
    container = {"name": "ours", "state": {"terminated": {"exitCode": code}}}
    status = {"phase": "Failed" if code else "Succeeded", "containerStatuses": [container]}
    pod = {"metadata": {"name": "pod"}, "spec": JOB["spec"]["template"]["spec"], "status": status}
    source = Mock(get=lambda *_: {"items": [pod]}, watch=lambda *_: [b"one\n", b"tw"], text=Mock(**text))
    return JobRunner(source, print)


def test_a_job_succeeds_only_with_its_whole_log():
    """A list of backups would lack the rest, and a recovery would not restore those."""
    lines = []
    with_broken_stream(0, return_value="one\ntwo\n").execute(JOB, lines.append)
    assert lines == ["one", "two"]


@pytest.mark.parametrize(("code", "kind"), [(0, JobGoesOn), (1, JobFailed)])
def test_a_log_that_cannot_be_read_fails_the_command(code, kind):
    with pytest.raises(kind):
        with_broken_stream(code, side_effect=Unavailable("error dialing backend")).execute(JOB, print)
