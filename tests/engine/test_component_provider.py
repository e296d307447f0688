"""Constructs `GlusterCluster` through Pulumi's component host, as a program in another language does.

The program is Python, but knows only the component's token and schema, and imports none of its code.
tests/e2e/install/test_yaml_program.py runs a YAML program.
"""

from __future__ import annotations

import json

import pytest
import yaml

from gluster_stack.component_provider import PACKAGE, VERSION, host
from tests.engine.project import PROJECT, ZONE, Project
from tests.stack.recording import CLUSTER, POD_CLAIM
from tests.standins.workbench import installed_plugin

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

PROGRAM = """
import json, pulumi

class Cluster(pulumi.ComponentResource):
    def __init__(self, name, inputs):
        outputs = dict.fromkeys(["volumeName", "nodeNames", "statusCommand"])
        options = pulumi.ResourceOptions(version={version!r})
        super().__init__({token!r}, name, {{**inputs, **outputs}}, options, remote=True)

cluster = Cluster("gluster", json.loads({inputs!r}))
pulumi.export("volumeName", cluster.volumeName)
pulumi.export("nodeNames", cluster.nodeNames)
"""
INPUTS = {"project": PROJECT, "zone": ZONE, "diskSizeGb": 10, "nodeCount": 2, "protectDisks": False}


def program(project: Project, **inputs: object) -> None:
    whole = json.dumps({**INPUTS, "image": "gluster-stack:dev", "namespace": project.namespace, **inputs})
    text = PROGRAM.format(version=VERSION, token=CLUSTER, inputs=whole)
    (project.folder / "__main__.py").write_text(text)


def test_a_program_creates_a_cluster_from_the_type_token_alone(project: Project) -> None:
    described = yaml.safe_load((project.folder / "Pulumi.yaml").read_text())
    described["plugins"] = {"providers": [{"name": PACKAGE, "path": str(installed_plugin(project.folder))}]}
    del described["config"]
    (project.folder / "Pulumi.yaml").write_text(json.dumps(described))
    (project.folder / "gluster_stack").unlink()
    (project.folder / "Pulumi.dev.yaml").write_text("config: {}\n")

    program(project, nodeCount=3)
    refused = project.run("preview").failed("nodeCount", "must be a multiple of replication (2)")
    assert "gluster_stack/" not in refused.text, "a traceback of ours"
    program(project)
    project.go().ok()
    project.unchanged("--refresh")
    outputs = json.loads(project.run("stack", "output", "--json").ok().text)
    assert outputs == {"volumeName": "data", "nodeNames": ["gluster-1", "gluster-2"]}
    program(project, diskPrefix="files")
    project.run("preview").failed("the cluster was made with")
    project.run("destroy", "--skip-preview").ok()
    project.has_gone()


def test_the_schema_is_one_that_sdks_can_be_generated_from(project: Project) -> None:
    schema = project.folder / "schema.json"
    schema.write_text(host().schema or "")
    assert json.loads(schema.read_text())["resources"].keys() == {CLUSTER, POD_CLAIM}
    project.run("schema", "check", str(schema)).ok()
