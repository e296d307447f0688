"""Installs Pulumi's plugins: real ones if available, stand-ins otherwise.

Pulumi searches the PATH, its own folder, and `$PULUMI_HOME/plugins/<kind>-<name>-v<version>/`. There the
version must match what the installed Python package requires, and the folder must not be a symlink. A
stand-in has a `STAND_IN` file in its folder and `MARK` in its launcher.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Final, Literal

from lab.errors import LabError
from lab.standins.language_python.environment import Environment
from lab.standins.language_python.host import VERSION as HOST_VERSION
from lab.standins.pulumi_plugin.errors import ProviderError
from lab.trees import remove_tree

CHECKOUT: Final = Path(__file__).resolve().parents[2]
STAND_IN: Final = "STAND-IN"
MARK: Final = "# A stand-in of gluster-stack's lab, not Pulumi's own."
PATIENCE: Final = 60
"""The download timeout in seconds. Without a network, a download fails immediately."""
_SHEBANG_LIMIT: Final = 120

Origin = Literal["real", "stand-in"]


@dataclass(frozen=True)
class Origins:
    kubernetes: Origin
    gcp: Origin
    language: Origin

    def parts(self) -> dict[str, str]:
        """Maps each component's display name to its origin in this run."""
        names = ("kubernetes provider", "gcp provider", "Python language host")
        return dict(zip(names, asdict(self).values(), strict=True))


@dataclass(frozen=True)
class _Plugin:
    kind: str
    name: str
    version: str
    module: str
    """Where the stand-in's `main` is."""

    @property
    def folder(self) -> str:
        return f"{self.kind}-{self.name}-v{self.version}"

    @property
    def program(self) -> str:
        return f"pulumi-{self.kind}-{self.name}"


_failed = set[str]()
"""Downloads that failed in this process: they are not tried again."""


def install(pulumi_home: Path, bin_directory: Path, python: Path, language_exec: Path | None) -> Origins:
    """Installs the plugins for the program that `python` runs, and returns their origins. Raises LabError.

    `bin_directory` holds the `pulumi` in use. `language_exec` is the SDK's `pulumi-language-python-exec`, or
    None if pulumi came with its own language host.
    """
    try:
        versions = {p["name"]: p["version"] for p in _environment(python).plugins()}
    except ProviderError as error:
        raise LabError(f"the stack's Python packages: {error}") from error
    for name in ("kubernetes", "gcp"):
        if name not in versions:
            raise LabError(f"pulumi-{name} is not installed for {python}: pip install -r requirements.txt")
    plugins = pulumi_home / "plugins"
    kubernetes = _provider("kubernetes", versions["kubernetes"])
    return Origins(
        kubernetes=_install_provider(kubernetes, plugins, bin_directory, python),
        gcp=_install_google(_provider("gcp", versions["gcp"]), plugins, bin_directory, python),
        language=_install_language(plugins, bin_directory, python, language_exec),
    )


def _environment(python: Path) -> Environment:
    return Environment("pip", python.parent.parent, CHECKOUT)


def _provider(name: str, version: str) -> _Plugin:
    return _Plugin("resource", name, version, f"lab.standins.pulumi_{name}.provider")


def _install_provider(plugin: _Plugin, plugins: Path, bin_directory: Path, python: Path) -> Origin:
    target = plugins / plugin.folder
    if _on_path(plugin, bin_directory) or _is_real(target, plugin):
        return "real"
    for folder in _usual_folders(os.environ):
        real = folder / plugin.folder
        if real.resolve() != target.resolve() and _is_real(real, plugin):
            _link(real, target)
            return "real"
    if _download(plugin, target, bin_directory):
        return "real"
    _stand_in(plugin, target, python)
    return "stand-in"


def _install_google(plugin: _Plugin, plugins: Path, bin_directory: Path, python: Path) -> Origin:
    """Always installs the stand-in, because the real provider would try to reach Google Cloud."""
    found = _on_path(plugin, bin_directory)
    if found is not None:
        raise LabError(f"{found} would be used in place of the lab's Google: take it off the PATH")
    _stand_in(plugin, plugins / plugin.folder, python)
    return "stand-in"


def _install_language(plugins: Path, bin_directory: Path, python: Path, language_exec: Path | None) -> Origin:
    plugin = _Plugin("language", "python", HOST_VERSION, "lab.standins.language_python.host")
    target = plugins / plugin.folder
    beside = (bin_directory / "pulumi").resolve().parent / plugin.program
    if _on_path(plugin, bin_directory) or _is_executable(beside):
        _remove(target)
        return "real"
    if language_exec is None:
        raise LabError(
            f"no {plugin.program} beside {beside.parent / 'pulumi'} or on the PATH: install Pulumi again"
        )
    runner = target / language_exec.name
    _stand_in(plugin, target, python, f"Path({str(runner)!r})")
    if not runner.exists() or runner.read_bytes() != language_exec.read_bytes():
        shutil.copyfile(language_exec, runner)
        runner.chmod(0o755)
    return "stand-in"


def _usual_folders(environment: Mapping[str, str]) -> list[Path]:
    homes = (environment.get("PULUMI_HOME"), str(Path(environment.get("HOME", "/root")) / ".pulumi"))
    return [Path(home) / "plugins" for home in homes if home]


def _on_path(plugin: _Plugin, bin_directory: Path) -> Path | None:
    """Returns the real plugin on the PATH, if any. Pulumi prefers it to all others."""
    path = f"{bin_directory}:{os.environ.get('PATH', os.defpath)}"
    found = shutil.which(plugin.program, path=path)
    return Path(found) if found and not _is_marked(Path(found)) else None


def _is_executable(file: Path) -> bool:
    return file.is_file() and os.access(file, os.X_OK) and not _is_marked(file)


def _is_real(folder: Path, plugin: _Plugin) -> bool:
    return not (folder / STAND_IN).exists() and _is_executable(folder / plugin.program)


def _is_marked(file: Path) -> bool:
    with file.open("rb") as start:
        return MARK.encode() in start.read(1024)


def _link(real: Path, target: Path) -> None:
    """Links each file separately, because Pulumi does not follow a symlink to a plugin folder."""
    _remove(target)
    target.mkdir(parents=True)
    for file in real.iterdir():
        (target / file.name).symlink_to(file.resolve())


def _download(plugin: _Plugin, target: Path, bin_directory: Path) -> bool:
    """Downloads into a temporary folder first, because the installed stand-in may be in use."""
    if plugin.folder in _failed:
        return False
    home = target.parent.parent / "download"
    _remove(home)
    environment = {**os.environ, "PULUMI_HOME": str(home), "PULUMI_SKIP_UPDATE_CHECK": "true"}
    environment.pop("PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", None)
    command = [str(bin_directory / "pulumi"), "plugin", "install", plugin.kind, plugin.name, plugin.version]
    try:
        subprocess.run(command, env=environment, capture_output=True, timeout=PATIENCE, check=True)
        found = home / "plugins" / plugin.folder
        if not _is_real(found, plugin):
            raise FileNotFoundError(found)
        _remove(target)
        target.parent.mkdir(parents=True, exist_ok=True)
        found.rename(target)
    except (OSError, subprocess.SubprocessError):
        _failed.add(plugin.folder)
        return False
    finally:
        _remove(home)
    return True


def _remove(folder: Path) -> None:
    if folder.is_symlink():
        folder.unlink()
    remove_tree(folder)


def _stand_in(plugin: _Plugin, target: Path, python: Path, arguments: str = "") -> None:
    """Installs a stand-in. Replaces the launcher only if it differs, as another `up` may be running."""
    if _is_real(target, plugin):
        _remove(target)
    target.mkdir(parents=True, exist_ok=True)
    (target / STAND_IN).write_text(f"Made by {CHECKOUT}/lab/standins/install.py\n")
    program, text = target / plugin.program, _launcher(plugin, python, arguments)
    if not program.exists() or program.read_text() != text:
        new = target / f".{plugin.program}.new"
        new.write_text(text)
        new.chmod(0o755)
        new.replace(program)


def _launcher(plugin: _Plugin, python: Path, arguments: str) -> str:
    line = f"#!{python}"
    if len(line) > _SHEBANG_LIMIT or " " in line:
        # A shebang cannot be long or contain spaces. The shell runs the second line; Python skips it.
        line = f"#!/bin/sh\n'''exec' \"{python}\" \"$0\" \"$@\"\n' '''"
    return f"""{line}
{MARK}
import gc
import sys
from importlib.util import find_spec, module_from_spec
from pathlib import Path

gc.set_threshold(200_000)  # most runs are short, and little more than their imports
sys.path[0] = {str(CHECKOUT)!r}
# A plugin needs only `pulumi.runtime.proto`, and these two would import the whole SDK.
for package in ("pulumi", "pulumi.runtime"):
    sys.modules[package] = module_from_spec(find_spec(package))

from {plugin.module} import main

main({arguments})
"""
