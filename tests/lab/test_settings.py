"""Settings are read from the environment and stored in the record. Invalid ones are reported together."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from lab import node_config
from lab.addresses import Link
from lab.errors import LabError
from lab.settings import Record, Settings
from lab.supply import other_release


def test_defaults() -> None:
    assert Settings.from_environment({}) == Settings()
    assert Settings().zone(1) == Settings().zone(6)


def test_a_folder_without_the_programs_of_kubernetes_is_refused(tmp_path: Path) -> None:
    (tmp_path / "kubelet").touch(mode=0o755)
    assert other_release({}) is None
    with pytest.raises(LabError, match=r"LAB_KUBERNETES=.* lacks kube-apiserver, .*, kube-proxy: name"):
        other_release({"LAB_KUBERNETES": str(tmp_path)})


def test_zones_are_given_in_turn() -> None:
    settings = Settings.from_environment({"LAB_ZONES": "a-b1-c, a-b1-d", "LAB_NODES": "3"})
    assert [settings.zone(n) for n in (1, 2, 3)] == ["a-b1-c", "a-b1-d", "a-b1-c"]


def test_all_invalid_settings_are_reported_together() -> None:
    with pytest.raises(LabError, match=r"LAB_NODES=zero .*; LAB_NODE_GRACE=1 "):
        Settings.from_environment({"LAB_NODES": "zero", "LAB_NODE_GRACE": "1"})


def test_a_record_is_read_as_it_was_written(tmp_path: Path) -> None:
    record = Record(Settings(nodes=2, zones=("x", "y")), Link("169.254.1.1", "169.254.1.2"), "boot")
    record.write(tmp_path / "lab.json")
    assert Record.read(tmp_path / "lab.json") == record
    assert Record.read(tmp_path / "none.json") is None


def test_a_corrupt_record_suggests_make_down(tmp_path: Path) -> None:
    (tmp_path / "lab.json").write_text("{}")
    with pytest.raises(LabError, match="make down"):
        Record.read(tmp_path / "lab.json")


def test_the_proxy_mode_reaches_kube_proxy_and_an_unknown_one_is_refused() -> None:
    mode = Settings.from_environment({"LAB_PROXY_MODE": "NFTables"}).proxy_mode
    assert node_config.kube_proxy("pki", mode)["mode"] == "nftables"
    with pytest.raises(LabError, match="LAB_PROXY_MODE=ipvs is not iptables or nftables"):
        Settings.from_environment({"LAB_PROXY_MODE": "ipvs"})


def test_a_record_without_a_proxy_mode_means_iptables(tmp_path: Path) -> None:
    file = tmp_path / "lab.json"
    Record(Settings(), Link("169.254.1.1", "169.254.1.2"), "boot").write(file)
    data = json.loads(file.read_text())
    del data["settings"]["proxy_mode"]
    file.write_text(json.dumps(data))
    record = Record.read(file)
    assert record is not None
    assert record.settings.proxy_mode == "iptables"
