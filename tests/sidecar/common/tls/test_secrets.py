"""How certificates are issued and how the authority is rotated. Certificates are plain strings here;
`tests/integration/security/test_encryption.py` uses real ones."""

from __future__ import annotations

import time
from base64 import b64decode, b64encode
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from gluster_sidecar.common.tls import secrets
from gluster_sidecar.common.tls.certificates import Pair
from gluster_sidecar.common.tls.secrets import ClientKeys, NodeKeys
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.errors import ActionError, ApiError, Conflict

END = "-----END CERTIFICATE-----\n"


class Words:
    """Stands in for `certificates`: a certificate is `NAME by SIGNER`."""

    def __init__(self) -> None:
        self.made = self.authorities = 0
        self.ending = set[str]()

    def new_authority(self, name: str) -> Pair:
        self.authorities += 1
        return Pair(f"A{self.authorities} by A{self.authorities}{END}", f"key of A{self.authorities}")

    def new_certificate(self, authority: Pair, name: str) -> Pair:
        if END not in authority.certificate:
            raise ActionError("it cannot sign")
        self.made += 1
        return Pair(f"{name} by {authority.certificate}", f"key {self.made} of {name}")

    def is_valid_for(self, certificate: Path, days: int = 60) -> bool:
        return certificate.exists() and certificate.read_text() not in self.ending

    def expires_at(self, certificate: Path) -> datetime:
        return datetime(2030, 1, 1, tzinfo=UTC)

    def each(self, text: str) -> list[str]:
        return [part + END for part in text.split(END)[:-1]]

    def is_signed(self, certificate: Path, signers: Path) -> bool:
        signer = certificate.read_text().partition(" by ")[2].partition(" by ")[0].strip()
        return bool(signer) and f"{signer} by" in signers.read_text()


class Secrets:
    """An API with the two Secrets, as the stack declares them."""

    def __init__(self) -> None:
        self.data: dict[str, dict[str, str]] = {"gluster-authority": {}, "gluster-client-certificate": {}}
        self.version = 0

    def get(self, path: str) -> dict[str, Any]:
        name = path.rpartition("/")[2]
        data = {key: b64encode(text.encode()).decode() for key, text in self.data[name].items()}
        return {"metadata": {"name": name, "resourceVersion": str(self.version)}, "data": data}

    def merge(self, path: str, change: dict[str, Any]) -> None:
        if change["metadata"]["resourceVersion"] != str(self.version):
            raise Conflict("somebody wrote first", 409)
        self.version += 1
        found = {key: b64decode(text).decode() for key, text in change["data"].items()}
        self.data[path.rpartition("/")[2]] |= found


@pytest.fixture
def words(monkeypatch: pytest.MonkeyPatch) -> Words:
    made = Words()
    monkeypatch.setattr(secrets, "certificates", made)
    return made


def node(api: Secrets, number: int, **settings: str) -> NodeKeys:
    return NodeKeys(api, replace(Settings(), **settings), f"node-{number}")  # type: ignore[arg-type]


def place(root: Path, name: str) -> Path:
    (folder := root / name).mkdir()
    return folder


def own(folder: Path) -> str:
    return (folder / "own.pem").read_text().partition(END)[0]


def test_the_first_node_creates_the_authority(words: Words, tmp_path: Path) -> None:
    api, one, two, client = Secrets(), *(place(tmp_path, name) for name in ("1", "2", "client"))
    with pytest.raises(ApiError, match="no certificate yet"):
        ClientKeys(api, Settings())(client)  # type: ignore[arg-type]
    node(api, 1)(one)
    node(api, 2)(two)
    ClientKeys(api, Settings())(client)  # type: ignore[arg-type]
    assert (own(one), own(two), own(client)) == (
        "node-1 by A1 by A1",
        "node-2 by A1 by A1",
        "clients by A1 by A1",
    )
    assert {(folder / "ca.pem").read_text() for folder in (one, two, client)} == {f"A1 by A1{END}"}
    assert "key of A1" not in "".join(file.read_text() for file in client.iterdir()), "it could sign"
    assert {file.stat().st_mode & 0o77 for folder in (one, client) for file in folder.iterdir()} == {0}


def test_an_expiring_certificate_is_renewed(words: Words, tmp_path: Path) -> None:
    api, folder = Secrets(), place(tmp_path, "1")
    node(api, 1)(folder)
    before, made = (folder / "own.pem").read_text(), words.made
    node(api, 1)(folder)
    assert words.made == made, "once is enough"
    words.ending = {before, (folder / "clients.pem").read_text()}
    node(api, 1)(folder)
    assert (folder / "own.pem").read_text() != before
    assert words.made == made + 2, "that of the clients, too"


def test_a_new_authority_is_trusted_then_signs_then_replaces_the_old_one(
    words: Words, tmp_path: Path
) -> None:
    api, one, two = Secrets(), place(tmp_path, "1"), place(tmp_path, "2")
    both = ((node(api, 1), one), (node(api, 2), two))
    for keep, folder in both:
        keep(folder)
    del api.data["gluster-authority"]["tls.crt"], api.data["gluster-authority"]["tls.key"]

    def after(seconds: int) -> None:
        for keep, folder in both:
            if seconds:
                api.data["gluster-authority"]["since"] = str(int(time.time()) - seconds)  # noqa: TID251
            keep(folder)

    after(0)
    assert [own(folder) for _, folder in both] == ["node-1 by A1 by A1", "node-2 by A1 by A1"]
    for _, folder in both:
        assert (folder / "ca.pem").read_text() == f"A2 by A2{END}A1 by A1{END}"
    after(secrets.TURN_SECONDS + 1)
    assert [own(folder) for _, folder in both] == ["node-1 by A2 by A2", "node-2 by A2 by A2"]
    assert api.data["gluster-client-certificate"]["tls.crt"].startswith("clients by A2")
    assert api.data["gluster-client-certificate"]["ca.crt"].endswith(f"A1 by A1{END}"), (
        "some have the old one"
    )
    after(2 * secrets.TURN_SECONDS + 1)
    assert (one / "ca.pem").read_text() == f"A2 by A2{END}"
    assert {secret["ca.crt"] for secret in api.data.values()} == {f"A2 by A2{END}"}


def test_a_supplied_authority_is_never_overwritten(words: Words, tmp_path: Path) -> None:
    api, folder = Secrets(), place(tmp_path, "1")
    api.data["mine"] = {}
    with pytest.raises(ApiError, match=r"Secret mine has no tls.crt and tls.key"):
        node(api, 1, authority="mine")(folder)
    given, above = words.new_authority("mine"), f"root by root{END}"
    api.data["mine"] = {"tls.crt": given.certificate + above, "tls.key": given.key, "ca.crt": above}
    before = dict(api.data["mine"])
    node(api, 1, authority="mine")(folder)
    assert own(folder) == "node-1 by A1 by A1"
    assert api.data["mine"] == before
    assert (folder / "ca.pem").read_text() == given.certificate, "who else the root signed does not get in"


def test_a_malformed_secret_changes_nothing(words: Words, tmp_path: Path) -> None:
    api, folder = Secrets(), place(tmp_path, "1")
    node(api, 1)(folder)
    before = {file.name: file.read_text() for file in folder.iterdir()}
    api.data["gluster-authority"] |= {"tls.crt": "rubbish", "tls.key": "more of it"}
    with pytest.raises(ActionError):
        node(api, 1)(folder)
    assert {file.name: file.read_text() for file in folder.iterdir()} == before


def test_our_authority_is_replaced_in_its_last_year(words: Words, tmp_path: Path) -> None:
    api, folder = Secrets(), place(tmp_path, "1")
    node(api, 1)(folder)
    words.ending = {f"A1 by A1{END}"}
    node(api, 1)(folder)
    assert (folder / "ca.pem").read_text() == f"A2 by A2{END}A1 by A1{END}"
    assert own(folder) == "node-1 by A1 by A1", "until all trust the new one"


def test_watched_secrets_cost_no_request(words: Words, tmp_path: Path) -> None:
    api, folder, client = Secrets(), place(tmp_path, "1"), place(tmp_path, "client")
    node(api, 1)(folder)
    watched = {name: api.get(name) for name in api.data}
    NodeKeys(None, Settings(), "node-1", watched.get)(folder)
    ClientKeys(None, Settings(), watched.get)(client)
    assert own(client) == "clients by A1 by A1"


def test_a_lagging_watch_creates_one_authority(words: Words, tmp_path: Path) -> None:
    api, folder = Secrets(), place(tmp_path, "1")
    keys = NodeKeys(api, Settings(), "node-1", {name: api.get(name) for name in api.data}.get)
    keys(folder)
    keys(folder)
    assert (folder / "ca.pem").read_text() == api.data["gluster-authority"]["tls.crt"] == f"A1 by A1{END}"


def test_a_cluster_that_was_stopped_until_its_certificates_ended_renews_them(words, tmp_path):
    """Only the Secrets outlast the pods."""
    api, client = Secrets(), place(tmp_path, "client")
    node(api, 1)(place(tmp_path, "before"))
    ClientKeys(api, Settings())(client)
    ended = (client / "own.pem").read_text()
    words.ending = {api.data["gluster-client-certificate"]["tls.crt"]}
    node(api, 1)(place(tmp_path, "after"))
    ClientKeys(api, Settings())(client)
    assert (client / "own.pem").read_text() != ended
