"""CI runs each test that needs no root exactly once, and none of them reaches a cluster."""

import os
import re
import shutil
import subprocess
import sys

import pytest
from gluster_sidecar.common.kube import kubeconfig
from gluster_sidecar.errors import ApiError

from tests.tiers import TESTS


def test_the_tiers_divide_the_tests_that_need_no_root(tmp_path):
    (tmp_path / "integration").mkdir()
    shutil.copy(TESTS / "tiers.py", tmp_path / "conftest.py")
    marks = ("linux", "slow", "tools", "lab", "browser")
    marked = "".join(f"@mark.{mark}\ndef test_{mark}(): pass\n" for mark in marks)
    (tmp_path / "test_marks.py").write_text(f"from pytest import mark\n{marked}def test_plain(): pass\n")
    (tmp_path / "integration/test_folder.py").write_text("def test_folder(): pass\n")
    (tmp_path / "documented.py").write_text('"""\n>>> 1\n1\n"""\n')

    def collected(tier):
        options = ("--collect-only", "-q", "--doctest-modules", "--disable-plugin-autoload", f"--tier={tier}")
        output = subprocess.check_output([sys.executable, "-m", "pytest", *options], cwd=tmp_path, text=True)
        return set(re.findall(r"::(\w+)", output))

    assert collected("quick") == {"documented", "test_plain"}
    assert collected("rest") == {"test_folder", "test_linux", "test_slow", "test_tools"}


def test_the_developers_cluster_is_hidden():
    with pytest.raises(ApiError, match=f"no kubeconfig in {os.devnull}"):
        kubeconfig.load()
