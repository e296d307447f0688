"""The applications of the benchmark, on a local disk."""

import pytest

from bench.comparison import application_steps as steps
from bench.comparison import applications
from lab.tools import apt


@pytest.mark.skipif(bool(apt.missing(applications.PACKAGES)), reason="it needs php and npm")
@pytest.mark.linux
def test_the_stages_run_each_step_and_npm_installs_what_is_counted(tmp_path, monkeypatch):
    monkeypatch.setattr(steps, "LOAD_SECONDS", 0.0)
    applications.make(source := tmp_path / "source", 40)
    with steps.Work(node := tmp_path / "node", node, source, 40) as work:
        counts = {step: steps.STEPS[step](work) for _, stage in steps.STAGES for step in stage}
    assert counts.keys() == steps.STEPS.keys()
    installed = [path for path in node.glob("project/node_modules/*/**/*") if path.is_file()]
    assert counts["npm install, files"] == len(installed)
    assert (counts["warm up"], counts["second epoch, files"]) == (8, 40)
