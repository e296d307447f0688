"""The parts of the comparison with the peers that need no machines."""

from contextlib import contextmanager, nullcontext
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest

from bench.comparison import chart, peers, round_trips, source_tree, tables, turns, workloads
from lab.errors import LabError
from lab.tools import apt

FOUND = {
    "ours": {"create": 800.0, "delete": 2000.0},
    "stock": {"create": 100.0, "delete": 1000.0},
    "peer": {"create": 1600.0, "delete": 250.0},
}
SVG = "{http://www.w3.org/2000/svg}"


def test_a_table_compares_ours_with_stock_and_with_the_best_other():
    assert tables.rates("a second", FOUND, ["create", "delete"]).splitlines() == [
        "| a second | ours | stock | peer | ours : stock | ours : best other |",
        "|---|---|---|---|---|---|",
        "| create | 800 | 100 | 1,600 | 8.00 | 0.50 |",
        "| delete | 2,000 | 1,000 | 250 | 2.00 | 2.00 |",
        "| geometric mean : stock | 4.00 | 1.00 | 2.00 | 4.00 | 2.00 |",
    ]


def test_without_peers_a_table_has_no_best_other():
    table = tables.rates("a second", {name: FOUND[name] for name in ("ours", "stock")}, ["create"])
    assert table.splitlines()[::2] == [
        "| a second | ours | stock | ours : stock |",
        "| create | 800 | 100 | 8.00 |",
    ]


def test_the_last_release_has_a_ratio_and_is_no_peer():
    found = {**FOUND, "last release": {"create": 3200.0}}
    head, _, create, _ = tables.rates("a second", found, ["create"]).splitlines()
    assert head.endswith("| ours : last release | ours : stock | ours : best other |")
    assert create.endswith("| 3,200 | 0.25 | 8.00 | 0.50 |")


def test_the_summary_counts_every_program_and_names_the_best_and_the_worst():
    stock = dict.fromkeys(workloads.ALL_PROGRAMS, 1)
    ours = stock | {workloads.REMOVE: 512, workloads.PGBENCH: 0.5}
    _, line = peers.summary({"ours": ours, "stock": stock})
    assert line.startswith("- ours: 2.00 of stock,")
    assert line.endswith("the best is rm -r (512.00), and the worst is pgbench, transactions (0.50).")


def test_the_best_single_peer_has_the_best_mean_and_need_not_win_each_row():
    speeds = {"ours": 2, "last release": 9, "stock": 1, "MooseFS": 1, "CephFS": 4}
    found = {name: dict.fromkeys(workloads.PROGRAMS, speed) for name, speed in speeds.items()}
    found["MooseFS"]["tar -x"] = 16
    said = "\n".join(peers.summary(found))
    assert "ours: 2.00 of stock, 0.50 of the best single peer (CephFS), 1.00 of MooseFS." in said
    assert "MooseFS syncs no disk" in said


TRACE = """\
openat(4</root/mnt/here>, "a.c", O_WRONLY|O_CREAT, 0600) = 5</root/mnt/here/a.c> <0.079000>
write(5</root/mnt/here/a.c>, ""..., 4096) = 4096 <0.019000>
rename(".a.c.tmp", "a.c")               = 0 <0.041000>
rename("/root/mnt/here/b", "/root/mnt/here/c") = -1 ENOENT (No such file or directory) <0.021000>
read(3<pipe:[771]>, ""..., 4096)        = 12 <2.500000>
access("/etc/gitconfig", R_OK)          = 0 <0.030000>
pselect6(6, [3<pipe:[771]> 5</root/mnt/here/a.c>], [], [], NULL, NULL) = 1 <1.000000>
+++ exited with 0 +++
"""


def test_only_whole_round_trips_of_calls_on_the_mount_count():
    assert round_trips.parse(TRACE.splitlines(), "/root") == {"openat": 3, "rename": 3}


@pytest.mark.skipif(bool(apt.missing(source_tree.PACKAGES)), reason="it needs git, rsync and tar")
@pytest.mark.linux
def test_each_program_runs_alone_with_the_steps_that_it_needs(tmp_path):
    steps, counts = [step for _, stage in workloads.STAGES for step in stage], {}
    rows = [row for row in (*workloads.ALL_PROGRAMS, *workloads.UNTUNED) if row != workloads.PGBENCH]
    with turns.load_of(turns.Size(0, 0, tree_files=20, rounds=1), rows) as load:
        for row in rows:
            work = workloads.Work(str(tmp_path / row), str(tmp_path / row), str(load.source), 0, 0)
            counts |= {step: workloads.STEPS[step](work) for step in workloads.needed(steps, [row])}
    assert counts[workloads.INSTALL] == len(workloads.names_in(tmp_path / workloads.INSTALL))
    assert (counts[workloads.IMPORT], counts[workloads.REMOVE]) == (10, 20)


def test_the_chart_has_every_row_and_a_mean_for_each_group():
    stock = dict.fromkeys(workloads.ROWS, 1.0)
    ours = stock | dict.fromkeys(workloads.OPERATIONS, 2.0) | {workloads.PGBENCH: 1 / 256}
    ratios = peers.ratios({"ours": ours, "stock": stock})
    assert ratios.keys() > set(workloads.ROWS)
    assert ratios[peers.MEAN] == {"ours": pytest.approx(2)}
    assert ratios[peers.PROGRAMS_MEAN] == {"ours": pytest.approx(0.5)}


def test_the_charts_axis_is_logarithmic_and_holds_all_ratios():
    axis = chart.Axis.around({"row": {"slow": 0.3, "fast": 50}})
    assert (axis.x(1 / 4), axis.x(4), axis.x(64)) == (chart.LEFT, (chart.LEFT + chart.RIGHT) / 2, chart.RIGHT)


def test_the_chart_is_xml_with_a_mark_for_each_ratio():
    drawn = ElementTree.fromstring(chart.svg("a & b", {"<row>": {"ours": 2, "peer": 0.5}}, ""))
    places = {mark.findtext(f"{SVG}title"): mark.get("transform") for mark in drawn.iter(f"{SVG}path")}
    assert places["ours, <row>: 2.00"].startswith(f"translate({chart.RIGHT}.0 ")
    assert places["peer, <row>: 0.50"].startswith(f"translate({chart.LEFT}.0 ")


def test_a_write_passes_the_relay_once_for_each_copy():
    found = {
        "writer": {workloads.LARGE_WRITE: 200, workloads.LARGE_READ: 1},
        "reader": {workloads.LARGE_WRITE: 1, workloads.LARGE_READ: 200},
    }
    assert peers.relay_verdict(found, 1000).endswith("of: writer.")


def test_each_step_is_in_one_stage():
    assert sorted(step for _, stage in workloads.STAGES for step in stage) == sorted(workloads.STEPS)


def test_the_source_tree_is_nested_and_the_same_every_time():
    tree = source_tree.contents(100)
    assert len(tree) == 100
    assert max(len(name.parts) for name in tree) > 2
    assert tree == source_tree.contents(100)


def test_systems_take_turns_at_each_stage_and_the_order_changes_each_round():
    taken = []
    players = [SimpleNamespace(take_turn=lambda *_, name=name: taken.append(name)) for name in "ab"]
    turns.play(SimpleNamespace(size=turns.Size(1, 1, 1, rounds=2)), players)
    assert "".join(taken) == "ab" * len(workloads.STAGES) + "ba" * len(workloads.STAGES)


@contextmanager
def missing():
    raise LabError("it is not on the PATH")
    yield


def test_a_peer_that_cannot_be_had_is_left_out_with_one_line():
    said = []
    with peers.started({"ours": nullcontext, "peer": missing, "other": nullcontext}, said.append) as players:
        assert list(players) == ["ours", "other"]
    assert said == ["peer is left out: it is not on the PATH"]


def test_the_default_stack_is_compared_with_moosefs_of_two_copies():
    found = {**FOUND, "default": FOUND["ours"], "MooseFS-2": FOUND["peer"]}
    assert peers.of_two_copies("a second", found, ["create", "delete"]).splitlines()[2:] == [
        "| create | 800 | 1,600 | 0.50 |",
        "| delete | 2,000 | 250 | 8.00 |",
        "| geometric mean |  |  | 2.00 |",
    ]


@pytest.mark.parametrize(
    ("names", "words"),
    [(["ceph"], "ceph is no system"), (["default"], "and MooseFS-2"), (["MooseFS"], "ours and stock")],
)
def test_a_choice_of_systems_that_gives_no_table_is_refused(names, words):
    with pytest.raises(LabError, match=words):
        peers.chosen(turns.Choice(systems=names))


def test_there_is_no_comparison_without_stock():
    with pytest.raises(LabError), peers.started({"stock": missing}, print):
        pass
