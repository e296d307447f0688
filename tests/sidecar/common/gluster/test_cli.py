"""The wrapper of the gluster CLI, against a fake program: the arguments it passes and how it reads
answers."""

from __future__ import annotations

from pathlib import Path

import pytest
from gluster_sidecar.common.gluster.cli import Cli
from gluster_sidecar.errors import ActionError

pytestmark = pytest.mark.linux


def cli(folder: Path, script: str) -> Cli:
    program = folder / "gluster"
    program.write_text(f'#!/bin/sh\necho "$*" >> {folder}/asked\n{script}\n')
    program.chmod(0o755)
    return Cli(str(program))


def answer(code: int, why: str = "") -> str:
    words = f"<cliOutput><opRet>{code}</opRet><opErrno>0</opErrno><opErrstr>{why}</opErrstr></cliOutput>"
    return f"echo '<?xml version=\"1.0\"?>{words}'"


def test_no_command_asks_a_question_or_waits_for_ever(tmp_path: Path) -> None:
    """Mistake 12: the current CLI prompts before it creates a volume with two copies, and nobody answers."""
    cli(tmp_path, answer(0)).change("volume", "create", "data")
    assert (tmp_path / "asked").read_text().split() == [
        *("--mode=script", "--timeout=120", "--xml", "volume", "create", "data")
    ]


def test_a_refusal_is_an_error_in_glusters_own_words(tmp_path: Path) -> None:
    """Mistakes 9 and 10: the original ignored errors based on their text."""
    busy = "Another transaction is in progress for data. Please try again after some time."
    for script in (answer(-1, busy), answer(-1, busy) + "; exit 1", f"echo '{busy}' >&2; exit 1"):
        with pytest.raises(ActionError, match="Another transaction is in progress"):
            cli(tmp_path, script).change("volume", "start", "data")
    for known in ("volume data already exists", "Volume data does not exist", "is already part of a volume"):
        with pytest.raises(ActionError, match=known):
            cli(tmp_path, answer(-1, known)).change("volume", "create", "data")


def test_an_answer_without_xml_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(ActionError, match="no XML"):
        cli(tmp_path, "echo Error : Request timed out").ask("volume", "status", "data")


def test_a_heal_that_was_launched_is_no_error(tmp_path: Path) -> None:
    """This command has no XML output, which must not count as a failed step."""
    said = "Launching heal operation to perform index self heal on volume data has been"
    cli(tmp_path, f"echo '{said} successful'").change("volume", "heal", "data")
    with pytest.raises(ActionError, match="unsuccessful"):
        cli(tmp_path, f"echo '{said} unsuccessful: no'; exit 1").change("volume", "heal", "data")


def test_a_cli_that_hangs_or_is_not_there_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(ActionError, match="timed out"):
        cli(tmp_path, "exec sleep 600").ask("peer", "status", seconds=-9)
    with pytest.raises(ActionError, match="No such file"):
        Cli(str(tmp_path / "absent")).ask("peer", "status")
