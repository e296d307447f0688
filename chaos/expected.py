"""The expected state of a writer's folder after all acknowledged operations, and allowed deviations. Pure.

A deviation has one of two causes. A failed operation may or may not have taken effect. Or a part lost its
memory (`loss_windows.Risk`), so unsynced changes may be undone. Both apply until a later operation on the
same name or file is acknowledged.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from itertools import chain

from chaos.contents import Run
from chaos.files import ROOT, Born, Effect, File, Files, Key, Moded, Named, Operation, Written
from chaos.loss_windows import Risk

Options = dict[Key, set[int | None]]
"""The other files that each name may refer to."""


@dataclass(frozen=True)
class Change:
    """An effect that was acknowledged and is not synced."""

    asked: float
    at: float
    effect: Named | Moded | Written
    names: frozenset[int | None] = frozenset()
    """The files that the name may have referred to before."""
    modes: frozenset[int] = frozenset()
    writes: frozenset[str] = frozenset()
    born: bool = False
    """It is the first name of a new file."""


@dataclass(frozen=True)
class Doubt:
    """The names in a failed operation, and the files that they refer or referred to."""

    names: Options
    files: frozenset[int | None]
    gone: frozenset[int | None]
    """Files that may not exist under any name."""
    hidden: bool = False
    """Whether the latest scan could not show the outcome. An fsync then makes an unknown state durable."""

    def after(self, key: Key, files: set[int | None]) -> Doubt | None:
        """Returns what is still in doubt after an acknowledged change of a name that concerns `files`."""
        if key not in self.names and not files & self.files:
            return self
        # The writer has found the file elsewhere, but no scan has shown whether its old name is gone.
        old: Options = {name: {None} for name, to in self.names.items() if name != key and None in to}
        return replace(self, names=old, gone=self.files) if self.hidden and old else None


def _synced_by(effect: Named | Moded | Written) -> int | None:
    match effect:
        case Named((folder, _), _):
            return folder
        case Written(file, _, _):
            return file
    return None


@dataclass
class Expected:
    files: Files = field(default_factory=Files)
    names: Options = field(default_factory=dict)
    """The alternatives for names whose changes may be undone."""
    doubts: list[Doubt] = field(default_factory=list)
    modes: dict[int, set[int]] = field(default_factory=dict)
    writes: dict[int, set[str]] = field(default_factory=dict)
    """By file: writes that may be missing, or there although they were replaced."""
    unborn: set[int] = field(default_factory=set)
    """Files whose creation may be undone."""
    past: dict[Key, int] = field(default_factory=dict)
    """The file that each name last referred to."""
    replaced: dict[int, set[str]] = field(default_factory=dict)
    """By file: writes that others replaced."""
    changes: dict[int | None, list[Change]] = field(default_factory=dict)
    """By the file or folder whose fsync makes them durable. None for attributes, which no fsync covers."""

    def options(self, key: Key) -> list[int | None]:
        """Returns the files that a name may refer to, the acknowledged one first."""
        also = [self.names.get(key, set()), *(doubt.names.get(key, set()) for doubt in self.doubts)]
        others = set[int | None]().union(*also) - {first := self.files.names.get(key)}
        return [first, *sorted(others, key=lambda number: (number is None, number or 0))]

    def may_be_gone(self, number: int) -> bool:
        """Whether a file is allowed to have no name at all."""
        return number in self.unborn or any(number in doubt.gone for doubt in self.doubts)

    def keys(self) -> set[Key]:
        """Returns all names that exist or may exist."""
        return {*self.files.names, *self.names, *(key for doubt in self.doubts for key in doubt.names)}

    def acknowledged(self, operation: Operation, asked: float, at: float) -> None:
        if operation.kind == "fsync":
            self._synced(self.files.at(operation.path))
            return
        effects = self.files.effects(operation)
        born = {effect.number for effect in effects if isinstance(effect, Born)}
        for effect in effects:
            if not isinstance(effect, Born):
                self.changes.setdefault(_synced_by(effect), []).append(self._change(effect, asked, at, born))
                self._settle(effect)
            self.files.apply(effect)

    def _change(self, effect: Named | Moded | Written, asked: float, at: float, born: set[int]) -> Change:
        match effect:
            case Named(key, number):
                before = frozenset(self.options(key))
                return Change(asked, at, effect, names=before, born=number in born)
            case Moded(number, _):
                modes = frozenset({self.files.files[number].mode, *self.modes.get(number, ())})
                return Change(asked, at, effect, modes=modes)
            case Written():
                return Change(asked, at, effect, writes=self._touched(effect))

    def _touched(self, effect: Written) -> frozenset[str]:
        """The write, and those that it replaces."""
        old = self.files.files[effect.number].writes if effect.over else ()
        return frozenset({effect.write[0], *(word for word, _ in old)})

    def _settle(self, effect: Effect) -> None:
        match effect:
            case Named(key, number):
                old = self.files.names.get(key)
                self.names.pop(key, None)
                touched = {old, number} - {None}
                self.doubts = [rest for doubt in self.doubts if (rest := doubt.after(key, touched))]
                self.unborn -= {number}
                if old is not None:
                    self.past[key] = old
            case Moded(number, _):
                self.modes.pop(number, None)
            case Written(number, _, True):
                self.writes.pop(number, None)
                old_writes = (word for word, _ in self.files.files[number].writes)
                self.replaced.setdefault(number, set()).update(old_writes)

    def _synced(self, number: int) -> None:
        """Marks a file's contents or a folder's names as durable. Attributes are not guaranteed."""
        self.changes.pop(number, None)
        self.doubts = [d for d in self.doubts if d.hidden or number not in {folder for folder, _ in d.names}]
        self.writes.pop(number, None)

    def failed(self, operation: Operation) -> None:
        """Records a failed operation. Each of its effects may have happened, or may happen later."""
        effects = self.files.effects(operation)
        named = [effect for effect in effects if isinstance(effect, Named)]
        if named:
            after = {effect.number for effect in named} - {None}
            before = {self.files.names.get(effect.key) for effect in named} - {None}
            born = {effect.number for effect in effects if isinstance(effect, Born)}
            names: Options = {effect.key: {effect.number} for effect in named}
            self.doubts.append(Doubt(names, frozenset(before | after), frozenset((before - after) | born)))
        for effect in effects:
            match effect:
                case Born():
                    self.files.apply(effect)
                case Moded(number, mode):
                    self.modes.setdefault(number, set()).add(mode)
                case Written(number, _, _):
                    self.writes.setdefault(number, set()).update(self._touched(effect))

    def risk(self, risk: Risk) -> None:
        """Allows the unsynced changes in the risk's period to be undone from now on."""
        for change in chain.from_iterable(self.changes.values()):
            since = risk.contents_since if isinstance(change.effect, Written) else risk.names_since
            if since < change.at and change.asked < risk.until:
                self._may_be_undone(change)

    def _may_be_undone(self, change: Change) -> None:
        match change.effect:
            case Named(key, number):
                self.names.setdefault(key, set()).update(change.names)
                if change.born and number is not None:
                    self.unborn.add(number)
            case Moded(number, _):
                self.modes.setdefault(number, set()).update(change.modes)
            case Written(number, _, _):
                self.writes.setdefault(number, set()).update(change.writes)

    def scanned(self, *, partial: bool) -> None:
        """Records a scan. A `partial` one has unreadable entries, which may hide a failed operation."""
        self.doubts = [replace(doubt, hidden=partial) for doubt in self.doubts]

    def stranger(self, file: File) -> int:
        """Registers an unexpected file and returns its number."""
        number = min(ROOT, *self.files.files) - 1
        self.files.files[number] = file
        return number

    def is_there(self, key: Key, number: int | None) -> None:
        """Adopts the observed target of a name for later operations. The previous target may reappear."""
        old = self.files.names.get(key)
        if old == number:
            return
        stores = [options for options in (self.names, *(d.names for d in self.doubts)) if key in options]
        for options in [store for store in stores if number in store[key]] or [self.names]:
            options[key] = (options.get(key, set()) | {old}) - {number}
        self.files.apply(Named(key, number))

    def has_mode(self, number: int, mode: int) -> None:
        old = self.files.files[number].mode
        if mode != old:
            self.modes.setdefault(number, set()).add(old)
            self.files.apply(Moded(number, mode))

    def has_content(self, number: int, found: tuple[Run, ...]) -> None:
        old = self.files.files[number]
        if found != old.writes:
            self.writes.setdefault(number, set()).update(word for word, _ in (*old.writes, *found))
            self.files.files[number] = replace(old, writes=found)
