"""What a user without a checkout gets from pip."""

from __future__ import annotations

import subprocess
import tomllib
import zipfile
from pathlib import Path

import pytest

from gluster_stack import __version__
from lab.paths import CHECKOUT
from tests.package import installing

IMPORTS = "import gluster_stack.component_provider as it; print(it.__file__)"


def output(*command: str | Path, cwd: Path, **variables: str) -> bytes:
    return subprocess.check_output(command, cwd=cwd, env=variables)


def test_the_requirements_are_the_dependencies_and_no_path() -> None:
    project = tomllib.loads((CHECKOUT / "pyproject.toml").read_text())["project"]
    lines = (CHECKOUT / "requirements.txt").read_text().splitlines()
    required = {line for line in lines if not line.startswith("#")}
    assert required == {*project["dependencies"], *project["optional-dependencies"]["gcp"]}
    assert not any("gluster" in line for line in required), "anybody could publish that name"


@pytest.mark.lab
@pytest.mark.thorough
def test_the_wheel_is_complete(tmp_path: Path) -> None:
    wheel = installing.wheel(tmp_path)
    about = f"gluster_stack-{__version__}.dist-info"
    with zipfile.ZipFile(wheel) as opened:
        names = set(opened.namelist())
    assert {name.partition("/")[0] for name in names} == {"gluster_stack", "gluster_sidecar", about}
    assert {f"{about}/licenses/{name}" for name in ("LICENSE", "NOTICE", "LICENSES/GPL-2.0-only.txt")} < names
    programs = installing.install(tmp_path, wheel)
    assert output(programs / "python", "-c", IMPORTS, cwd=tmp_path).startswith(bytes(tmp_path))
    assert __version__.encode() in output(programs / "kubectl-gluster", "--version", cwd=tmp_path)


@pytest.mark.lab
@pytest.mark.thorough
def test_a_checkout_works_with_its_requirements_from_another_folder(tmp_path: Path) -> None:
    python = installing.install(tmp_path, "-r", CHECKOUT / "requirements.txt") / "python"
    found = output(python, "-c", IMPORTS, cwd=tmp_path, PYTHONPATH=str(CHECKOUT))
    assert found.startswith(bytes(CHECKOUT))
