"""The operator's moves. Each also checks its result, if no other command ran meanwhile."""

import re
from dataclasses import KW_ONLY, replace

from . import backups
from .events import Move, move
from .ledger import scratch_files
from .rig.cluster import Command, Mishap
from .rig.manifests import SHOP
from .rig.storage import CLAIMS
from .site import SOURCE_PVC

TARGETS = ("db", "media", "new", "team", "all")
REFUSED = 2


@move
class Operation(Move):
    _: KW_ONLY
    flags: str = ""
    answer: str | None = None
    mishap: Mishap | None = None
    clears_mark = False

    def words(self, site):
        raise NotImplementedError

    def promise(self, site):
        """Returns the files that some PVCs must have if the command succeeds."""
        return {}

    def play(self, site):
        words, is_alone = self.words(site), not site.cluster.running
        flags = self.flags.split()
        before, promised = _trees(site), self.promise(site)
        command = site.run(Command([*words, *flags], self.answer, self.mishap))
        _set_aside(site)
        outcome = self.mishap.kind if command.interrupted_at else f"exit {command.code}"
        site.campaign.counts[f"{type(self).__name__}: {outcome}"] += 1
        site.campaign.counts["commands beside another"] += not is_alone
        if command.interrupted_at:
            site.unfinished.add(tuple(words))
        elif command.code == 0 and "--dry-run" not in flags and is_alone:
            site.unfinished.discard(tuple(words))
        if is_alone and command.has_ended:
            self._check(site, command, before, promised)

    def _check(self, site, command, before, promised):
        after = _trees(site)
        changed = [pvc for pvc in TARGETS if before[pvc] != after[pvc]]
        if "--dry-run" in command.words or (command.code == REFUSED and not command.interrupted_at):
            site.require(not changed, "change-without-consent", f"{changed} had {before}, and now {after}")
        elif command.code == 0:
            for pvc, tree in promised.items():
                site.require(after[pvc] == tree, "wrong-result", f"{pvc} has {after[pvc]}, not {tree}")
                site.require(not (self.clears_mark and site.mark(pvc)), "dead-end", f"{pvc} is still marked")
            self.after_success(site, command, before, after)
        else:
            site.half_done = before, after, command.words
            for pvc, tree in promised.items():
                if after[pvc] != tree and before[pvc].items() - after[pvc].items():
                    site.require(site.mark(pvc), "missing-mark", f"{pvc} is half changed: {after[pvc]}")
        if not site.unfinished:
            frozen = (
                "snapshot-",
                "pvc-remains-",
                "pvc-aside-",
                *site.trashed,
            )  # copies of a half-imported PVC
            left = [path for path in scratch_files() if not path.split("/")[1].startswith(frozen)]
            site.require(not left, "scratch-files", f"{left} have stayed")
        if "--in-use" not in command.words and not isinstance(self, Recover):
            for pvc in (pvc for pvc in TARGETS if site.api.get("pods", SHOP, f"app-{pvc}")):
                displaced = before[pvc].items() - after[pvc].items()
                site.require(not displaced, "change-without-consent", f"a pod was using {displaced} in {pvc}")

    def after_success(self, site, command, before, after):
        """Notes what an undo must bring back. One undo reverses all attempts."""
        first = site.half_done[0] if site.half_done[1:] == (before, command.words) else before
        changed = [pvc for pvc in TARGETS if first[pvc] != after[pvc]]
        attempts = [
            other for other in site.commands if other.interrupted_at and other.words[:3] == command.words[:3]
        ]
        entry = re.search(r"claims undo (\S+).*\n\Z", command.output)
        if changed and entry and len(attempts) <= (first is not before):
            site.undoable[entry[1]] = changed[-1], first[changed[-1]], after[changed[-1]]


@move
class Import(Operation):
    pvc: str
    final: bool = False
    clears_mark = True

    def is_possible(self, site):
        """A bind mount of the whole volume cannot hide the provisioned PVCs, as the FUSE client does."""
        return super().is_possible(site) and self.pvc != "all"

    def words(self, site):
        return ["import", f"pvc/{SOURCE_PVC}", f"{SHOP}/{self.pvc}", *["--final"] * self.final]

    def promise(self, site):
        return {self.pvc: site.tree(SOURCE_PVC)} if self.final else {}

    def after_success(self, site, command, before, after):
        """An undo need not bring back the copies of earlier imports."""
        missing = site.tree(SOURCE_PVC).keys() - after[self.pvc].keys()
        site.require(not missing, "wrong-result", f"{self.pvc} lacks {missing}")


@move
class BackUp(Operation):
    pvc: str = ""

    def is_possible(self, site):
        return super().is_possible(site) and (not self.pvc or site.folder(self.pvc))

    def words(self, site):
        return ["backup", "now", *self.pvc.split()]

    def after_success(self, site, command, before, after):
        if self.pvc:
            site.require(not site.mark(self.pvc), "bad-backup", f"{self.pvc} is marked, and was backed up")
            saved = backups.tree(backups.complete(self.pvc)[0])
            site.require(saved == after[self.pvc], "bad-backup", f"it has {saved}, not {after[self.pvc]}")


@move
class Restore(Operation):
    pvc: str
    overwrite: bool = False
    path: str = ""
    from_oldest: bool = False

    def is_possible(self, site):
        return super().is_possible(site) and backups.complete(self.pvc)

    def words(self, site):
        origin = [f"--from={backups.complete(self.pvc)[-1][:8]}"] * self.from_oldest
        return [
            "backup",
            "restore",
            self.pvc,
            f"--path={self.path}",
            *origin,
            *["--overwrite"] * self.overwrite,
        ]

    def promise(self, site):
        """Says nothing if a mark may choose the backup, or a folder and a file have the same path."""
        if site.folder(self.pvc) and site.mark(self.pvc) and not self.from_oldest:
            return {}
        present, backup = site.tree(self.pvc), backups.complete(self.pvc)[-self.from_oldest]
        saved = {path: kind for path, kind in backups.tree(backup).items() if path.startswith(self.path)}
        if any((saved[path] == "folder") != (present[path] == "folder") for path in saved.keys() & present):
            return {}
        return {self.pvc: present | saved if self.overwrite else saved | present}


@move
class Recover(Operation):
    roll_back: str = ""
    restores: bool = True
    clears_mark = True

    def is_possible(self, site):
        return not site.cluster.storage.admits()

    def words(self, site):
        roll_back = [f"--roll-back={pvc}" for pvc in self.roll_back.split()]
        return ["recover", *roll_back, *["--no-restore"] * (not self.restores)]

    def promise(self, site):
        recovery, saved = site.cluster.storage.recovery, backups.complete(self.roll_back)
        is_plain = self.restores and not recovery and self.roll_back != "all"
        return {self.roll_back: backups.tree(saved[0])} if is_plain and saved else {}

    def after_success(self, site, command, before, after):
        """A PVC that lacks files of its backup must not pass for whole."""
        for pvc in TARGETS[:2]:
            if (saved := backups.complete(pvc)) and site.folder(pvc) and not site.trashed:
                missing = {
                    path for path in backups.tree(saved[0]).keys() - after[pvc].keys() if "/" not in path
                }
                site.require(not missing or site.mark(pvc), "missing-mark", f"{pvc} lacks {missing}")


@move
class Revert(Operation):
    to_oldest: bool = False
    clears_mark = True

    def is_possible(self, site):
        return super().is_possible(site) and site.snapshots

    def words(self, site):
        return ["claims", "revert", f"{SHOP}/{self._snapshot(site).pvc}", self._snapshot(site).name]

    def promise(self, site):
        return {self._snapshot(site).pvc: self._snapshot(site).tree}

    def _snapshot(self, site):
        return site.snapshots[0 if self.to_oldest else -1]


@move
class Undo(Operation):
    oldest: bool = False

    def is_possible(self, site):
        return super().is_possible(site) and _set_aside(site)

    def words(self, site):
        if isinstance(site.moves[-1], Repeat):
            return site.commands[-1].words[:3]
        return ["claims", "undo", _set_aside(site)[0 if self.oldest else -1]]

    def promise(self, site):
        pvc, before, after = site.undoable.get(self.words(site)[-1], (None, None, None))
        trees, words = _trees(site), [*self.words(site), *self.flags.split()]
        first = site.half_done[0] if site.half_done[1:] == (trees, words) else trees
        return {pvc: before} if pvc and first[pvc] == after else {}


@move
class Discard(Operation):
    """Takes the newest set-aside entry, or else a PVC in the trash."""

    def is_possible(self, site):
        return super().is_possible(site) and (_set_aside(site) or _trash())

    def words(self, site):
        return ["claims", "discard", (_set_aside(site) or _trash())[-1]]

    def play(self, site):
        if "--yes" in self.flags or self.answer == "yes":
            site.discarded.add(self.words(site)[-1])
        super().play(site)


@move
class Repeat(Move):
    """The operator runs the last command again, also if it is still running."""

    def is_possible(self, site):
        last = self._last(site)
        return (
            last and last.is_possible(site) and not (isinstance(last, BackUp) and site.commands[-1].code == 0)
        )

    def play(self, site):
        replace(self._last(site), mishap=None).play(site)

    def _last(self, site):
        return next((earlier for earlier in reversed(site.moves) if isinstance(earlier, Operation)), None)


def _trees(site):
    return {pvc: site.tree(pvc) for pvc in TARGETS}


def _set_aside(site):
    """Returns the IDs, the oldest first."""
    present = sorted(entry.name for entry in CLAIMS.glob("pvc-aside-*"))
    site.set_aside = [identity for identity in dict.fromkeys(site.set_aside + present) if identity in present]
    return site.set_aside


def _trash():
    return sorted(record.parent.name for record in CLAIMS.glob("*/.record.trashed*"))
