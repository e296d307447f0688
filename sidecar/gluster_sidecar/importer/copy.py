"""An import, as a change of the PVC."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from gluster_sidecar.changes.change import Change, set_aside
from gluster_sidecar.changes.comparison import NEW, Action, Comparison, Mode, Scope
from gluster_sidecar.changes.entries import Entry
from gluster_sidecar.changes.errors import ChangeFailed, Refused
from gluster_sidecar.changes.folder_source import FolderSource
from gluster_sidecar.changes.job import Gate
from gluster_sidecar.changes.plan import Amount, Plan, amount, demand
from gluster_sidecar.changes.progress import Progress
from gluster_sidecar.claims.meter import NAME_BYTES
from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.contract.imports import Target
from gluster_sidecar.contract.orders import IMPORT_FOLDER

from .baseline import Baseline, digest, stamp
from .site import ImportSite

SKIPPED: Final = "lost+found"
_SKIPPED: Final = frozenset({(SKIPPED,), (IMPORT_FOLDER,)})
_OWN_NAMES: Final = 16
"""Covers the scratch folder and the journal."""


@dataclass(frozen=True, slots=True)
class Copy:
    """Methods raise ChangeFailed or OSError."""

    source: Path
    target: Path
    say: Callable[[str], None]
    require_source: Callable[[], None] = lambda: None
    """Raises ChangeFailed if the source may show less than it has."""
    about: Target = field(default_factory=Target)
    gate: Gate = field(default_factory=Gate)

    def update(self) -> None:
        """For a source that is in use."""
        self._run(Mode.OVERWRITE)

    def finish(self) -> None:
        """Makes the target equal to the source."""
        ours, theirs = ({*os.listdir(top)} - {SKIPPED, IMPORT_FOLDER} for top in (self.source, self.target))
        if theirs and not ours:
            raise ChangeFailed("nothing was deleted: the source is empty and the PVC is not, so check SOURCE")
        self.say("Comparing the contents of all files")
        self._run(Mode.MIRROR)

    def _run(self, mode: Mode) -> None:
        site, outcome = ImportSite(self.target, self.about), self.gate.outcome
        progress = Progress(self.about.title, self.say)
        source = FolderSource(
            self.source, self.target, progress, mode is Mode.MIRROR, self.require_source, _SKIPPED
        )
        if not self.gate.terms.dry_run:
            site.tidy()
            if site.needs_collection and self.about.is_collected:  # from a command that was killed
                outcome.needs_collection = outcome.continues = True
                return
        try:
            with closing(Change(source, site, Scope(mode, skipped=_SKIPPED), progress)) as change:
                self._change(change, site, progress)
        finally:
            outcome.needs_collection = outcome.has_begun and site.needs_collection
        if outcome.needs_collection and not self.about.is_collected:
            self.say(
                f"What was in the way is in the PVC's folder /{IMPORT_FOLDER}/data: delete it when you"
                " are sure"
            )

    def _change(self, change: Change, site: ImportSite, progress: Progress) -> None:
        change.compare()
        comparison, was_used = change.comparison, self._recognise_copies(change)
        plan, is_final = change.plan(), comparison.scope.mode is Mode.MIRROR
        plan.undone = _work(comparison, change.is_expendable)
        plan.doubt = self._doubt(plan, was_used=was_used, is_final=is_final)
        spare = self._spare_quota(change, plan, site)
        if not self.gate.admits(plan, progress):
            return
        if spare is not None and spare < 0:
            progress.say("the quota is too small for both versions, so the old ones are set aside first")
            with site.scratch(), site.aside() as aside:
                set_aside(self.target, comparison.topmost(Action.REPLACE, Action.DELETE), aside)
            self.gate.outcome.continues = True
            return
        copied = amount(comparison.source, *NEW)
        change.apply(plan, self.gate.terms, spare)
        if is_final and (path := change.first_difference()):
            raise ChangeFailed(
                f"{path!r} differs again: stop all that write to the source or the PVC, and repeat the"
                " command"
            )
        if kept := amount(comparison.target, Action.KEEP):
            progress.say(f"only --final replaces a folder by a file, so these stay: {kept.named}")
        if not is_final:
            self.gate.outcome.baseline = self._next_baseline(change, was_used=was_used).text()
        entries = count(copied.files + copied.folders, "file or folder", "files and folders")
        deleted = f", and deleted {plan.deleted.files + plan.deleted.folders}" if is_final else ""
        self.say(f"Copied {entries} ({size(copied.bytes)}){deleted}")

    def _recognise_copies(self, change: Change) -> bool:
        """Returns whether the PVC is known to have been used since its first import."""
        baseline, target = Baseline.parse(self.about.baseline, self.about.source), change.comparison.target

        def is_copy(entry: Entry) -> bool:
            is_unchanged = stamp(entry) == stamp(target.get(entry.names) or entry._replace(names=()))
            return is_unchanged and not entry.is_folder and entry.changed > baseline.foreign_until

        is_intact = baseline.digest == digest(target.entries())
        if is_intact and not self.gate.terms.writers:
            change.is_expendable = is_copy
        return baseline.was_used or bool(baseline.digest and not (is_intact or self.about.was_interrupted))

    def _doubt(self, plan: Plan, *, was_used: bool, is_final: bool) -> str:
        if not self.about.is_imported:
            return f"{plan.title} exists, and is not in the middle of an import of {self.about.source}"
        if was_used and (is_final or not plan.only_adds):
            return f"{plan.title} has been changed since it was imported, and this may undo that work"
        return ""

    def _spare_quota(self, change: Change, plan: Plan, site: ImportSite) -> int | None:
        """Returns the most bytes of a portion; a negative number if the old files must leave the PVC
        first."""
        if (left := site.quota_left()) is None:
            return None
        leaving = plan.overwritten.usage + plan.deleted.usage if self.about.is_collected else 0
        needs = demand(change.comparison, change.is_expendable, lambda entry: entry.size + NAME_BYTES)
        # A folder that is concerned may be in the scratch folder and among the set-aside ones too.
        changing = (*NEW, Action.DELETE)
        overhead = NAME_BYTES * (_OWN_NAMES + 3 * len(_parents(change.comparison, changing)))
        if needs.peak + overhead <= left:
            return left - overhead - needs.lasting if needs.passing else None
        if (lacking := amount(change.comparison.source, *NEW).usage - leaving - left) > 0:
            raise Refused(
                f"the PVC is full: enlarge {plan.title} by {size(lacking + overhead)}, and repeat the command"
            )
        if plan.room.free >= left:
            plan.room = replace(plan.room, free=left + leaving)
        return -1 if leaving else None

    def _next_baseline(self, change: Change, *, was_used: bool) -> Baseline:
        foreign_until = 0

        def noting() -> Iterator[Entry]:
            nonlocal foreign_until, was_used
            for entry in change.present():
                placed = change.placed.get(entry.names)
                known = placed or change.comparison.target.get(entry.names)
                is_as_known = known is not None and (known.outline, known.inode) == (
                    entry.outline,
                    entry.inode,
                )
                is_copy = (placed and is_as_known and not self.gate.terms.writers) or change.is_expendable(
                    entry
                )
                if not (entry.is_folder or is_copy):
                    foreign_until, was_used = max(foreign_until, entry.changed), was_used or not is_as_known
                yield entry

        total = digest(noting())
        return Baseline(self.about.source, total, foreign_until, was_used)


def _parents(comparison: Comparison, actions: tuple[Action, ...]) -> set[tuple[str, ...]]:
    """Returns the PVC's folders that stay, and have such an entry below them."""
    entries = (entry for side in (comparison.source, comparison.target) for entry in side.entries(*actions))
    above = {entry.names[:depth] for entry in entries for depth in range(len(entry.names))}
    return {names for names in above if comparison.target.tag_of(names) in (Action.SAME, Action.ADJUST)}


def _work(comparison: Comparison, is_copy: Callable[[Entry], bool]) -> Amount:
    """Returns the displaced files that no import can have put there: those that are newer than the source.

    This only decides whether to ask. All that is not known to be a copy is set aside.
    """
    work, newest = Amount(), max(entry.modified for entry in comparison.source.entries())
    for entry in comparison.target.entries(Action.REPLACE, Action.DELETE):
        original = comparison.source.get(entry.names)
        is_newer = entry.modified > (original.modified if original else newest)
        if not (entry.is_folder or is_copy(entry)) and (is_newer or entry.modified == entry.changed):
            work.add(entry)
    return work
