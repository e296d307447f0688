"""Compares the contents of a writer's folder with the expected state. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from chaos.contents import parse
from chaos.expected import Expected
from chaos.files import ROOT, File, Key
from chaos.findings import Finding, Kind, of_content
from chaos.scan import TWICE, Entry, Tree


@dataclass
class Comparison:
    """Determines which file each name refers to, because a name or file may be in an earlier state."""

    expected: Expected
    found: Tree
    files: dict[str, int] = field(default_factory=dict)
    """File numbers by path."""
    folders: dict[int, list[str]] = field(default_factory=lambda: {ROOT: [""]})
    """Where each folder was found: one whose rename may be undone can have both names."""
    findings: list[Finding] = field(default_factory=list)

    def run(self) -> list[Finding]:
        for path, entry in sorted(self.found.items()):  # a folder comes before what is in it
            parent, _, name = path.rpartition("/")
            self.files[path] = self._identify(path, (self.files[parent] if parent else ROOT, name), entry)
        self.findings += self._missing()
        return self.findings

    def _identify(self, path: str, key: Key, entry: Entry) -> int:
        options = [number for number in self.expected.options(key) if number is not None]
        if entry.error:
            kind = Kind.DOUBLED if entry.error == TWICE else Kind.UNREADABLE
            self.findings.append(Finding(kind, path, entry.error))
            return options[0] if options else self._stranger(entry)
        alike = [number for number in options if self._file(number).is_folder == (entry.content is None)]
        if not alike:
            self.findings.append(self._unwanted(path, key, entry))
            return self._stranger(entry)
        differences = {number: list(self._differences(path, number, entry)) for number in alike}
        best = min(alike, key=lambda number: len(differences[number]))
        self.findings += differences[best]
        if entry.content is None:
            self.folders.setdefault(best, []).append(f"{path}/")
        return best

    def _file(self, number: int) -> File:
        return self.expected.files.files[number]

    def _stranger(self, entry: Entry) -> int:
        is_folder = entry.content is None
        return self.expected.stranger(File(is_folder, entry.mode, parse(entry.content or "")))

    def _unwanted(self, path: str, key: Key, entry: Entry) -> Finding:
        past = self.expected.past.get(key)
        if past is None:
            return Finding(Kind.STRANGE, path, "nobody made it")
        new = next((there for there, at in self.expected.files.paths().items() if at == past), None)
        if new is None:
            return Finding(Kind.BACK, path, "it was deleted, and is there again")
        if new in self.found:
            return Finding(Kind.DOUBLED, path, f"its old name is there, and {new}, its new one")
        return Finding(Kind.BACK, path, f"its old name is there again, and not {new}, its new one")

    def _differences(self, path: str, number: int, entry: Entry) -> Iterator[Finding]:
        file = self._file(number)
        modes = {file.mode, *self.expected.modes.get(number, ())}
        if entry.mode not in modes:
            said = f"its mode is {entry.mode:04o}, not {file.mode:04o}"
            yield Finding(Kind.ATTRIBUTE, path, said)
        if entry.content is not None:
            perhaps = self.expected.writes.get(number, set())
            before = self.expected.replaced.get(number, set())
            yield from of_content(path, file.writes, parse(entry.content), perhaps, before)

    def _missing(self) -> Iterator[Finding]:
        """Finds the required names and files that are missing from the readable folders."""
        somewhere = set(self.files.values())
        for folder, name in sorted(self.expected.keys()):
            places = self.folders.get(folder, [])
            if not places or any(place + name in self.found for place in places):
                continue
            path, options = places[0] + name, self.expected.options((folder, name))
            if None not in options:
                yield Finding(Kind.LOST, path, "the name is missing")
            elif (number := options[0]) is not None and not (
                number in somewhere or self.expected.may_be_gone(number)
            ):
                yield Finding(Kind.LOST, path, "the file has neither its old nor its new name")

    def adopt(self) -> None:
        """Continues from the observed state, as the writer does, so that no finding is reported twice."""
        for folder, name in sorted(self.expected.keys()):
            places = self.folders.get(folder, [])
            if places and not any(place + name in self.found for place in places):
                self.expected.is_there((folder, name), None)
        for path, entry in self.found.items():
            if entry.error:
                continue
            parent, _, name = path.rpartition("/")
            number = self.files[path]
            self.expected.is_there((self.files[parent] if parent else ROOT, name), number)
            self.expected.has_mode(number, entry.mode)
            if entry.content is not None:
                self.expected.has_content(number, parse(entry.content))
