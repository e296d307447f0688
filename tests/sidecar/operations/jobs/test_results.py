"""A command gets its Job's result from an object, and takes no missing one for empty.

The real programs of both sides run here, in one process.
"""

import hashlib
import io
import os
import sys
from contextlib import redirect_stdout
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from gluster_sidecar.cli.commands.backup.jobs import Jobs
from gluster_sidecar.cli.commands.job_templates import Template
from gluster_sidecar.cli.commands.operation import Watcher
from gluster_sidecar.common.kube import client
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import BACKUP
from gluster_sidecar.contract.backup import COMMAND
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.operations.backup import main as backup_job
from gluster_sidecar.operations.backup.catalog import Backup, Description
from gluster_sidecar.operations.changes import job
from gluster_sidecar.operations.jobs import lock
from gluster_sidecar.operations.jobs.operation import Operation, Patient, run_operation
from gluster_sidecar.operations.jobs.runner import JobFailed, TidyJobRunner
from gluster_sidecar.operations.orders import Terms

from tests.integration.operator.rig.api_server import ApiServer, merged
from tests.integration.operator.rig.clients import Api
from tests.stack.recording import CRON_JOB, record

DAY = datetime(2026, 3, 9, tzinfo=UTC)


class Kubernetes(ApiServer):
    """Runs `program` as soon as a Job is created."""

    namespace = "gluster"

    def __init__(self, patch, folder):
        super().__init__()
        self.patch, self.message, self.log = patch, folder / "message", b""
        self.program, self.backups, self.interrupts = backup_job.main, [], False
        self.storage = Patient(self.namespace, Api(self.request))
        self.merge = self.storage.merge

    def request(self, method, path, query, body):
        if len(str((body or {}).get("metadata", {}).get("annotations"))) > 256 << 10:
            return 422, "Too long"
        return super().request(method, path, query, body)

    def create(self, path, body):
        name, pod = body["metadata"]["name"], body["spec"]["template"]
        (container,) = pod["spec"]["containers"]
        self.apply("jobs", self.namespace, name, body)
        self.message.write_text("")
        with self.patch.context() as patch, redirect_stdout(io.StringIO()) as log:
            patch.setattr(os, "environ", {it["name"]: it.get("value", "") for it in container["env"]})
            patch.setattr(sys, "argv", container["args"][2:])
            code = self.program()
        self.log = log.getvalue().encode()
        ended = {"terminated": {"exitCode": code, "message": self.message.read_text()}}
        containers = [{"name": container["name"], "state": ended}]
        status = {"phase": "Failed" if code else "Succeeded", "containerStatuses": containers}
        own = {"metadata": {"labels": {JOB_NAME_LABEL: name}}, "status": status}
        self.apply("pods", self.namespace, name, merged(pod, own))

    def source(self):
        return SimpleNamespace(
            namespace=self.namespace,
            get=self.storage.get,
            merge=self.merge,
            create=self.create,
            text=lambda *_: self.log.decode(),
            watch=self._watch,
        )

    def _watch(self, *_):
        if self.interrupts:
            self.interrupts = False
            raise KeyboardInterrupt
        return self.log.splitlines(keepends=True)


@pytest.fixture(scope="module")
def cron_job():
    return record(backup={"repository": "gs:bucket:/"}).manifest(CRON_JOB, BACKUP)["spec"]


@pytest.fixture
def kube(monkeypatch, tmp_path, cron_job):
    kube = Kubernetes(monkeypatch, tmp_path)
    kube.apply("cronjobs", kube.namespace, BACKUP, {"spec": cron_job})
    repository = SimpleNamespace(open=lambda: kube.backups)
    monkeypatch.setattr(backup_job.Job, "_repository", lambda _: repository)
    monkeypatch.setattr(backup_job.Cluster, "claims", lambda _: [])
    monkeypatch.setattr(client.Api, "in_cluster", lambda _: Api(kube.request))
    monkeypatch.setattr(job, "TERMINATION_LOG", kube.message)
    monkeypatch.setattr("signal.signal", lambda *_: None)
    monkeypatch.setattr(lock, "take", lambda _: None)
    monkeypatch.setattr(Operation, "remove_unused", lambda _: None)
    return kube


def backup(number, title):
    """Its label cannot be compressed, so that a few hundred fill a result."""
    noise = hashlib.shake_128(str(number).encode())
    claim = Description(title, labels={"noise": noise.hexdigest(1000)})
    return Backup(noise.hexdigest(32), DAY + timedelta(hours=number), claim, True)


@pytest.mark.parametrize("of_one", [False, True])
def test_a_list_that_no_object_can_hold_arrives_whole(kube, of_one):
    kube.backups = [backup(n, "shop/files" if of_one else f"shop/files-{n:03}") for n in range(300)]
    listed = Jobs(kube.source(), print).listed(*["--claim=shop/files"] * of_one)
    assert [entry.backup for entry in listed] == kube.backups
    assert len(kube.all("jobs")) == 2


def test_an_empty_list_is_a_result_and_a_missing_one_is_not(kube):
    assert Jobs(kube.source(), print).listed() == []
    kube.program = lambda: 0
    with pytest.raises(JobFailed, match="has ended without a result"):
        Jobs(kube.source(), print).listed()


def test_a_job_refuses_a_command_that_would_look_for_the_list_in_the_log(kube):
    template = Template.of_backups(kube.source())
    body = template.job("list", [*COMMAND, "list"])
    body["spec"]["template"]["spec"]["containers"][0]["env"] = template.spec["containers"][0]["env"]
    with pytest.raises(JobFailed, match="command is of an earlier release"):
        Jobs(kube.source(), print).execute(body, print)


def test_a_storage_whose_jobs_publish_no_result_is_only_backed_up(kube):
    pod = {"spec": {"containers": [{"name": "backup", "volumeMounts": []}]}}
    kube.apply("cronjobs", kube.namespace, BACKUP, {"spec": {"jobTemplate": {"spec": {"template": pod}}}})
    with pytest.raises(Unavailable, match="the storage runs an earlier release"):
        Jobs(kube.source(), print).listed()
    assert kube.all("jobs") == []
    kube.program, lines = lambda: print("FAILED: the store is full") or 1, []
    with pytest.raises(JobFailed):
        Jobs(kube.source(), lines.append).run("backup", [])
    assert lines == ["FAILED: the store is full"]


def operate(kube, lines):
    watcher = Watcher(TidyJobRunner(kube.source(), lines.append))
    with watcher.summing_up():
        watcher.run(lambda _: Template.of_backups(kube.source()).job("revert", ["a", "b", "c"]))
    return watcher


def setting_aside(error=None):
    def work(operation):
        operation.outcome.has_begun, operation.outcome.asides = True, ("pvc-aside-1",)
        job.say("{}")
        if error:
            raise error

    return lambda: run_operation(Terms(), work)


def test_a_line_of_the_log_is_shown_and_never_taken_for_the_outcome(kube):
    kube.program, lines = setting_aside(), []
    assert operate(kube, lines).outcome.asides == ("pvc-aside-1",)
    assert lines[0] == "{}"


def test_a_failure_comes_once_and_with_the_way_back(kube):
    kube.program, lines = setting_aside(OSError("it broke")), []
    with pytest.raises(JobFailed, match=r"^it broke\. .* claims undo pvc-aside-1"):
        operate(kube, lines)
    assert lines == ["{}"]


@pytest.mark.parametrize(("program", "asides"), [(setting_aside(job.Stopped()), 1), (lambda: 137, 0)])
def test_after_ctrl_c_a_job_without_a_result_may_have_begun(kube, program, asides):
    kube.program, kube.interrupts, lines = program, True, []
    with pytest.raises(KeyboardInterrupt):
        operate(kube, lines)
    assert lines[0].startswith("A PVC may be half changed")
    assert sum("claims undo pvc-aside-1" in line for line in lines) == asides


def test_a_job_that_cannot_store_its_result_fails(kube, monkeypatch):
    monkeypatch.setattr(client.Api, "in_cluster", lambda _: Api(lambda *_: (403, "Forbidden")))
    kube.program = setting_aside()
    with pytest.raises(JobFailed, match=r"it has finished, but cannot store its result: .*Forbidden"):
        operate(kube, [])
