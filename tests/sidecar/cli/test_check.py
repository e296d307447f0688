"""The judgements of `kubectl gluster check`. tests/engine and tests/e2e run it on real clusters."""

import itertools
import os
import subprocess
import sys
from types import SimpleNamespace
from unittest.mock import DEFAULT, Mock

import pytest
from gluster_sidecar.cli.__main__ import main
from gluster_sidecar.cli.commands.check import clocks, file_checks, probe, requirements, storage
from gluster_sidecar.cli.commands.check.pods import ProbePod
from gluster_sidecar.cli.commands.check.results import (
    Check,
    attempt,
    conclusion,
    failed,
    lines,
    not_checked,
    passed,
)
from gluster_sidecar.cli.commands.check.sandbox import Sandbox
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.model.disk_usage import Usage

from tests.sidecar.status import states
from tests.sidecar.status.states import with_disk


def answering(**response):
    return SimpleNamespace(get=lambda *_: response)


def local_pod(folder, timeout=60):
    """Runs the real probe, with `folder` in place of the PVC."""

    def execute(pod, container, command, seconds):
        words = [word.replace("/files", str(folder)) for word in command[2:]]
        return subprocess.check_output([sys.executable, "-IS", probe.__file__, *words], timeout=60)

    folder.mkdir(exist_ok=True)
    sandbox = Sandbox(SimpleNamespace(execute=execute), None, timeout)
    return ProbePod(sandbox, folder.name, "pod")


@pytest.mark.parametrize(
    ("version", "outcome"),
    [("v1.29.15", "failed"), ("v1.30.3-eks-1", "passed"), ("v1.100.0+k3s1", "passed"), ("", "not-checked")],
)
def test_the_version_of_kubernetes(version, outcome):
    api = answering(gitVersion=version)
    assert attempt(Check.KUBERNETES, lambda: requirements.kubernetes(api)).outcome == outcome


def test_services_must_have_ipv4_first():
    assert requirements.network(answering(spec={"ipFamilies": ["IPv6", "IPv4"]}), []).outcome == "failed"


def test_snapshots_are_optional():
    result = requirements.snapshot_api(answering(groups=[]))
    assert (result.outcome, conclusion([result])[0]) == ("not-checked", 0)


def test_a_class_of_folders_passes_with_a_warning():
    api = answering(items=[{"metadata": {"name": "standard"}, "provisioner": "rancher.io/local-path"}])
    result = requirements.disk_class(api, "standard")
    assert result.has_passed
    assert "evicts pods below 15 %" in result.advice


def test_the_storage_must_be_healthy():
    outcomes = [storage.health(state()).outcome for state in (states.healthy, states.outage, states.api_away)]
    assert outcomes == ["passed", "failed", "not-checked"]


def test_a_storage_that_needs_an_operator_fails_with_the_cause():
    assert "storage node 3: its disk hangs" in storage.health(states.hung_disk()).message


@pytest.mark.parametrize(
    ("usage", "outcome", "warns"),
    [
        (Usage(80, 20), "passed", False),
        (Usage(20, 80, is_shared=True), "passed", True),
        (Usage(80, 20, is_shared=True), "failed", True),
        (None, "not-checked", False),
    ],
)
def test_a_shared_disk_is_named_and_fails_when_it_is_low(usage, outcome, warns):
    result = list(storage.disks(with_disk(usage)))[1]
    assert (result.outcome, "evicts pods" in result.advice) == (outcome, warns)


@pytest.mark.parametrize(
    ("offset", "delay", "outcome"),
    [
        *((offset, 0.3, "passed") for offset in (0, 8, -8)),
        *((offset, 0.3, "failed") for offset in (12, -12)),
        *((offset, 15, "not-checked") for offset in (0, 12)),
        (-3600, 15, "failed"),
    ],
)
def test_slow_requests_cannot_falsify_the_verdict_on_a_clock(offset, delay, outcome):
    times = itertools.count(1_800_000_000.5, delay)
    assert clocks.compare(lambda: next(times) + offset, lambda: int(next(times))).outcome == outcome


@pytest.mark.parametrize(("status", "outcome"), [(500, "passed"), (0, "not-checked"), (403, "not-checked")])
def test_a_probe_is_repeated_only_if_the_kubelet_was_away(tmp_path, status, outcome):
    pod, error = local_pod(tmp_path), Unavailable("connection refused")
    error.status = status
    pod.sandbox.api.execute = Mock(wraps=pod.sandbox.api.execute, side_effect=[error, DEFAULT])
    assert attempt(Check.FSYNC, lambda: file_checks.fsync(pod, 60_000)).outcome == outcome


def test_a_probe_that_a_kubelets_crash_has_cut_short_is_repeated_if_that_does_no_harm(tmp_path):
    pod = local_pod(tmp_path)
    pod.sandbox.api.execute = Mock(wraps=pod.sandbox.api.execute, side_effect=["", DEFAULT] * 2 + [""])
    assert pod.run("capacity", "/files") > 0
    file_checks.mark(pod, "text")
    with pytest.raises(Unavailable, match="does not answer"):
        pod.run("exchange", "/files/name", "text")


def test_folders_that_are_not_the_same_pvc_fail(tmp_path):
    pod, beside, apart = (local_pod(tmp_path / name) for name in "aab")
    assert file_checks.sharing(pod, beside).has_passed
    results = (file_checks.sharing(pod, apart), file_checks.quota(pod), file_checks.expansion(pod))
    assert [result.outcome for result in results] == ["failed"] * 3
    assert file_checks.locks(pod, beside).outcome == "not-checked", "nobody holds the locks"


def test_fsync_is_judged_by_the_given_limit(tmp_path):
    assert [file_checks.fsync(local_pod(tmp_path), ms).outcome for ms in (60_000, -1)] == ["passed", "failed"]


def test_a_call_that_hangs_fails(tmp_path):
    os.mkfifo(tmp_path / "pod")
    result = attempt(Check.FSYNC, lambda: file_checks.fsync(local_pod(tmp_path, timeout=0.1), 500))
    (tmp_path / "pod").read_bytes()  # lets the probe's child end
    assert (result.outcome, "no answer for 0.1 s" in result.message) == ("failed", True)


def test_many_machines_share_a_line_and_the_worst_result_decides():
    good = [passed(f"{number} ms.", value=number).of(Check.FSYNC, f"m{number:03}") for number in range(500)]
    down, slow = not_checked("Down.").of(Check.MOUNT, "x"), failed("Slow.", "Do this.").of(Check.FSYNC, "y")
    assert list(lines([down, *good, slow])) == [
        "not checked  mount         x: Down.",
        "passed       fsync         m000, m001, m002, m003, m004, m005 and 494 more: 499 ms.",
        "FAILED       fsync         y: Slow.",
        "                           Do this.",
    ]
    assert [conclusion([*good, *more])[0] for more in ([], [down], [down, slow])] == [0, 2, 1]


@pytest.mark.parametrize("flag", ["--timeout=soon", "--timeout=0", "--node-count=-1", "--tolerate="])
def test_a_bad_flag_is_refused_with_its_value(flag, capsys):
    with pytest.raises(SystemExit):
        main(["check", flag])
    assert "{}: {!r} must be".format(*flag.split("=")) in capsys.readouterr().err
