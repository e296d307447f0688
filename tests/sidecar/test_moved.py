"""The names of the releases still work, for `import` and for `python -m`."""

import ast
import importlib
import importlib.util
import pkgutil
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


def defined_names(body: list[ast.stmt]) -> list[str]:
    """Returns the classes, methods, functions and constants without a leading underscore."""
    names = []
    for node in body:
        if isinstance(node, ast.ClassDef | ast.FunctionDef):
            names.append(node.name)
        if isinstance(node, ast.ClassDef):
            names += [f"{node.name}.{member}" for member in defined_names(node.body)]
        if isinstance(node, ast.AnnAssign) and node.value and ast.unparse(node.target).isupper():
            names.append(ast.unparse(node.target))
    return [name for name in names if not name.startswith("_")]


def test_every_name_of_the_newest_release_is_found() -> None:
    release, missing = source(RELEASES[-1]), []
    for root, package in ((release, "gluster_stack"), (release / "sidecar", "gluster_sidecar")):
        for file in root.glob(f"{package}/**/*.py"):
            for name in defined_names(ast.parse(file.read_text()).body):
                try:
                    pkgutil.resolve_name(f"{name_of(file, root)}:{name}")
                except (ImportError, AttributeError):
                    missing.append(f"{name_of(file, root)}:{name}")
    assert not missing, f"add these to moved.py: {' '.join(missing)}"
