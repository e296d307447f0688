"""Finding unencrypted connections to GlusterFS in the kernel's tables."""

from __future__ import annotations

from pathlib import Path

import pytest
from gluster_sidecar.common.gluster import connections

HEAD = "  sl  local_address rem_address   st tx_queue"
LISTENS, ESTABLISHED, ENDS = "0A", "01", "06"


def row(here: str, there: str, state: str) -> str:
    return f"   0: {here} {there} {state} 00000000:00000000"


@pytest.fixture
def tables(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setattr(connections, "TABLES", (tmp_path / "tcp", tmp_path / "tcp6"))
    rows = [
        row("00000000:5DC7", "00000000:0000", LISTENS),  # glusterd, 24007
        row("00000000:C000", "00000000:0000", LISTENS),  # a brick, 49152
        row("0200000A:5DC7", "0700000A:BFFF", ESTABLISHED),
        row("0200000A:C000", "0800000A:BFFE", ESTABLISHED),
        row("0200000A:C000", "0900000A:BFFE", ENDS),
        row("0200000A:C012", "0100000A:192B", ESTABLISHED),  # the kubelet's, to the API server
        row("0200000A:1538", "0600000A:BFFE", ESTABLISHED),
    ]
    (tmp_path / "tcp").write_text("\n".join([HEAD, *rows]) + "\n")
    return tmp_path


def test_connections_that_exist_at_the_start_count_as_plain(tables: Path) -> None:
    connections.note_all(tables / "plain")
    assert {file.name for file in (tables / "plain").iterdir()} == {"10.0.0.7:49151", "10.0.0.8:49150"}


def test_closed_connections_are_forgotten(tables: Path) -> None:
    (plain := tables / "plain").mkdir()
    for name in ("10.0.0.7:49151", "10.0.0.9:49150"):
        (plain / name).touch()
    assert connections.plain(plain).keys() == {"10.0.0.7"}
    assert [file.name for file in plain.iterdir()] == ["10.0.0.7:49151"]


def test_clients_are_counted_only_for_a_brick_that_listens(tables: Path) -> None:
    assert connections.brick_clients() == 1
    for port, clients in (("C000", 0), ("5DC7", None)):
        (tables / "tcp").write_text(f"{HEAD}\n{row(f'00000000:{port}', '00000000:0000', LISTENS)}\n")
        assert connections.brick_clients() == clients
