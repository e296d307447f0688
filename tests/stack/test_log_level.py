"""`logLevel`, from the setting to the log."""

import subprocess
import sys

import pytest

from tests.stack.recording import ROOT, arguments, record_main, settings

VARIABLE = "GLUSTER_SIDECAR_LOG_LEVEL"


def levels(**config: str) -> dict[str, str]:
    """Returns the variable's value by the module that a container runs."""
    recording = record_main(settings(**config))
    return {
        container["args"][container["args"].index("-m") + 1].removeprefix("gluster_sidecar"): variable[
            "value"
        ]
        for kind in ("core/v1:ReplicationController", "apps/v1:DaemonSet", "apps/v1:Deployment")
        for request in recording.of(f"kubernetes:{kind}")
        for container in request.object["spec"]["template"]["spec"]["containers"]
        for variable in container.get("env", ())
        if variable["name"] == VARIABLE
    }


def test_it_reaches_the_pods() -> None:
    modules = ("", ".daemon", ".csi.hold", ".csi.plugin", ".csi.controller")
    assert levels() == dict.fromkeys(modules, "info")
    assert levels(logLevel="debug") == dict.fromkeys(modules, "debug")


@pytest.mark.parametrize("typed", ["WARNING", "warn", " Warn "])
def test_usual_spellings_are_accepted(typed: str) -> None:
    assert arguments(log_level=typed).log_level == "warning"


@pytest.mark.parametrize(("level", "lines"), [("debug", 3), ("", 2), ("warning", 1), ("loud", 2)])
def test_lower_levels_are_not_logged(level: str, lines: int) -> None:
    code = "import logging; from gluster_sidecar.common.system import logs; logs.configure();"
    code += "logging.debug('a'); logging.info('b'); logging.warning('c')"
    done = subprocess.run(
        [sys.executable, "-c", code],
        cwd=ROOT / "sidecar",
        env={VARIABLE: level},
        capture_output=True,
        check=True,
    )
    assert len(done.stderr.splitlines()) == lines
