"""Which of several Jobs gets the lock. tests/integration/operator runs them against each other."""

import os
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from gluster_sidecar.cli.commands.job_templates import Template
from gluster_sidecar.common.kube import client
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract import driver_name
from gluster_sidecar.contract.changes import FOLDERS
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.errors import ApiError
from gluster_sidecar.operations.changes.errors import Refused
from gluster_sidecar.operations.jobs import lock
from gluster_sidecar.operations.jobs.operation import Operation, Patient
from gluster_sidecar.operations.orders import Outcome, Terms

from tests.integration.operator.rig.api_server import ApiServer
from tests.integration.operator.rig.clients import Api

FINISHED = {"status": {"conditions": [{"type": "Failed", "status": "True"}]}}


class Kubernetes(ApiServer):
    def __init__(self):
        super().__init__()
        self.storage, self.pauses, self.meanwhile = Patient("gluster", Api(self.request)), 0, lambda: None

    def start(self, name, *folders, phase="Running", namespace="gluster", **spec):
        job = Template({"labels": {}}, {"containers": [{}]}).locking(self.storage, folders).job(name, [])
        job["metadata"]["creationTimestamp"] = f"2030-01-01T00:00:{len(self.all('jobs')):02}Z"
        self.apply("jobs", namespace, name, job | {"spec": job["spec"] | spec})
        if phase:
            self.apply(
                "pods", namespace, f"{name}-pod", job["spec"]["template"] | {"status": {"phase": phase}}
            )
            self.apply("pods", namespace, f"{name}-pod", {"metadata": {"labels": {JOB_NAME_LABEL: name}}})

    def give(self, namespace, folder):
        csi = {"driver": driver_name("gluster"), "volumeAttributes": {"directory": folder}}
        spec = {"csi": csi, "claimRef": {"namespace": namespace, "name": "files"}}
        self.apply("persistentvolumes", None, folder, {"spec": spec, "status": {"phase": "Bound"}})

    def end(self, name):
        self.apply("jobs", "gluster", name, FINISHED)
        self.delete("pods", "gluster", f"{name}-pod")

    def take(self, name):
        self.host = f"{name}-pod"
        return lock.take(self.storage).job

    def sleep(self, seconds):
        self.pauses += seconds
        self.meanwhile()


@pytest.fixture
def kube(monkeypatch):
    kube = Kubernetes()
    monkeypatch.setattr(os, "uname", lambda: SimpleNamespace(nodename=kube.host))
    for module in ("lock", "operation"):
        clock = SimpleNamespace(sleep=kube.sleep, monotonic=lambda: kube.pauses)
        monkeypatch.setattr(f"gluster_sidecar.operations.jobs.{module}.time", clock)
    return kube


@pytest.mark.parametrize("phase", ["", "Pending", "Running"])
def test_the_later_job_gives_up_at_once(kube, phase):
    kube.give("shop", "team")
    kube.start("first", "team", phase=phase, namespace="shop")
    kube.start("second", "team/a")
    with pytest.raises(Refused, match="-n shop logs --follow job/first"):
        kube.take("second")
    assert kube.pauses == 0


def test_the_earlier_job_waits_for_that_but_never_joins_one_that_stays(kube):
    kube.start("first", "team")
    kube.start("second", "team")
    with pytest.raises(Refused, match="job/second"):
        kube.take("first")
    kube.meanwhile = lambda: kube.end("second")
    assert kube.take("first") == "first"


def test_other_folders_dry_runs_and_ended_pods_are_not_in_the_way(kube):
    kube.start("other", "teams")
    kube.start("dry")
    kube.start("ended", "team", phase="Failed")
    kube.start("ours", "team")
    assert (kube.take("ours"), kube.take("dry"), kube.pauses) == ("ours", "dry", 0)


def test_the_pod_of_a_deleted_job_keeps_the_lock_until_it_is_gone(kube):
    kube.start("first", "team")
    kube.delete("jobs", "gluster", "first")
    kube.start("second", "team")
    with pytest.raises(Refused, match=f"get pods -l {JOB_NAME_LABEL}=first"):
        kube.take("second")
    assert kube.pauses > 30


def test_a_job_that_others_cannot_see_does_nothing(kube):
    with pytest.raises(Refused, match="not that of an operation"):
        kube.take("by-hand")


def test_a_job_outlasts_a_restart_of_the_api_server_but_not_a_refusal(kube, monkeypatch):
    kube.start("ours", "team")
    answers = [(500, "no leader"), (503, "starting")]
    api = Api(lambda *call: answers.pop() if answers else kube.request(*call))
    monkeypatch.setattr(client.Api, "in_cluster", lambda _: api)
    kube.storage = Patient.of("gluster")
    assert (kube.take("ours"), kube.pauses) == ("ours", 2)
    answers.append((403, "forbidden"))
    with pytest.raises(Unavailable, match="forbidden"):
        kube.take("ours")


def test_a_long_command_of_a_recovery_is_repeated_when_its_connection_breaks(kube, monkeypatch):
    def output(*_):
        if kube.pauses:
            return "done"
        kube.pauses += 3600
        raise ApiError("the connection ended before the command did")

    monkeypatch.setattr(client.Api, "in_cluster", lambda _: Api(kube.request))
    monkeypatch.setattr("gluster_sidecar.common.kube.pod_exec.connect", Mock())
    monkeypatch.setattr("gluster_sidecar.common.kube.pod_exec.output", output)
    storage = replace(Patient.of("gluster"), may_execute=True)
    assert storage.execute("pod", "glusterd", ("rebuild",)) == "done"


def test_a_helper_keeps_the_lock_of_a_killed_operation_only_once_it_is_started(kube):
    kube.start("first-helper0", "team", phase="", suspend=True)
    kube.start("second", "team")
    kube.start("second-helper0", "team")
    assert kube.take("second") == "second"
    kube.apply("jobs", "gluster", "first-helper0", {"spec": {"suspend": False}})
    with pytest.raises(Refused, match="job/first-helper0"):
        kube.take("second")


def test_an_operation_removes_its_spare_helpers_and_those_of_operations_that_are_long_gone(kube):
    for name in ("killed-helper0", "slow-helper0", "slow", "new-helper0", "ours-helper1", "ours"):
        kube.start(name, name, phase="" if "helper" in name else "Running", suspend="helper" in name)
        if name.startswith(("killed", "slow")):
            kube.apply("jobs", "gluster", name, {"metadata": {"creationTimestamp": "2029-01-01T00:00:00Z"}})
    kube.take("ours")
    Operation(kube.storage, lock.take(kube.storage), Terms(), Outcome()).remove_unused()
    ended = [job["metadata"]["name"] for job in kube.all("jobs") if "activeDeadlineSeconds" in job["spec"]]
    assert ended == ["killed-helper0", "ours-helper1"]


def test_a_recovery_minds_only_another_and_keeps_all_changes_from_beginning(kube):
    for name in ("revert", "gluster-recovery-0-helper", "gluster-recovery-1", "gluster-recovery-1-helper"):
        kube.start(name, *["db"] * (name == "revert"))
    assert kube.take("gluster-recovery-1")
    for name in ("gluster-recovery-2", "restore"):
        kube.start(name, *["files"] * (name == "restore"))
        with pytest.raises(Refused, match="job/gluster-recovery-"):
            kube.take(name)
    kube.start("dry")
    assert (kube.take("gluster-recovery-1-helper"), kube.take("dry"), kube.pauses)[1:] == ("dry", 0)


@pytest.mark.parametrize("name", ["gluster-import-0-helper0", "gluster-recovery-0"])
def test_a_job_in_a_teams_namespace_locks_only_that_teams_folders(kube, name):
    kube.give("shop", "shop")
    kube.start(name, "", "bank", "shop", namespace="shop")
    kube.start("revert", "bank")
    assert kube.take("revert")
    kube.start("gluster-recovery-1")
    assert (kube.take("gluster-recovery-1"), kube.pauses) == ("gluster-recovery-1", 0)


def test_a_namesake_in_another_namespace_is_not_taken_for_a_job(kube):
    kube.give("abc", "abc")
    kube.start("first", "bank")
    kube.start("second", "bank")
    kube.start("first", namespace="shop")
    kube.start("second", "abc", namespace="abc")
    with pytest.raises(Refused, match="-n gluster logs --follow job/first"):
        kube.take("second")


def test_a_malformed_annotation_locks_nothing(kube):
    kube.start("other", namespace="shop")
    kube.apply("jobs", "shop", "other", {"metadata": {"annotations": {FOLDERS: "[" * 100_000}}})
    kube.start("ours", "team")
    assert kube.take("ours")
