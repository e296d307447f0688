"""The README's program, outside of the checkout and with the installed wheel, brings up a volume."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest

from gluster_stack import __version__
from lab import classes
from lab.images import PRODUCT
from tests.e2e.clients import App
from tests.e2e.harness import ROOT, Stack
from tests.package import installing

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def from_readme(language: str) -> str:
    (block,) = re.findall(rf"```{language}\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
    return str(block)


def test_a_pod_writes_to_the_volume(stack: Stack, tmp_path: Path) -> None:
    lab, built, project = stack.lab, tmp_path / "built", tmp_path / "project"
    built.mkdir()
    project.mkdir()
    programs = installing.install(project, installing.wheel(built))
    settings = from_readme("yaml").replace("REGISTRY/gluster-stack:1", PRODUCT)
    (project / "Pulumi.yaml").write_text(settings.replace("CLASS", classes.LOCAL))
    (project / "__main__.py").write_text(from_readme("python"))
    stack.destroy()
    lab.offer_classes()
    own = Stack(lab, project)
    own.pulumi("stack", "init", "wheel")
    own.set(protectDisks=False)
    try:
        own.up()
        writer = App(own, "writer").write().ready()
        writer.writes_on()
        assert writer.errors() == []
        writer.delete("--grace-period=1")
        env = {**os.environ, **lab.environment(), "PYTHONPATH": ""}
        said = subprocess.check_output([programs / "kubectl-gluster", "version"], env=env, text=True)
        assert f"storage nodes: {__version__} in 3 pods" in said
        assert f"clients: {__version__} in " in said
        own.set(nodeCount=6)
        assert "move to new storage nodes" in own.pulumi("preview"), "the cost"
    finally:
        own.destroy()
