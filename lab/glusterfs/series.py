"""The patch series on disk: the patches with their DEP-3 headers, `series`, and the table in the README."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from email.parser import HeaderParser
from itertools import groupby
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.paths import CHECKOUT

PATCHES: Final = CHECKOUT / "sidecar/glusterfs/patches"
FIELDS: Final = ("Description", "Origin", "Forwarded", "Test", "Untested")
NAME: Final = re.compile(r"[a-z0-9]+(-[a-z0-9]+)*\.patch")
_NO_TEXT: Final = re.compile(r"^(old mode |Binary files )", re.MULTILINE)
_NEW_FILE: Final = re.compile(r"^(new file mode |--- /dev/null)", re.MULTILINE)
_TABLE: Final = "| patch | group | what it does |\n|---|---|---|\n"


@dataclass(frozen=True)
class Patch:
    name: str
    header: str
    diff: str

    def field(self, name: str) -> str:
        return str(HeaderParser().parsestr(self.header).get(name, ""))

    @property
    def title(self) -> tuple[str, str]:
        """The part of GlusterFS, and what the patch does to it.

        >>> Patch("a.patch", "Description: cluster/afr: sync first\\n Symptom: ...", "").title
        ('cluster/afr', 'sync first')
        """
        part, _, summary = self.field("Description").partition("\n")[0].partition(": ")
        return part, summary

    @property
    def tests(self) -> list[str]:
        """The node IDs of the tests that show its symptom, and then other files that need it.

        >>> Patch("a.patch", "Test: tests/test_a.py::test_it[(1, 2)], tests/test_b.py", "").tests
        ['tests/test_a.py::test_it[(1, 2)]', 'tests/test_b.py']
        """
        return re.split(r",\s+(?=tests/)", self.field("Test"))

    @property
    def group(self) -> str:
        """Its heading in `series`. A patch without a feature is a fix that upstream could take."""
        feature = self.field("Feature")
        return f"our feature: {feature}" if feature else f"fix for upstream: {self.title[0]}"

    def check(self) -> None:
        """Raises LabError if the patch is not fit for the series."""
        if self.name.startswith(("fixup!", "squash!", "amend!")):
            raise LabError(
                f"{self.name!r} is still a commit of its own: run `git rebase -i --autosquash stock`"
            )
        if not NAME.fullmatch(self.name):
            raise LabError(f"{self.name!r} is no name of a patch: use one such as afr-lost-copies.patch")
        if missing := [name for name in FIELDS if not self.field(name)]:
            raise LabError(
                f"{self.name} lacks {', '.join(missing)} in its header, which ends at the first empty line"
            )
        if not self.title[1]:
            raise LabError(f"{self.name} names no part: begin as in `Description: cluster/afr: sync first`")
        if not self.diff:
            raise LabError(f"{self.name} changes nothing: drop it")
        if _NEW_FILE.search(self.diff):
            raise LabError(f"{self.name} adds a file: put it at the same path below sidecar/glusterfs/src")
        if _NO_TEXT.search(self.diff):
            raise LabError(f"{self.name} has a mode or a binary file: a patch keeps only text")


def read(folder: Path = PATCHES) -> list[Patch]:
    """Returns the patches in their order."""
    lines = (folder / "series").read_text().splitlines()
    patches = []
    for name in (line for line in lines if line and not line.startswith("#")):
        header, _, diff = (folder / name).read_text().partition("\n---\n")
        patches.append(Patch(name, header, diff))
    return patches


def write(patches: Sequence[Patch], folder: Path = PATCHES) -> None:
    """Makes the folder hold these patches alone. Raises LabError, and writes nothing, if one is not fit."""
    names = [patch.name for patch in patches]
    for patch in patches:
        patch.check()
        if names.count(patch.name) > 1:
            raise LabError(f"{patch.name} stands twice: squash the two commits, or rename one")
    for file in folder.glob("*.patch"):
        if file.name not in names:
            file.unlink()
    for patch in patches:
        (folder / patch.name).write_text(f"{patch.header}\n---\n{patch.diff}")
    groups = groupby(patches, key=lambda patch: patch.group)
    (folder / "series").write_text(
        "\n".join(f"# {group}\n" + "".join(f"{patch.name}\n" for patch in some) for group, some in groups)
    )
    readme = folder / "README.md"
    rows = "".join(
        f"| [{p.name.removesuffix('.patch')}]({p.name}) | {p.group} | {p.title[1]} |\n" for p in patches
    )
    readme.write_text(readme.read_text().partition(_TABLE)[0] + _TABLE + rows)
