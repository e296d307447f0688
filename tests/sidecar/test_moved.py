"""The module names of the releases still work, for `import` and for `python -m`."""

import importlib
import importlib.util
import subprocess
import sys

import pytest
from gluster_sidecar.contract import tools
from gluster_sidecar.moved import MOVED

from lab.releases import RELEASES
from tests.releases import source
from tests.stack.recording import ROOT


def name_of(file, root):
    return ".".join(file.relative_to(root).with_suffix("").parts).removesuffix(".__init__")


@pytest.mark.parametrize("release", RELEASES)
def test_every_module_of_its_stack_imports(release):
    names = [name_of(file, source(release)) for file in source(release).glob("gluster_stack/**/*.py")]
    assert len(names) > 20
    for name in names:
        assert importlib.import_module(name) is sys.modules[MOVED.get(name, name)]


@pytest.mark.parametrize("release", RELEASES)
def test_every_program_of_its_image_is_found(release):
    root = source(release) / "sidecar"
    files = [file for file in root.glob("gluster_sidecar/**/*.py") if '== "__main__"' in file.read_text()]
    assert len(files) > 4
    for name in (name_of(file, root) for file in files):
        spec = importlib.util.find_spec(MOVED.get(name, name))
        if spec.submodule_search_locations:
            spec = importlib.util.find_spec(f"{spec.name}.__main__")
        assert '== "__main__"' in spec.loader.get_source(spec.name), name


def test_a_tool_runs_under_its_old_name_with_its_arguments(tmp_path):
    def run(module):
        command = [
            sys.executable,
            "-S",
            "-m",
            f"gluster_sidecar.{module}",
            "look",
            str(tmp_path),
            "5",
            "file",
        ]
        return subprocess.run(
            command, cwd=ROOT / "sidecar", capture_output=True, text=True, check=True
        ).stdout

    assert run(tools.VERSIONS) == run("tools.versions") != ""
