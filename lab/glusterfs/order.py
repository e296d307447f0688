"""What each patch of the series compiles, and whether it uses a name that only a later one defines."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePath
from typing import Final

from lab.glusterfs.series import Patch
from lab.glusterfs.sources import SOURCES

_LIBRARY: Final = PurePath("libglusterfs/src")
_INCLUDED_BY: Final = {"afr-common.c": "afr.c"}
_NO_CODE: Final = re.compile(r'"(?:\\.|[^"\\\n])*"|/\*.*?(?:\*/|$)|^ +\* .*', re.MULTILINE)
_FUNCTION: Final = re.compile(r"^(static .*\n)?(?!__attribute__)(\w+)\([^;{]*\)\n\{", re.MULTILINE)
_MACRO: Final = re.compile(r"^#define (\w+)", re.MULTILINE)


def _lines(patch: Patch, sign: str) -> dict[PurePath, str]:
    """Returns the added (`+`) or removed (`-`) lines by file."""
    parts = re.split(r"^--- a/.*\n\+\+\+ b/", patch.diff, flags=re.MULTILINE)[1:]
    return {
        PurePath(file): "\n".join(line[1:] for line in lines if line.startswith(sign))
        for file, *lines in map(str.splitlines, parts)
    }


def own_files(patch: Patch, sources: Path = SOURCES) -> list[PurePath]:
    """Returns our C files that the patch adds to a Makefile.am."""
    removed = _lines(patch, "-")
    named = re.compile(r"[\w-]+\.c\b").findall
    return sorted(
        file.with_name(name)
        for file, added in _lines(patch, "+").items()
        if file.name == "Makefile.am"
        for name in set(named(added)) - set(named(removed[file]))
        if (sources / file.with_name(name)).exists()
    )


def compiled(patch: Patch) -> list[PurePath]:
    """Returns the C files that the patch changes or adds to the build."""
    changed = {file.with_name(_INCLUDED_BY.get(file.name, file.name)) for file in _lines(patch, "+")}
    return sorted(file for file in changed if file.suffix == ".c") + own_files(patch)


def _new_code(patch: Patch, sources: Path) -> Iterator[tuple[PurePath, str]]:
    own = {file: (sources / file).read_text() for file in own_files(patch, sources)}
    for file, text in (_lines(patch, "+") | own).items():
        if file.suffix in (".c", ".h"):
            yield file, _NO_CODE.sub("", text)


def _definitions(file: PurePath, code: str) -> Iterator[tuple[PurePath, str]]:
    """Yields each function and macro, after the file or folder in which it is visible."""
    scope = file.parent if file.suffix == ".h" else file
    for name in _MACRO.findall(code):
        yield scope, name
    for static, name in _FUNCTION.findall(code):
        yield scope if static else file.parent, name


def early_uses(patches: Sequence[Patch], sources: Path = SOURCES) -> list[str]:
    """Returns a line for each function or macro that a patch uses before another one defines it."""
    first: dict[tuple[PurePath, str], int] = {}
    code = [dict(_new_code(patch, sources)) for patch in patches]
    for position, patch in enumerate(patches):
        # What a patch removes before any has defined it is upstream's.
        for file, removed in _lines(patch, "-").items():
            for name in re.findall(r"^\w+(?=\()", removed, re.MULTILINE) + _MACRO.findall(removed):
                for scope in (file, file.parent):
                    first.setdefault((scope, name), -1)
        for file, text in code[position].items():
            for definition in _definitions(file, text):
                first.setdefault(definition, position)
    return [
        f"{patch.name}: {file.name} uses {name} of {patches[later].name}"
        for position, patch in enumerate(patches)
        for file, text in code[position].items()
        for name in sorted(set(re.findall(r"\w+", text)))
        for scope in {file, file.parent, _LIBRARY}
        if (later := first.get((scope, name), -1)) > position
    ]
