"""How settings are declared, read, validated, and rejected with helpful messages."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest
import yaml
from gluster_sidecar.codec import camel_case
from gluster_sidecar.contract.volume_options import DURABILITY, PROFILES
from hypothesis import given
from hypothesis import strategies as st

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.config import validation
from gluster_stack.config.load import StackConfig, keys
from gluster_stack.values import spelling
from tests.effort import examples
from tests.stack.config.loading import DECLARED, complaints, load, plain
from tests.stack.recording import (
    CLAIM,
    CLUSTER,
    DEPLOYMENT,
    IMAGE,
    PROJECT,
    PROVIDER,
    ROOT,
    ZONE,
    Recording,
    record_main,
    run,
    settings,
)

KINDS = {str: "string", int: None, bool: None, dict: "object", list: "array"}


def test_pulumi_yaml_declares_every_key_with_the_codes_default() -> None:
    assert {key: item["default"] for key, item in DECLARED.items()} == {
        k: plain(v) for k, v in keys().items()
    }


@pytest.mark.parametrize("key", DECLARED)
def test_every_key_is_typed_and_described(key: str) -> None:
    item = DECLARED[key]
    assert item.get("type") == KINDS[type(plain(keys()[key]))]
    assert len(item["description"]) > 20
    assert re.fullmatch(r"[a-z]+([A-Z][a-z0-9]+)*", key)


def test_the_defaults_are_valid() -> None:
    config = load(settings())
    assert config.cluster == GlusterClusterArgs(project=PROJECT, zone=ZONE, image=IMAGE)
    assert config.kube_context is None
    assert validation.problems(config.cluster) == []


def test_values_are_read_in_their_types() -> None:
    config = load(
        settings(
            nodeCount=6,
            replication=3,
            protectDisks=False,
            fileSystem="xfs",
            nodeSelector={"pool": "storage"},
            zones=["us-east1-b", "us-east1-c"],
            durability="acknowledged",
            volumeOptions={"user.b": 5, "user.d": True},
            kubeContext="gke_p_z_c",
        )
    )
    assert config.cluster.node_count == 6
    assert config.cluster.protect_disks is False
    assert config.cluster.node_selector == {"pool": "storage"}
    assert config.cluster.zones == ("us-east1-b", "us-east1-c")
    assert config.cluster.options() == {**DURABILITY["acknowledged"], "user.b": "5", "user.d": "on"}
    assert config.kube_context == "gke_p_z_c"


def test_zones_make_the_zone_setting_optional() -> None:
    config = settings(zones=["us-east1-b", "us-east1-c"])
    del config["gcp:zone"]
    nodes = load(config).cluster.nodes()
    assert [node.zone for node in nodes] == ["us-east1-b", "us-east1-c"]


@pytest.mark.parametrize("profile", PROFILES)
def test_user_options_override_the_profile(profile: str) -> None:
    args = load(settings(profile=profile)).cluster
    assert args.options() == PROFILES[profile]
    key = next(iter(args.options()), "network.ping-timeout")
    assert load(settings(profile=profile, volumeOptions={key: "mine"})).cluster.options()[key] == "mine"


def test_the_shipped_stack_is_valid_and_has_no_local_values() -> None:
    shipped = yaml.safe_load((ROOT / "Pulumi.dev.yaml").read_text())
    assert set(shipped) == {"config"}, "an encryption salt or a secret would be ours, not the reader's"
    texts = {key: json.dumps(v) if isinstance(v, int) else v for key, v in shipped["config"].items()}
    args = load(texts).cluster
    assert (args.node_count, args.replication) == (4, 2)
    app = record_main(texts).one(DEPLOYMENT, "gluster-sample-app")
    assert app.object["metadata"]["name"] == "gluster-sample-app"


def test_all_errors_are_reported_together_in_key_order() -> None:
    wrong = {"nodeCount": "x", "diskSizeGb": "1", "fileSystem": "fat", "colour": "red"}
    lines = complaints({f"gluster-stack:{key}": value for key, value in wrong.items()})
    assert [line.split(" ")[0] for line in lines] == [
        "gcp:project",
        "gcp:zone",
        "gluster-stack:nodeCount",
        "gluster-stack:diskSizeGb",
        "gluster-stack:fileSystem",
        "gluster-stack:image",
        "gluster-stack:colour",
    ]


@pytest.mark.parametrize(
    ("key", "value"), [("gcp:zone", "us-central1"), ("gcp:zone", ""), ("gcp:project", "Our Project")]
)
def test_google_keys_are_checked_too(key: str, value: str) -> None:
    (line,) = complaints({**settings(), key: value})
    assert line.startswith(f"{key} is ")
    assert f"pulumi config set {key} " in line


def test_a_storage_class_needs_no_google_settings() -> None:
    config = {"gluster-stack:storageClass": "local-path", "gluster-stack:diskSizeGb": "1"}
    config["gluster-stack:image"] = IMAGE
    assert load(config).cluster.storage_class == "local-path"
    assert load({**config, "gcp:project": "Our Project"}), "it may be another program's"
    lines = complaints({**config, "gluster-stack:diskType": "pd-ssd", "gluster-stack:snapshotHours": "6"})
    assert [line.split(" ")[0] for line in lines] == ["gluster-stack:diskType", "gluster-stack:snapshotHours"]
    assert all("is not used with storageClass: the class local-path says" in line for line in lines)


def test_a_count_and_a_replication_that_do_not_fit_name_the_next_count_that_does() -> None:
    (line,) = complaints(settings(nodeCount=4, replication=3))
    assert line.endswith("`pulumi config set nodeCount 6`")


def test_foreign_keys_are_ignored() -> None:
    assert load({**settings(), "gcp:region": "us-central1", "kubernetes:namespace": "x"})


def test_a_secret_that_is_wrong_is_not_shown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PULUMI_CONFIG_SECRET_KEYS", json.dumps(["gluster-stack:image"]))
    (line,) = complaints(settings(image="pass word"))
    assert "pass word" not in line


def test_the_configuration_of_the_engine_is_searched_for_unknown_keys(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("PULUMI_CONFIG", json.dumps({"gluster-stack:nodecount": "4"}))
    (line,) = complaints(settings())
    assert "gluster-stack:nodecount" in line


words = st.sampled_from(
    [
        "cpu",
        "memory",
        "key",
        "operator",
        "value",
        "effect",
        "tolerationSeconds",
        "Exists",
        "NoExecute",
        "500m",
    ]
)
values = st.recursive(
    st.one_of(st.none(), st.booleans(), st.integers(-1, 10**20), st.floats(), st.text(max_size=5), words),
    lambda inner: st.one_of(st.lists(inner, max_size=3), st.dictionaries(words, inner, max_size=3)),
    max_leaves=5,
)
texts = st.one_of(
    st.text(max_size=12),
    st.integers(-3, 2000).map(str),
    st.sampled_from(["true", "false", "ext4", "xfs", "pd-ssd", "{}", '{"a":"b"}', "null", "data", "🐟"]),
    values.map(lambda value: json.dumps(value)),
)


@examples(200, 10_000)
@given(st.dictionaries(st.sampled_from([*DECLARED, "nonsense"]), texts, max_size=4))
def test_any_settings_are_either_valid_or_refused_line_by_line(config: dict[str, str]) -> None:
    given_keys = settings(**config)
    recording: Recording = run(StackConfig.load, given_keys)
    for line in recording.refusal.splitlines()[1:]:
        assert re.match(r"gluster-stack:\w+ is .+; fix it with `pulumi config (set|rm) .+`$", line)
        assert line.isprintable()


RIGHT: dict[str, list[Any]] = {
    "nodeCount": [2, 4, 6],
    "spareCount": [0, 1, 3],
    "environment": ["test", "A.b_c-1", "x" * 63],
    "namespace": ["default", "a", "n" * 63],
    "clusterName": ["glusterfs-cluster", "a"],
    "clusterPort": [1, 65535],
    "volumeName": ["data", "v_1-x"],
    "brickName": ["data", "bricks.1"],
    "profile": [*PROFILES],
    "durability": [*DURABILITY],
    "volumeOptions": [
        {},
        {"network.ping-timeout": 5, "performance.nl-cache": True},
        {"cluster.nufa": "disable", "storage.gfid2path": True},
    ],
    "diskSizeGb": [10, 65536],
    "diskType": ["pd-ssd", "hyperdisk-balanced"],
    "diskKey": ["", "projects/a.b:c/locations/global/keyRings/r_1/cryptoKeys/k-1"],
    "diskLabels": [{}, {"a": ""}],
    "imagePullSecrets": [[], ["registry.example"]],
    "architectures": [[], ["amd64", "arm64"]],
    "clusterDomain": ["cluster.local", "a"],
    "kubeletFolder": ["/var/lib/kubelet", "/k/k"],
    "diskPrefix": ["x", "x" * 48],
    "fileSystem": ["ext4", "xfs"],
    "protectDisks": [False, True],
    "snapshotHours": [0, 1, 24],
    "snapshotDays": [1, 3650],
    "image": ["a", "registry.example:5000/a/b@sha256:0123"],
    "sampleApp": [False, True],
    "scrubSchedule": ["", "@weekly", "@hourly", "0 2 ? * 6", "*/30 1-3 1,15 * SAT"],
    "scrubRate": [1, 10_000],
    "statusPage": [False, True],
    "nodeSelector": [{}, {"cloud.google.com/gke-nodepool": ""}],
    "zones": [[], ["us-east1-b", "us-east1-c", "us-east1-d"]],
    "tolerations": [[], [{"operator": "Exists"}, {"key": "a/b", "value": "c", "effect": "NoSchedule"}]],
    "priorityClass": ["", "system-node-critical"],
    "monitoring": [*spelling.CHOICES["monitoring"]],
    "encryption": ["none", "tls"],
    "certificateAuthority": ["", "my.ca"],
    "glusterdRequests": [{}, {"cpu": 2, "memory": "1.5Gi", "ephemeral-storage": 0}],
    "glusterdLimits": [{}, {"cpu": "3000m"}],
    "sidecarLimits": [{}, {"memory": 64_000_000_000}],
}
"""Valid boundary values."""


@examples(6, 60)
@given(st.fixed_dictionaries({}, optional={key: st.sampled_from(right) for key, right in RIGHT.items()}))
@pytest.mark.slow
def test_all_valid_settings_can_be_declared(config: dict[str, Any]) -> None:
    recording = record_main(settings(**config))
    assert not recording.refusal, recording.refusal
    assert len(recording.of(CLUSTER)) == 1


def test_the_program_exports_what_people_and_programs_use() -> None:
    recording = record_main(settings(nodeCount=4, replication=2))
    assert recording.outputs == {
        "volumeName": "data",
        "clusterService": "glusterfs-cluster",
        "nodeNames": [f"gluster-{n}" for n in (1, 2, 3, 4, 1001, 1002)],
        "diskNames": [f"gluster-persistent-storage-node-{n}-disk" for n in (1, 2, 3, 4, 1001, 1002)],
        "claimName": "glusterfs-cluster",
        "claimClass": "gluster-shared",
        "mountCommand": "mount -t glusterfs glusterfs-cluster.gluster.svc.cluster.local:/data /mnt/glusterfs",
        "statusCommand": "kubectl gluster status --namespace gluster",
        "abandonCommand": "kubectl gluster abandon --namespace gluster",
    }
    assert len(recording.of(CLUSTER)) == 1
    assert len(recording.of(CLAIM)) == 9


def test_the_context_reaches_the_provider() -> None:
    assert record_main(settings()).one(PROVIDER, "kubernetes").object.get("context") is None
    set_ = record_main(settings(kubeContext="mine")).one(PROVIDER, "kubernetes").object
    assert set_["context"] == "mine"


def test_camel_case() -> None:
    assert camel_case("disk_size_gb") == "diskSizeGb"
    assert camel_case("image") == "image"
