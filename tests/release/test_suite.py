"""The suite runs a part again unless it has passed on this very code."""

import subprocess
from pathlib import Path

import pytest

from lab.errors import LabError
from tests.release import suite
from tests.release.runs import Run


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    monkeypatch.setattr("tests.release.runs.CHECKOUT", tmp_path)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text("build/\n.*_cache\n__pycache__\n")
    (tmp_path / "build").mkdir()
    return tmp_path


def part(checkout, name, statement="pass"):
    """A real run of pytest, which appends its name to `build/runs`."""
    note = f"with open({str(checkout / 'build/runs')!r}, 'a') as runs: print({name!r}, file=runs)"
    (file := checkout / f"test_{name}.py").write_text(f"def test_it():\n    {note}\n    {statement}\n")
    return Run([file.name], ("--disable-plugin-autoload",))


def runs(checkout):
    return (checkout / "build/runs").read_text().split()


def test_only_a_pass_is_remembered_and_only_for_this_code(checkout, capsys):
    parts = {"bad": part(checkout, "bad", "assert False"), "good": part(checkout, "good")}
    assert [suite.run(parts, parts, checkout) for _ in range(2)] == [1, 1]
    assert runs(checkout) == ["bad", "good", "bad"]
    assert "bad: FAILED\ngood: passed in" in capsys.readouterr().out
    part(checkout, "bad")
    assert suite.run(parts, ["bad"], checkout) == 0
    assert "2 of 2 parts have passed" in capsys.readouterr().out
    (checkout / "shared.py").touch()
    assert suite.run(parts, ["bad"], checkout) == 0
    assert "good: not run\n1 of 2 parts have passed" in capsys.readouterr().out


def test_a_pass_does_not_count_if_the_code_has_changed_meanwhile(checkout):
    parts = {"edits": part(checkout, "edits", f"open({str(checkout / 'new.py')!r}, 'w').close()")}
    with pytest.raises(LabError, match="files have changed while the part edits ran"):
        suite.run(parts, parts, checkout)
    assert not (checkout / "build/suite").exists()


def test_names_modes_and_contents_count_but_not_the_changelog(checkout):
    cluster = Run(["tests/e2e"])
    seen = [suite.fingerprint(cluster, checkout)]
    for change in ("touch a", "echo 1 > a", "chmod +x a", "git add a; mv a b"):
        subprocess.run(["sh", "-ec", change], cwd=checkout, check=True)
        seen.append(suite.fingerprint(cluster, checkout))
    assert len(set(seen)) == len(seen)
    subprocess.run(["sh", "-ec", "git add -A; touch CHANGELOG.md build/x"], cwd=checkout, check=True)
    assert suite.fingerprint(cluster, checkout) == seen[-1]


@pytest.mark.parametrize(
    ("path", "concerned"),
    [
        ("sidecar/gluster_sidecar/x.py", "one folder"),
        ("tests/integration/conftest.py", "one folder"),
        ("tests/e2e/a/test_one.py", "one"),
        ("tests/e2e/a/test_two.py", ""),
        ("tests/integration/a/test_one.py", "folder"),
        ("tests/integration/test_ignored.py", ""),
        ("docs/backup.md", "one"),
    ],
)
def test_a_change_repeats_only_the_parts_that_could_notice_it(path, concerned):
    parts = {
        "one": Run(["tests/e2e/a/test_one.py::test_it"]),
        "folder": Run(["tests/integration"], ("--ignore=tests/integration/test_ignored.py",)),
    }
    assert [name for name, part in parts.items() if suite.concerns(part, Path(path))] == concerned.split()


def test_a_part_over_its_budget_is_named():
    assert next(suite.summary(["slow"], {"slow": 31}, ())).endswith(
        "31.0 min, which is over the budget of 30"
    )


def test_bad_input_gets_one_line(monkeypatch, capsys):
    assert suite.main("backup,bakup") == 2
    assert "PART has 'bakup', and no part has that name: choose from" in capsys.readouterr().err
    monkeypatch.setenv("PYTEST_ADDOPTS", "-k nothing")
    assert suite.main("backup") == 2
    assert "PYTEST_ADDOPTS changes what the suite tests" in capsys.readouterr().err
