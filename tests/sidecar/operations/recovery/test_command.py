"""The plan, the choice of backups, the marks, and several commands at once."""

import errno
import os
import re
import time
from copy import deepcopy
from unittest.mock import Mock

import pytest
from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.claims.store import folder_notes, homes
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.cli.arguments import parse
from gluster_sidecar.cli.commands import recover
from gluster_sidecar.common.formats.recovery import DeclaredClaim, Phase, Request
from gluster_sidecar.contract import (
    RESTORING_ANNOTATION,
    STATUS_NAME,
)
from gluster_sidecar.contract.changes import LOCK_LABEL
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.operations import marks
from gluster_sidecar.operations.backup.catalog import RUNS, Backup, Description
from gluster_sidecar.operations.jobs.runner import JobFailed
from gluster_sidecar.operations.orders import argument

from tests.sidecar.operations.recovery.site import GIB, Kubernetes, now

pytestmark = pytest.mark.linux


@pytest.fixture
def data(site):
    data = site.folder("pvc-db")
    site.declare("db")
    site.back_up("db", "aaaa")
    while (data / "newer").write_text("12345") and (data / "newer").stat().st_ctime <= site.backups[
        0
    ].at.timestamp():
        pass  # the file system's clock is coarse
    return data


def test_a_pvc_whose_home_is_left_is_neither_restored_nor_marked(site, data):
    site.patch.setattr(homes, "MARK", "user.home")  # only root can set the real one
    for name in ("away", "remade"):
        os.setxattr(site.folder(f"pvc-{name}").parent, homes.MARK, f"pvc-{name}".encode())
        site.declare(name)
        site.back_up(name, name)
    folder_notes.set_rebuilt(site.store.folder("pvc-remade"), True)  # by an earlier attempt
    snapshot = site.folder("snapshot-away", is_snapshot=True).parent
    os.setxattr(snapshot, homes.MARK, b"pvc-away")
    output = site.recover("--yes")
    assert [item for item in site.restores[0] if "=shop/" in item] == ["aaaa=shop/db", "remade=shop/remade"]
    assert ("shop/away" in output, site.mark("away"), (snapshot / "data/table").exists()) == (False, "", True)
    assert folder_notes.mark(site.store.folder("pvc-away")) == ""
    assert not folder_notes.rebuilt(site.store.folder("pvc-remade"))


def fail(why="the store does not answer"):
    raise JobFailed(why)


def interrupt(site, *flags):
    site.before["restore"] = fail
    site.recover("--yes", *flags, code=1)


@pytest.mark.parametrize(("size", "verdict"), [(200, "The room suffices"), (300, "does NOT suffice")])
def test_the_plan_comes_before_the_question(site, data, size, verdict):
    site.back_up("large", "bbbb", size=size * GIB)
    site.declare("large")
    output = site.recover("--roll-back", "db", code=2)
    assert "shop/db sets aside what has changed since its backup: about 1 file (5 " in output
    assert re.search(rf"TO RESTORE\n1 .*\n2 .*\n\n.*{verdict}", output)
    assert site.annotations == {}


@pytest.mark.parametrize("has_begun", [False, True])
def test_a_dry_run_changes_nothing(site, data, has_begun):
    if has_begun:
        interrupt(site, "--roll-back=db")
    before = deepcopy(site.objects["configmaps"]), sorted(site.root.rglob("*"))
    assert "Rolling back shop/db" in site.recover("--dry-run", "--yes", "--roll-back=db")
    assert (site.objects["configmaps"], sorted(site.root.rglob("*")), site.restores) == (*before, [])


def test_the_job_rolls_back_and_nothing_is_emptied(site, data):
    assert site.recover("--yes", "--roll-back=db").endswith("claims undo pvc-aside-0000 -n default\n")
    assert (data / "newer").exists()
    since = site.recovery.since.isoformat()
    assert site.restores == [[f"--recovery={since}", "--roll-back=shop/db", "aaaa=shop/db"]]
    assert site.mark("db") == ""


def test_the_pvcs_are_not_in_the_url(site):
    for number in range(500):
        site.declare(f"db{number}")
    assert "shop/db499" in site.recover(code=2)


@pytest.mark.parametrize("flags", [(), ("--foreign-backups",)])
def test_another_storages_backup_is_used_only_on_request_and_for_lack_of_an_own(site, data, flags):
    site.declare("moved")
    site.back_up("db", "bbbb", storage="theirs")
    site.back_up("moved", "cccc", storage="theirs")
    assert "add --foreign-backups" in site.recover("--yes", "--roll-back=moved", code=2)
    interrupt(site, *flags)
    output = site.recover()
    assert site.restores[0][1:] == ["aaaa=shop/db", *(["cccc=shop/moved"] if flags else [])]
    assert bool(site.mark("moved")) == ("restore shop/moved --from cccc -n default" in output) == (not flags)


def test_unrestored_pvcs_are_marked_before_the_end_and_no_scratch_files_stay(site, data):
    interrupt(site)
    (scratch := Volume(site.root).scratch / "killed").mkdir(parents=True)
    (scratch / "lock").touch()
    phases = []
    site.before = {"list": fail, "patch persistentvolumeclaims": lambda: phases.append(site.recovery.phase)}
    output = site.recover("--no-restore")
    assert (phases, site.mark("db")[:8], scratch.exists()) == ([Phase.FILES], "recovery", False)
    assert "kubectl gluster backup restore shop/db -n default" in output
    assert "gluster-stack.dev/restoring-" in output


def test_the_advised_repair_clears_the_mark_of_half_a_roll_back(site, data):
    interrupt(site, "--roll-back=db")
    assert site.mark("db") == site.recovery.mark
    annotations = site.objects["persistentvolumeclaims"]["db"]["metadata"]["annotations"]
    annotations[RESTORING_ANNOTATION] = marks.of_restore("0a1b2c3d", marks.ROLL_BACK, "")
    assert "restore shop/db --overwrite" in site.recover("--no-restore", "--yes")
    repairs = (marks.of_restore("0a1b2c3d", how, "") for how in ("", marks.OVERWRITE))
    assert [bool(marks.after_restore(site.mark("db"), repair)) for repair in repairs] == [True, False]


@pytest.mark.parametrize("begun", ["import of pvc/old", marks.of_restore("0a1b2c3d", marks.OVERWRITE, "a")])
def test_finishing_a_partial_change_leaves_the_mark_of_the_loss(site, data, begun):
    site.objects["persistentvolumeclaims"]["db"]["metadata"]["annotations"][RESTORING_ANNOTATION] = begun
    site.recover("--no-restore", "--yes")
    assert marks.before(site.mark("db"), begun)
    assert marks.after_restore(site.mark("db"), begun)


@pytest.mark.parametrize(
    ("had_backups", "flags"), [(True, ()), (False, ()), (False, ("--roll-back=team", "--roll-back=whole"))]
)
def test_a_folder_that_runs_leave_out_comes_from_the_enclosing_backup(site, had_backups, flags):
    site.declare("whole", {"directory": ""})
    site.declare("team", {"directory": "team"})
    if had_backups:
        site.back_up("team", "aaaa")
    site.backups.append(Backup("run", now(), Description(RUNS), True, "ours"))
    site.back_up("whole", "bbbb")
    site.recover("--dry-run", "--roll-back=team", code=0 if had_backups else 2)
    output = site.recover("--yes", *flags)
    assert [word for word in site.restores[0] if not word.startswith("--")] == ["bbbb=shop/whole"]
    assert ("Not restored" in output, site.mark("team")) == (False, "")


def test_a_pvc_that_surely_has_no_backup_gets_its_first(site):
    site.declare("new")
    site.recover("--yes")
    assert site.mark("new") == ""


def start_pod(site, job):
    site.add("pods", job, {LOCK_LABEL: "default", JOB_NAME_LABEL: job})


def test_a_second_command_is_refused_while_the_first_runs(site, data):
    interrupt(site)
    start_pod(site, "gluster-recovery-0")
    assert "another `recover` is running" in site.recover(code=2)
    assert "Lost: " in site.recover("--dry-run")
    assert site.restores == []


@pytest.mark.parametrize("step", ["survey", "start", "patch configmaps", "folders", "claims", "finish"])
def test_a_late_command_or_job_changes_nothing_after_another_has_finished(site, data, step):
    def overtake():
        site.recover("--yes")
        site.restores.clear()
        Meter(data.parent).set(base=777)
        states.append(({path: path.stat().st_ctime_ns for path in site.root.rglob("*")}, site.recovery))

    states, site.before[step] = [], overtake
    assert "has gone on meanwhile" in site.recover("--yes", "--roll-back=db", code=2)
    assert states == [({path: path.stat().st_ctime_ns for path in site.root.rglob("*")}, site.recovery)]
    assert (site.restores, Meter(data.parent).used()) == ([], 777)


def test_the_loss_of_the_record_blocks_no_recovery(site, data):
    for _ in range(3):
        interrupt(site)
    site.recover()
    site.annotations.clear()
    assert "Recovered." in site.recover("--yes")


@pytest.mark.parametrize("other", ["gluster-backup-restore-0", "gluster-recovery-0-helper"])
def test_the_recovery_goes_on_only_once_other_changes_have_ended(site, data, monkeypatch, other):
    def end_slowly(_):
        assert site.objects["jobs"][other]["spec"]["activeDeadlineSeconds"] == 1
        seen.append((site.recovery.phase, len(site.restores)))
        if len(seen) == 2:
            site.objects["pods"].clear()

    interrupt(site)
    site.add("jobs", other, {LOCK_LABEL: "default"})
    start_pod(site, other)
    seen = []
    monkeypatch.setattr(time, "sleep", end_slowly)
    site.recover()
    assert (seen, len(site.restores)) == ([(Phase.FILES, 0)] * 2, 1)


def silence_the_leader(site):
    """Returns a function that brings its report back."""
    (report,) = (item["data"] for item in site.broken.maps if item["metadata"]["name"] == STATUS_NAME)
    former = dict(report)
    report |= {"shape": "", "bricks": ""}
    return lambda *_: report.update(former)


def test_the_command_waits_for_a_leader_whose_glusterd_is_silent(site, data):
    site.patch.setattr(time, "sleep", silence_the_leader(site))
    assert "Lost: " in site.recover("--dry-run")


def test_a_leader_that_stays_silent_does_not_deny_the_loss(site):
    silence_the_leader(site)
    site.patch.setattr("gluster_sidecar.cli.commands.recover.REPORT_SECONDS", 0)
    assert "it is not known whether a replica set is lost" in site.recover("--yes", code=2)
    assert site.recovery is None


def test_the_job_restores_the_backups_of_the_plan(site, data):
    site.before["start"] = lambda: site.back_up("db", "bbbb")
    site.recover("--yes")
    assert site.restores[0][-1] == "aaaa=shop/db"


@pytest.mark.parametrize("failure", [BrokenPipeError(), OSError(errno.EIO, "no terminal")])
def test_a_command_that_cannot_print_leaves_the_helper_to_its_job(site, data, failure):
    site.before["start"] = Mock(side_effect=failure)
    with pytest.raises(type(failure)):
        recover.execute(parse(["recover", "--yes"]))
    (helper,) = site.objects["jobs"].values()
    assert helper["spec"]["suspend"]


@pytest.mark.parametrize(
    "claim",
    [
        DeclaredClaim("shop/db", "../outside"),
        DeclaredClaim("shop/db", "", "../../outside"),
        DeclaredClaim("shop/db", "", "pvc-db", borrowers=(DeclaredClaim("shop/a", "", "../../outside"),)),
    ],
)
def test_the_tool_stays_in_the_volume(site, claim):
    words = ("gluster_sidecar.recovery", "claims", "volume", "brick", "-")
    answer = Kubernetes(site).execute("", "", words, 1, argument(Request((claim,))))
    assert not (site.root.parent / "outside").exists()
    assert "outside the volume" in answer
