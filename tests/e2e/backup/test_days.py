"""Backups on ordinary days and on bad ones, with the real CronJobs and commands."""

import json
import signal
import tarfile

import pytest

from lab import s3
from lab.addresses import node_address
from lab.run import run
from tests.e2e.backup.backups import NEVER, PASSWORD, backup, give_secret, start, switched_on
from tests.e2e.claims.teams import Team, claim, spread_class
from tests.e2e.harness import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
SUM = "cd /{} && sha256sum large $(ls -d small* | head -n 20) && ls | wc -l"
THROUGH_A_LINK = "cd /volume/data; ln -s /etc/gluster-backup link; cat link/RESTIC_PASSWORD 2>&1; rm link"


@pytest.fixture(scope="module")
def team(stack, tmp_path_factory):
    """Its claim takes ten seconds to load at the rate of these backups."""
    with switched_on(stack, tmp_path_factory.mktemp("s3"), rate=2):
        stack.set(nodeCount=4)
        stack.up()
        made = Team(stack, "days")
        stack.kubectl("create", "namespace", made.namespace)
        wait_for("it has a service account", lambda: made.field("serviceaccount/default", ".metadata.name"))
        made.apply(spread_class(), claim("files", "200Mi", storage_class="spread"))
        made.run("app", "files")
        made.shell("app", "cd /files; for n in $(seq 30); do echo $n > small$n; done; echo x > '$(HOME) ü'")
        yield made
        made.leave()
        stack.destroy()
    stack.kubectl("delete", "secret", "gluster-backup", "--ignore-not-found")


def reported(stack, what="backup"):
    return stack.status()["backups"][what]


def await_line(process, words):
    for line in process.stdout:
        print(line, end="")
        if words in line:
            return
    pytest.fail(f"it has not said {words!r}")


def test_wrong_input_gets_one_line(stack, team):
    assert "Secret gluster-backup is missing" in backup(stack, "now", code=1)
    assert "RESTIC_PASSWORD" in reported(stack)["failure"]
    give_secret(stack)
    assert "there is no repository at" in backup(stack, "list", code=1)
    assert "the storage has no PVC 'fils'; it has days/files" in backup(stack, "now", "fils", code=1)
    assert "There is no backup to rehearse yet" in backup(stack, "rehearse")
    assert "no storage cluster in namespace days has backups" in backup(stack, "now", "-n", "days", code=2)


def test_the_schedules_run_and_the_metrics_tell(stack, team):
    for name, what in (("gluster-backup", "backup"), ("gluster-rehearsal", "rehearsal")):
        schedule = ("patch", "cronjob", name, "--field-manager=test", "-p")
        stack.kubectl(*schedule, '{"spec":{"schedule":"* * * * *"}}')
        wait_for(f"a {what} is good", lambda what=what: reported(stack, what)["goodSeconds"] is not None)
        stack.kubectl(*schedule, json.dumps({"spec": {"schedule": NEVER}}))
    assert "Backup: last succeeded" in stack.command("status")
    leader = node_address(stack.machine(stack.status()["leader"]["pod"]))
    scrape = f"import urllib.request as r; print(r.urlopen('http://{leader}:24098/metrics').read().decode())"
    metrics = run(["nsenter", f"--net=/run/netns/{stack.lab.paths.hub}", "python3", "-c", scrape])
    for line in (
        "gluster_backup_age_seconds ",
        "gluster_rehearsal_age_seconds ",
        "gluster_backup_overdue 0.0",
    ):
        assert f"\n{line}" in metrics


def test_a_wrong_password_is_named_and_no_credential_leaks(stack, team, tmp_path):
    give_secret(stack, "not the password")
    said = backup(stack, "now", code=1)
    assert said.count("\n") == 1
    assert "does not open the repository" in said
    assert "BackupFailed" in stack.kubectl("get", "events")
    give_secret(stack)
    stack.command("bundle", "-o", str(tmp_path / "bundle.tar.gz"))
    with tarfile.open(tmp_path / "bundle.tar.gz") as bundle:
        public = b"".join(bundle.extractfile(entry).read() for entry in bundle).decode(errors="replace")
    assert "does not open the repository" in public
    public += stack.kubectl("logs", "-l", "name=gluster-backup", "--tail=-1", "--max-log-requests=20")
    assert not [secret for secret in (PASSWORD, "not the password", *s3.KEYS.values()) if secret in public]


def test_a_killed_job_leaves_a_lock_that_the_next_removes(stack, team):
    team.shell("app", "head -c 24M /dev/urandom > /files/large")
    with start(stack, "now") as process:
        await_line(process, "so far")
        pod = json.loads(stack.data("gluster-backup", "report"))["running"]["pod"]
        assert "Too many levels" in stack.kubectl("exec", pod, "--", "sh", "-c", THROUGH_A_LINK)
        machine = stack.machine(pod)
        programs = "^restic |gluster_sidecar.backup"
        commands = stack.lab.node_exec(machine, ["pgrep", "-af", programs])
        assert "--limit-upload=1953" in commands
        assert not [secret for secret in (PASSWORD, *s3.KEYS.values()) if secret in commands]
        stack.lab.node_exec(machine, ["pkill", "-9", "-f", programs])  # some end with the first
        await_line(process, "the job was killed")
    assert reported(stack)["runningSeconds"] is not None
    said = backup(stack, "now")
    assert f"was killed in pod {pod}" in said
    assert f"Removed the stale lock of {pod}" in said
    assert reported(stack)["failure"] == ""


def test_an_interrupted_restore_under_a_new_name_goes_on(stack, team):
    words = ("restore", "files", "--as", "copy")
    with start(stack, *words) as process:
        await_line(process, "loaded")
        process.send_signal(signal.SIGINT)
        await_line(process, "Stopped")
    running = (
        "get",
        "pods",
        "-l",
        "name=gluster-backup",
        "--field-selector=status.phase=Running",
        "-o",
        "name",
    )
    wait_for("its job has ended", lambda: not stack.kubectl(*running))
    assert "days/copy: its restore from" in backup(stack, "now", "copy", code=1)
    begun = team.field("pvc/copy", r".metadata.annotations.gluster-stack\.dev/restoring")
    backup(stack, "now", "files")
    assert f"days/copy: restored from {begun}" in backup(stack, *words)
    team.run("reader", "copy")
    assert team.shell("reader", SUM.format("copy")) == team.shell("app", SUM.format("files"))
    assert "restoring" not in team.field("pvc/copy", ".metadata.annotations")


def test_one_path_comes_back_from_an_older_backup(stack, team):
    older = json.loads(backup(stack, "list", "days/files", "-o", "json"))[-1]["backup"]
    team.shell("app", "cd /files; rm '$(HOME) ü' small1; echo changed > small2")
    backup(stack, "now", "days/files")
    said = backup(stack, "restore", "files", "--path", "small1", "--as", "other", code=1)
    assert f"add --from {older['id'][:8]}" in said
    assert not team.field("pvc/other", ".metadata.name")
    backup(stack, "restore", "files", "--path", "/$(HOME) ü", "--from", older["id"][:8])
    assert team.shell("app", "cd /files; cat '$(HOME) ü' small2; ls small1 || true").split() == [
        "x",
        "changed",
    ]
    assert "(/small2): --overwrite replaces them" in backup(stack, "restore", "files", "--from", older["at"])
    overwrite = ("restore", "files", "--from", older["at"], "--path", "small2", "--overwrite")
    assert "add --in-use" in backup(stack, *overwrite, code=2)
    assert "claims undo pvc-aside-" in backup(stack, *overwrite, "--in-use")
    wait_for(
        "it is as it was", lambda: team.shell("app", "cat /files/small1 /files/small2").split() == ["1", "2"]
    )


def test_a_set_that_is_down_is_named(stack, team):
    machines = [stack.machine(copy["pod"]) for copy in stack.status()["sets"][1]["copies"]]
    before = backup(stack, "list", "files")
    for machine in machines:
        stack.lab.cut(machine)
    try:
        for machine in machines:
            stack.kubectl("cordon", f"kn{machine}")
        wait_for("the set is down", lambda: stack.status()["sets"][1]["available"] is False)
        assert "replica set 2 is down" in backup(stack, "now", code=1)
        assert set(before.split()) <= set(backup(stack, "list", "files").split())
    finally:
        for machine in machines:
            stack.lab.mend(machine)
            stack.kubectl("uncordon", f"kn{machine}")
    wait_for("status is healthy", lambda: stack.status()["exitCode"] == 0)
    backup(stack, "now")
