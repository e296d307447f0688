"""Generated wheels for pip. They are the same in every run."""

from __future__ import annotations

import random
import zipfile
from pathlib import Path
from typing import Final

from bench.comparison.source_tree import MEDIAN_BYTES
from bench.comparison.workloads import pip_install
from tests.integration.commands import run

MODULES: Final = 10
INSTALLED_FILES: Final = 2 * MODULES + 6
"""Of one wheel: each module with its bytecode, and the metadata."""


def contents(package: str) -> dict[str, str]:
    """Returns the files of a wheel whose package imports all its modules."""
    chance, metadata = random.Random(package), f"{package}-1.dist-info"
    modules = [f"module{number}" for number in range(1, MODULES)]
    files = {
        f"{package}/__init__.py": f"from . import {', '.join(modules)}\n",
        **{
            f"{package}/{name}.py": f"TEXT = '{chance.randbytes(MEDIAN_BYTES // 2).hex()}'\n"
            for name in modules
        },
        f"{metadata}/METADATA": f"Metadata-Version: 2.1\nName: {package}\nVersion: 1\n",
        f"{metadata}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    record = f"{metadata}/RECORD"
    return {**files, record: "".join(f"{name},,\n" for name in (*files, record))}


def make(source: Path, files: int) -> None:
    """Writes `wheels` that install about that many files, and installs them as `packages`, to count them."""
    (source / "wheels").mkdir()
    for number in range(max(1, round(files / INSTALLED_FILES))):
        with zipfile.ZipFile(source / f"wheels/package{number}-1-py3-none-any.whl", "w") as wheel:
            for name, text in contents(f"package{number}").items():
                wheel.writestr(name, text)
    run(*pip_install(str(source), f"{source}/packages"))
