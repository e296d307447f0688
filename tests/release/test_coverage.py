"""The suite has a test of each guarantee and each patch, and the searches leave no other test out."""

import json
import re
import subprocess
import sys

import pytest
import yaml

from lab.glusterfs import series
from lab.paths import CHECKOUT
from tests.release.parts import PARTS
from tests.release.runs import Run
from tests.release.searches import searches
from tests.release.selection import OF_GUARANTEES, OF_PATCHES, names

pytestmark = [pytest.mark.linux, pytest.mark.slow]


COLLECT = """
import json, sys, pytest
for words in json.loads(sys.argv[1]):
    assert pytest.main([*words, "--collect-only", "-q"]) == 0, words
    print("END OF RUN")
"""


def collected(*runs):
    """Returns the tests of each run. One process serves all, because imports take most of the time."""
    words = json.dumps([[*run.options, *run.paths] for run in runs])
    done = subprocess.run(
        [sys.executable, "-c", COLLECT, words], cwd=CHECKOUT, text=True, capture_output=True
    )
    assert done.returncode == 0, done.stderr
    return [set(re.findall(r"^tests/\S+::.*", text, re.M)) for text in done.stdout.split("END OF RUN")[:-1]]


def test_the_suite_has_a_test_of_each_guarantee_and_patch_and_all_of_make_real():
    on_real_parts, of_make_real, *parts = collected(
        Run(["tests"]), Run(["tests"], ("-m", "lab and not thorough")), *PARTS.values()
    )
    in_suite = set().union(*parts)
    assert sum(map(len, parts)) == len(in_suite), "a test is in two parts"
    assert of_make_real - in_suite == set()

    rows = re.findall(
        r"^\| (?!promise )(.+) \| (.+) \|$", (CHECKOUT / "docs/guarantees.md").read_text(), re.M
    )
    assert len(rows) > 20
    for promise, shown_by in rows:
        paths = re.findall(r"`(\w+/[\w/.]+)`", shown_by)
        assert paths, f"no test shows: {promise}"
        for path in paths:
            has_one = any(test.startswith((f"tests/{path}::", f"tests/{path}/")) for test in in_suite)
            assert has_one, f"add a test of {path} to tests/release/selection.py, for: {promise}"

    assert [patch.name for patch in series.read() if "::" not in patch.tests[0]] == [], "name one test"
    assert (OF_PATCHES | OF_GUARANTEES).difference(*map(names, in_suite)) == set(), "no part has such a test"

    left_out = {test.partition("::")[0] for test in on_real_parts - in_suite}
    rotated = {path for seed in range(8) for search in searches(seed).values() for path in search.paths}
    assert {file for file in left_out if rotated.isdisjoint((file, file.rpartition("/")[0]))} == set()


def test_every_search_has_files():
    assert all(search.paths for seed in range(8) for search in searches(seed).values()), (
        "pytest would run all"
    )


def test_the_workflows_and_the_readme_name_every_part_and_search():
    for name, known in (("suite", PARTS), ("searches", searches())):
        (job,) = yaml.safe_load((CHECKOUT / f".github/workflows/{name}.yml").read_text())["jobs"].values()
        assert job["strategy"]["matrix"]["name"] == [*known]
        named = re.findall(r"`([\w-]+)`", (CHECKOUT / "tests/README.md").read_text())
        assert known.keys() - set(named) == set()
