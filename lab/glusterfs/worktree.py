"""GlusterFS's source as a git repository: Debian's at the tag `stock`, and then a commit for each patch.

A commit's subject is the name of its patch, and its body is the header. Our own files are in no commit.
"""

from __future__ import annotations

import os
import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.glusterfs import series, sources
from lab.glusterfs.series import Patch
from lab.run import run
from lab.tools import cache
from lab.trees import remove_tree

BASE: Final = "stock"
BRANCH: Final = "patched"
GENERATED: Final = (
    "Makefile.in /configure /aclocal.m4 /config.h.in /autom4te.cache /.pc *~ "
    "__pycache__ eventtypes.h eventtypes.py /tests/env.rc"
)
"""What dpkg-source and the build write into the source. It belongs in no patch."""
_FOR_GIT_ALONE: Final = re.compile(r"^(diff --git|index) .*\n", re.MULTILINE)
"""These lines would change in all later patches of a file whenever an earlier one changes."""


@dataclass(frozen=True)
class Worktree:
    folder: Path
    patches: Path = series.PATCHES
    own_files: Path = sources.SOURCES

    def exists(self) -> bool:
        return self._known.exists()

    def create(self, source: Path) -> None:
        """Copies Debian's source and applies the series. Raises LabError."""
        draft = replace(self, folder=self.folder.with_suffix(".new"))
        remove_tree(draft.folder)
        self.folder.parent.mkdir(parents=True, exist_ok=True)
        run(["cp", "-a", str(source), str(draft.folder)])  # with the times, which make compares
        draft.git("init", "--quiet", f"--initial-branch={BRANCH}")
        draft.copy_own_files()
        draft._commit("Debian's source")
        draft.git("tag", BASE)
        draft._known.write_text(self._digest())
        draft._unfinished.write_text("")
        draft.folder.rename(self.folder)
        self.resume()

    def resume(self) -> None:
        """Updates our own files, and applies the patches that `create` has left. Raises LabError."""
        self._check_series()
        self.copy_own_files()
        if not self._unfinished.exists():
            return
        for patch in series.read(self.patches)[int(self.git("rev-list", "--count", f"{BASE}..")) :]:
            if self._unfinished.read_text() != patch.name:
                self._apply(patch)
            elif rejected := sorted(self.folder.rglob("*.rej")):
                raise LabError(f"{rejected[0]} is still there: make its changes, delete it, and try again")
            self._commit(f"{patch.name}\n\n{patch.header}")
        self._unfinished.unlink()

    def copy_own_files(self) -> None:
        """Raises LabError if a copy was edited."""
        sources.copy(self.own_files, self.folder, self.folder / ".git/own-files")
        ignored = [*GENERATED.split(), *(f"/{name}" for name in sources.names(self.own_files))]
        (self.folder / ".git/info").mkdir(exist_ok=True)
        (self.folder / ".git/info/exclude").write_text("\n".join(ignored) + "\n")

    def export(self) -> list[Patch]:
        """Writes the commits as the series, and returns it. Raises LabError, and then writes nothing."""
        if self._unfinished.exists() or self.git("branch", "--show-current").strip() != BRANCH:
            raise LabError(
                f"{self.folder} may lack patches: finish `make source` or your rebase, or switch to {BRANCH}"
            )
        self.copy_own_files()
        if changed := self.git("status", "--porcelain").splitlines():
            raise LabError(f"{self.folder / changed[0][3:]} is in no commit: commit it, or take it back")
        self._check_series()
        patches = [self._patch(one) for one in self.git("rev-list", "--reverse", f"{BASE}..").split()]
        series.write(patches, self.patches)
        self._known.write_text(self._digest())
        return patches

    def changed_lines(self) -> dict[str, set[int]]:
        """The numbers of the lines that differ from Debian's, in a commit or not, by file."""
        changed = {
            name: set(range(1, (self.own_files / name).read_text().count("\n") + 1))
            for name in sources.names(self.own_files)
        }
        for part in self.git("diff", "--unified=0", BASE).split("\n+++ b/")[1:]:
            lines = changed[part.partition("\n")[0]] = set()
            for start, count in re.findall(r"^@@ \S+ \+(\d+)(?:,(\d+))? @@", part, re.MULTILINE):
                lines.update(range(int(start), int(start) + int(count or 1)))
        return changed

    def git(self, *words: str) -> str:
        # The user's settings could change the form of a diff, or ask to sign a commit.
        plain = {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"}
        identity = ("-c", "user.name=gluster-stack", "-c", "user.email=")
        return run(["git", "-C", str(self.folder), *identity, *words], env=os.environ | plain)

    @property
    def _known(self) -> Path:
        """Has the digest of the series that this tree was last equal to."""
        return self.folder / ".git/series-digest"

    @property
    def _unfinished(self) -> Path:
        """Exists until all patches are commits. Has the name of the last one that did not apply, if any."""
        return self.folder / ".git/unfinished"

    def _check_series(self) -> None:
        if self._known.read_text() != self._digest():
            raise LabError(
                f"{self.patches} has changed since `make source`: move {self.folder.parent} away,"
                " run `make source`, and cherry-pick the commits that you have not written back"
            )

    def _digest(self) -> str:
        return cache.digest(self.patches / "series", *sorted(self.patches.glob("*.patch")))

    def _apply(self, patch: Patch) -> None:
        if self.git("status", "--porcelain"):  # an interrupt came between a patch and its commit
            self.git("stash", "--include-untracked")
        try:
            self.git("apply", "--reject", "--whitespace=nowarn", str(self.patches / patch.name))
        except LabError as error:
            self._unfinished.write_text(patch.name)
            raise LabError(
                f"{patch.name} does not apply: make the changes of the *.rej files in {self.folder}"
                " by hand, delete those files, and run `make source` again"
            ) from error

    def _commit(self, message: str) -> None:
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message", message)

    def _patch(self, commit: str) -> Patch:
        name, _, header = self.git("log", "-1", "--format=%B", commit).partition("\n")
        diff = self.git("diff", "--no-renames", f"{commit}^", commit)
        return Patch(name, header.strip(), _FOR_GIT_ALONE.sub("", diff))
