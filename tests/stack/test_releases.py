"""Programs that were written for a release run with today's package."""

from __future__ import annotations

import json
import re
import runpy
import signal
import sys
from pathlib import Path

import pytest
import yaml
from gluster_sidecar.contract.metrics import METRICS

import gluster_stack
from gluster_stack.component_provider import host
from lab.releases import FIRST, RELEASES, V0_1_0
from tests.releases import source
from tests.stack.examples import POOL
from tests.stack.recording import (
    CONTROLLER,
    DISK,
    ROOT,
    VOLUME,
    Recording,
    arguments,
    record_main,
    run,
    settings,
)

WITH_EXAMPLES = pytest.mark.parametrize("release", RELEASES[1:])


def of_file(file: Path, config: dict[str, str], **variables: object) -> Recording:
    handler, path = signal.getsignal(signal.SIGINT), [*sys.path]
    try:
        found = run(lambda: runpy.run_path(str(file), variables, run_name="__main__"), config)
    finally:
        signal.signal(signal.SIGINT, handler)
        sys.path[:] = path
    assert Path(gluster_stack.__file__).is_relative_to(ROOT)
    assert not found.refusal
    return found


def defaults(project: Path) -> dict[str, str]:
    """Returns the settings as the engine passes them for a stack that sets none."""
    declared = yaml.safe_load((project / "Pulumi.yaml").read_text())["config"]
    return settings(**{key: item["default"] for key, item in declared.items()})


@pytest.mark.parametrize("release", RELEASES)
def test_its_program_runs_with_all_its_settings(release: str) -> None:
    config = defaults(source(release))
    old, new = of_file(source(release) / "__main__.py", config), record_main(config)
    assert {urn for urn in new.requests if "Stash::kubernetes-cluster" not in urn} <= old.requests.keys()
    assert old.outputs == new.outputs


@WITH_EXAMPLES
def test_its_example_for_google_runs(release: str) -> None:
    example = source(release) / "examples/gke"
    found = of_file(example / "program.py", defaults(example))
    assert len(found.of(CONTROLLER)) == len(found.of(DISK)) == 3
    assert found.of(POOL)


@WITH_EXAMPLES
def test_its_example_in_yaml_fits_the_schema(release: str) -> None:
    declared = yaml.safe_load((source(release) / "examples/yaml/Pulumi.yaml").read_text())["resources"]
    schema = json.loads(host().schema or "")["resources"]
    ours = [one for one in declared.values() if one["type"].startswith("gluster-stack:")]
    assert len(ours) == 2
    for one in ours:
        known = schema[f"gluster-stack:index:{one['type'].rpartition(':')[2]}"]
        assert (
            {*known.get("requiredInputs", ())} <= one["properties"].keys() <= known["inputProperties"].keys()
        )


@pytest.mark.parametrize("release", RELEASES)
def test_the_first_program_in_its_docs_runs(release: str, tmp_path: Path) -> None:
    page = "docs/clients.md" if release == FIRST else "examples/README.md"
    code = re.findall(r"```python\n(.*?)```", (source(release) / page).read_text(), re.DOTALL)[0]
    (program := tmp_path / "program.py").write_text(code)
    assert of_file(program, defaults(source(release)), args=arguments()).of(VOLUME)


@pytest.mark.parametrize("release", RELEASES)
def test_its_metrics_are_there(release: str) -> None:
    prefix = "gluster_sidecar_" if release == FIRST else ""
    module = "metrics.py" if release in (FIRST, V0_1_0) else "contract/metrics.py"
    table = (source(release) / "sidecar/gluster_sidecar" / module).read_text()
    names = {prefix + name for name in re.findall(r'^    "(\w+)": ', table, re.MULTILINE)}
    assert len(names) >= 20
    assert names <= METRICS.keys()
