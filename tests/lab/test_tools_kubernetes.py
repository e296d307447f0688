"""Where the lab takes Kubernetes from, and that `make up` changes no tracked file."""

from __future__ import annotations

import hashlib
import subprocess
from pathlib import Path

import pytest

from lab import stack
from lab.paths import CHECKOUT
from lab.tools import kubernetes


def release(folder: Path, version: str) -> Path:
    """Writes programs that print their name and version, each with its checksum."""
    folder.mkdir(exist_ok=True)
    for name in kubernetes.NAMES:
        text = f"#!/bin/sh\necho {name} Kubernetes {version} $*\n"
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)
        (folder / f"{name}.sha256").write_text(hashlib.sha256(text.encode()).hexdigest())
    return folder


def test_the_path_serves_only_with_all_programs_in_one_supported_version(tmp_path: Path) -> None:
    path = {"PATH": str(release(tmp_path, "v1.33.4"))}
    assert kubernetes.on_path(path) == ([tmp_path / name for name in kubernetes.NAMES], "v1.33.4")
    (tmp_path / "kubelet").write_text("#!/bin/sh\necho Kubernetes v1.34.0\n")
    assert kubernetes.on_path(path) == ((), "")
    release(tmp_path, "v1.29.9")
    assert kubernetes.on_path(path) == ((), "")
    (release(tmp_path, "v1.33.4") / "kube-proxy").unlink()
    assert kubernetes.on_path(path) == ((), "")


def test_a_download_is_checked_and_runs_by_name(tmp_path: Path) -> None:
    site = release(tmp_path / "site", "v1.34.4")
    kubernetes.download(tmp_path, print, f"{site.as_uri()}/{{name}}")
    (tmp_path / "kube").write_text(kubernetes.DISPATCHER)
    said = subprocess.check_output(["sh", tmp_path / "kube", "kubelet", "-v"], text=True)
    assert said == "kubelet Kubernetes v1.34.4 -v\n"
    (site / "kubelet").write_text("altered")
    with pytest.raises(ValueError, match="kubelet does not match its checksum"):
        kubernetes.download(tmp_path, print, f"{site.as_uri()}/{{name}}")


def test_the_labs_stack_has_an_ignored_copy_of_the_settings(tmp_path: Path) -> None:
    shipped, own = tmp_path / "Pulumi.dev.yaml", tmp_path / "Pulumi.lab.yaml"
    shipped.write_text("shipped")
    stack.copy_settings(tmp_path, print)
    assert own.read_text() == "shipped"
    own.write_text("changed by pulumi")
    stack.copy_settings(tmp_path, print)
    assert (shipped.read_text(), own.read_text()) == ("shipped", "changed by pulumi")
    assert f"/{own.name}" in (CHECKOUT / ".gitignore").read_text().split()


def test_an_edit_of_the_shipped_settings_is_named_even_after_pulumi_wrote_the_copy(tmp_path: Path) -> None:
    shipped, own = tmp_path / "Pulumi.dev.yaml", tmp_path / "Pulumi.lab.yaml"
    shipped.write_text("shipped")
    stack.copy_settings(tmp_path, pytest.fail)
    shipped.write_text("edited")
    own.write_text("changed by pulumi")
    said = list[str]()
    stack.copy_settings(tmp_path, said.append)
    assert [line.partition(",")[0] for line in said] == ["Pulumi.dev.yaml has changed"]
    own.unlink()
    for _ in range(2):
        stack.copy_settings(tmp_path, pytest.fail)
    assert own.read_text() == "edited"
