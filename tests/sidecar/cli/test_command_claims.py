"""`kubectl gluster claims` and the page, from a controller's report. tests/e2e has the real one."""

import json
from dataclasses import dataclass, field
from datetime import timedelta

import pytest
from gluster_sidecar.cli.__main__ import main
from gluster_sidecar.cli.page import lists
from gluster_sidecar.cli.page.html import html
from gluster_sidecar.codec import encode
from gluster_sidecar.contract import driver_name
from gluster_sidecar.contract.claims import Entry, Report, State, directory
from gluster_sidecar.status.claims import summary
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.waiting_claims import IN_LINE, NO_CONTROLLER

from tests.integration.claims.provisioned import MIB, now
from tests.sidecar.status.samples import pod, volume

ENTRIES = (
    Entry("pvc-1", State.READY, "web/uploads", 100 * MIB, 95 * MIB, home=2),
    Entry("pvc-2", State.CREATING, "web/clone", 100 * MIB, note="copied 1 of 2 files"),
    Entry("snapshot-1", State.READY, "web/<monday>", is_snapshot=True, source="pvc-1"),
    Entry("snapshot-2", State.READY, "web/alone", is_snapshot=True, source="pvc-3"),
    *(Entry(f"pvc-{number}", State.TRASHED, "web/old", used=MIB, note="until then") for number in (3, 4)),
    Entry("pvc-5", State.ORPHAN, "web/uploads"),
)


@dataclass
class Cluster:
    data: dict = field(
        default_factory=lambda: {"report": json.dumps(encode(Report(now(), 0, 0, 0, entries=ENTRIES)))}
    )
    namespace: str = "default"
    pending: tuple = ()
    calls: list = field(default_factory=list)

    def get(self, path, query):
        provisioned = volume("web", "uploads")
        provisioned["spec"]["csi"] |= {
            "volumeHandle": "pvc-1",
            "volumeAttributes": {"directory": directory("pvc-1")},
        }
        items = {
            "configmaps": [{"metadata": {"name": "gluster-claims"}, "data": self.data}],
            "persistentvolumes": [] if query else [provisioned, volume("web", "all")],
            "persistentvolumeclaims": [
                {"metadata": {"name": "uploads"}, "spec": {"volumeName": "pvc-1"}},
                *self.pending,
            ],
            "pods": [pod("shop", "uploads", "m1")],
        }
        return {"items": items.get(path.rpartition("/")[2], [])}

    def execute(self, pod, container, command, seconds):
        self.calls.append(json.loads(command[-1]))
        return '{"result": null}'


def reporting(*entries, age=timedelta(), pending=(), **fields):
    report = Report(now() - age, 0, 0, 0, entries=entries, **fields)
    return Cluster({"report": json.dumps(encode(report))}, pending=pending)


def pending(name, driver="default"):
    annotations = {"volume.kubernetes.io/storage-provisioner": driver_name(driver)}
    return {
        "metadata": {"namespace": "ci", "name": name, "uid": name, "annotations": annotations},
        "spec": {},
    }


@pytest.fixture
def run(monkeypatch, capsys):
    def said(*words, cluster=None, code=0):
        monkeypatch.setattr("gluster_sidecar.cli.common.source", lambda *_: cluster or Cluster())
        assert main(["claims", *words]) == code
        return [" ".join(line.split()) for line in "".join(capsys.readouterr()).splitlines()]

    return said


def test_each_claim_is_listed_with_size_usage_pods_and_snapshots(run):
    assert run()[:5] == [
        "PVC SIZE USED HOME PODS SNAPSHOTS NOTE",
        "web/clone 100 MiB ? spread - - copied 1 of 2 files",
        "web/uploads 100 MiB 95 MiB (95 %) set 2 shop <monday>",
        "web/all - - spread - - static: the whole volume",
        "Snapshots of deleted PVCs: web/alone",
    ]
    assert run("trash")[1] == "pvc-3 web/old 1 MiB trashed until then"
    assert run("orphans")[1:] == ["pvc-5 web/uploads ? orphan"]


@pytest.mark.parametrize("verb", ["list", "trash"])
def test_the_namespace_of_a_claim_leads_to_that_of_the_storage(run, verb):
    class Elsewhere(Cluster):
        def get(self, path, query):
            return {"items": [{"metadata": {"namespace": "storage"}}] if path == "/api/v1/configmaps" else []}

    (line,) = run(verb, cluster=Elsewhere(), code=2)
    assert "-n storage names the storage's namespace" in line


def test_the_page_shows_the_same():
    reader = Reader(Cluster())
    shown = "".join(map(html, lists.claims(lists.Use(*reader.users(), *reader.provisioned()), 1)))
    assert "100 MiB, used: 95 MiB (95 %); snapshots: &lt;monday&gt;" in shown


@pytest.mark.parametrize(("data", "words"), [({}, "has not reported yet"), ({"report": "["}, "is malformed")])
def test_without_a_report_the_claims_are_listed_without_usage(run, data, words):
    lines = run(cluster=Cluster(data))
    assert lines[1] == "web/uploads 50 GiB ? ? shop -"
    assert words in lines[-1]


@pytest.mark.parametrize(
    ("words", "why"),
    [
        (["restore"], "take one PVC or ID"),
        (["restore", "typo"], "'typo' is neither in"),
        (["restore", "old"], "could be pvc-3 or pvc-4"),
        (["restore", "pvc-3", "--as", "My Files"], "must be NAMESPACE/NAME"),
        (["restore", "pvc-5"], "PVC web/uploads exists"),
        (["discard", "pvc-3"], "add --yes"),
        (["discard", "pvc-1"], "web/uploads is not deleted"),
        (["discard", "web/*"], "add --yes"),
        (["discard", "pvc-3", "typo", "--yes"], "'typo' is neither in"),
        (["discard", "pvc-3", "pvc-aside-1", "--yes"], "takes their ID alone"),
        (["discard", "*", "--yes"], "must name the namespace too"),
        (["discard", "web/up*", "--yes"], "matches no PVC"),
        (["restore", "pvc-3", "pvc-4"], "only `discard` takes several"),
    ],
)
def test_a_doubtful_restore_or_discard_changes_nothing(run, words, why):
    (line,) = run(*words, cluster=(cluster := Cluster()), code=2)
    assert why in line
    assert cluster.calls == []


@pytest.mark.parametrize("names", [["web/*"], ["pvc-3", "pvc-4"], ["pvc-3", "*/o*"]])
def test_discard_takes_several_pvcs_and_a_pattern_only_deleted_ones(run, names):
    assert run("discard", *names, "--yes", cluster=(cluster := Cluster())) == ["Discarded web/old"] * 2
    assert cluster.calls == [{"identity": "pvc-3", "others": ["pvc-4"]}]


def test_a_namespace_is_discarded_after_one_question(run, monkeypatch):
    questions, titles = [], [*(f"ci/job-{number}" for number in range(30)), "ci-old/job"]
    cluster = reporting(
        *(Entry(f"pvc-{n}", State.TRASHED, title, used=MIB) for n, title in enumerate(titles))
    )
    monkeypatch.setattr("gluster_sidecar.cli.commands.claims.discard.confirm", questions.append)
    assert (run("discard", "ci/*", cluster=cluster, code=1), cluster.calls) == ([], [])
    assert [question.partition(":")[0] for question in questions] == [
        "Discard the files of 30 PVCs with 30 MiB"
    ]
    run("discard", "ci/*", "--yes", cluster=cluster)
    discarded = [identity for call in cluster.calls for identity in (call["identity"], *call["others"])]
    assert sorted(discarded) == sorted(f"pvc-{number}" for number in range(30))


@pytest.mark.parametrize(("last", "is_cut"), [(State.TRASHED, True), (State.READY, False)])
def test_a_pattern_says_if_the_report_has_only_a_part_of_the_trash(run, last, is_cut):
    cluster = reporting(Entry("pvc-1", State.TRASHED, "ci/a"), Entry("pvc-2", last, "web/b"), omitted=7)
    assert ("repeat the command" in run("discard", "ci/*", "--yes", cluster=cluster)[-1]) is is_cut


def test_namespaces_have_totals_in_which_shared_files_count_once(run):
    cluster = reporting(
        *(Entry(f"pvc-{number}", State.READY, f"a/{number}", 10 * MIB, MIB) for number in (1, 2)),
        Entry("snapshot-1", State.READY, "a/monday", 10 * MIB, 3 * MIB, is_snapshot=True, source="pvc-1"),
        Entry("pvc-3", State.READY, "a/view", 10 * MIB, 3 * MIB, is_view=True),
        Entry("pvc-4", State.TRASHED, "a/old", 10 * MIB, 4 * MIB),
        Entry("pvc-5", State.READY, "b/borrower", 10 * MIB, MIB, owner="pvc-1", is_view=True),
        Entry("pvc-6", State.READY, "b/uncounted", 5 * MIB),
    )
    lines = run(cluster=cluster)
    start = lines.index("NAMESPACE PVCS SIZE USED SNAPSHOTS TRASH")
    assert lines[start + 1 : start + 3] == ["a 3 20 MiB 2 MiB 3 MiB 4 MiB", "b 2 5 MiB ? 0 B 0 B"]
    assert json.loads("".join(run("-o", "json", cluster=cluster)))["namespaces"][1]["used"] is None


def test_the_summary_names_the_pvcs_that_wait_and_why():
    def lines(**fields):
        copying = Entry("pvc-clone", State.CREATING, "ci/clone", note="copied 5.0 % of 1 GiB")
        pvcs = (*map(pending, ("a", "b", "huge", "clone")), pending("foreign", "other"))
        cluster = reporting(copying, pending=pvcs, refusals={"pvc-huge": "no room"}, **fields)
        return [line for line in summary(Reader(cluster).provisioned()[1]) if line.startswith("Pending")]

    assert lines() == [
        f"Pending: PVC ci/a, ci/b: {IN_LINE}",
        "Pending: PVC ci/huge: no room",
        "Pending: PVC ci/clone: copied 5.0 % of 1 GiB",
    ]
    assert lines(age=timedelta(hours=1)) == [f"Pending: PVC ci/a, ci/b, ci/huge, ci/clone: {NO_CONTROLLER}"]
