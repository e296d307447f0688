"""A failure on a shared cluster skips its neighbours, and nothing else."""

import re
import subprocess
import sys

from tests.stack.recording import ROOT

SHARING = """
import pytest
pytestmark = pytest.mark.lab

@pytest.fixture(scope="module")
def pool(): ...

def test_first(pool): assert {}
def test_second(pool): ...
def test_alone(): ...
"""


def test_only_the_tests_on_the_broken_cluster_are_skipped(tmp_path):
    (tmp_path / "test_a.py").write_text(SHARING.format(False))
    (tmp_path / "test_b.py").write_text(SHARING.format(True))
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-v",
        "-p",
        "tests.isolation",
        f"--rootdir={tmp_path}",
        tmp_path,
    ]
    output = subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout
    assert re.findall(r"::test_\w+ ([A-Z]+)", output) == ["FAILED", "SKIPPED", *["PASSED"] * 4]
