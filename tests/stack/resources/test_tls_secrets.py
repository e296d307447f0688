"""What the stack declares for encrypted connections: Secrets that others fill, and who may read them."""

from __future__ import annotations

import pytest
from gluster_sidecar import contract

from gluster_stack.layout import app_label_paths
from tests.stack.recording import MAP, ROLE, SECRET, Recording, record

READ = ("get", "list", "watch")


@pytest.fixture(scope="module")
def encrypted() -> Recording:
    return record()


def rights(recording: Recording, role: str) -> dict[str, list[str]]:
    """Returns the Secrets that the role may access, by verb."""
    rules = recording.manifest(ROLE, role)["rules"]
    others = [(rule["verbs"], rule["resourceNames"]) for rule in rules if rule["resources"] != ["secrets"]]
    assert others == ([(["delete"], [contract.FILTER])] if role == "gluster-keys" else [])
    return {
        verb: rule["resourceNames"]
        for rule in rules
        if rule["resources"] == ["secrets"]
        for verb in rule["verbs"]
    }


def test_secrets_are_created_empty_and_external_changes_are_kept(encrypted: Recording) -> None:
    for name in (contract.AUTHORITY, contract.CLIENT_CERTIFICATE):
        secret = encrypted.one(SECRET, name)
        assert "data" not in secret.object
        assert "stringData" not in secret.object
        assert list(secret.raw.ignoreChanges) == ["data", *app_label_paths()]


def test_nobody_reads_another_secret_and_clients_cannot_sign(encrypted: Recording) -> None:
    both = [contract.AUTHORITY, contract.CLIENT_CERTIFICATE]
    assert {verb: sorted(names) for verb, names in rights(encrypted, "gluster-keys").items()} == {
        **dict.fromkeys(READ, both),
        "patch": both,
    }
    assert rights(encrypted, "gluster-client-keys") == {verb: [contract.CLIENT_CERTIFICATE] for verb in READ}


def test_a_supplied_authority_is_read_only() -> None:
    given = record(encryption="tls", certificate_authority="mine")
    assert [secret.object["metadata"]["name"] for secret in given.of(SECRET)] == [contract.CLIENT_CERTIFICATE]
    assert rights(given, "gluster-keys") == {
        **{verb: ["mine", contract.CLIENT_CERTIFICATE] for verb in READ},
        "patch": [contract.CLIENT_CERTIFICATE],
    }


def test_encryption_changes_the_plan_and_rolls_no_pod(encrypted: Recording) -> None:
    plain = record(encryption="none")
    assert not plain.of(SECRET)
    said = [one.manifest(MAP, contract.PLAN_NAME)["data"] for one in (encrypted, plain)]
    assert [data.get("encryption") for data in said] == ["tls", None]
    assert said[0]["template"] == said[1]["template"]
    marks = encrypted.manifest(MAP, contract.STATUS_NAME)["metadata"]["annotations"]
    assert marks == {contract.ENCRYPTION_ANNOTATION: contract.ENCRYPTED}, "a pool may form before the plan"
