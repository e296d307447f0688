"""The commands of restic that the jobs use. All raise Failed."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from pathlib import Path
from typing import Any, Final, TypeVar

from gluster_sidecar.claims.store import tree
from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

from . import catalog
from .catalog import COMPLETE, INCOMPLETE, OURS, RUNS, Backup
from .locks import LOCK_SECONDS, Locks
from .restic import PASSWORD, Crashed, DeletionRefused, Failed, Restic, Say, Silent, Unusable, kind

T = TypeVar("T")

CONTACT_SECONDS: Final = 60.0
CONTACT_PATIENCE: Final = 5.0
"""A store that fails from the start is most likely set up wrongly, and somebody waits for the answer."""
LISTING_SECONDS: Final = 10.0
READERS: Final = 8
"""Files that are read at once. Each waits for the network most of the time."""
CHECKED_DATA: Final = "256M"
CRASHES: Final = 3
"""restic 0.18.0 can crash if a folder is deleted while it reads it. A backup starts again this often."""
MOST_ERRORS: Final = 1000
MOST_IDS: Final = 500
"""In one command line."""
XATTRS: Final = ("user.*", "system.posix_acl_*")
_LIST: Final = ("snapshots", "--no-lock", f"--tag={OURS}")
_NO_XATTR: Final = re.compile(r"can not obtain extended attribute \S+ for (.*):")


@dataclass(slots=True)
class Saved:
    """The result of `restic backup`."""

    id: str = ""
    files: int = 0
    bytes: int = 0
    added: int = 0
    errors: dict[str, str] = field(default_factory=dict)
    """What restic has said about each path that it could not read; at most `MOST_ERRORS` and one."""
    tags: tuple[str, ...] = ()
    """What is known of it beyond being complete."""
    repeats: Backup | None = None
    """Its parent, if that has exactly the same names, attributes and contents."""


@dataclass(slots=True)
class _Tally:
    """The most incomplete snapshots that the repository can have."""

    number: float = math.inf


@dataclass(frozen=True, slots=True)
class Repository:
    """Each start of restic spends half a second on the password, so none is spent on what is known."""

    restic: Restic
    say: Say
    ended: Collection[str] = ()
    """The hosts whose locks are known to be stale."""
    lock_seconds: float = LOCK_SECONDS
    _incomplete: _Tally = field(default_factory=_Tally, init=False)

    def open(self) -> list[Backup]:
        """Like `backups`, as the first contact. Raises NoRepository."""
        try:
            said = self._first_contact(*_LIST, seconds=min(LISTING_SECONDS, CONTACT_SECONDS))
        except Silent:  # a long list is no broken store
            self._first_contact("cat", "config", "--no-lock", seconds=CONTACT_SECONDS)
            said = self.restic.run(*_LIST)
        snapshots = self._parsed(said)
        self._incomplete.number = sum(not snapshot.is_complete for snapshot in snapshots)
        return catalog.without_twins(snapshots)

    def create(self) -> None:
        password = self.restic.variables.get(PASSWORD, "")
        if re.fullmatch(r"""(['"]).*\1|[\u2018\u201c].*[\u2019\u201d]""", password, re.DOTALL):
            raise Unusable(
                f"{PASSWORD} in Secret {self.restic.settings.secret} is in quotes, which kubectl keeps and a"
                f" shell drops, so it may not open the backups after a disaster: create the Secret again"
                f" without them"
            )
        self._first_contact("init", seconds=CONTACT_SECONDS)
        self._incomplete.number = 0

    def _first_contact(self, *words: str, seconds: float) -> list[Any]:
        hasty = replace(self.restic, patience=min(CONTACT_PATIENCE, self.restic.patience))
        return hasty.run(*words, seconds=seconds)

    def backups(self) -> list[Backup]:
        """Returns ours, the oldest first."""
        return catalog.without_twins(self._snapshots())

    def _snapshots(self, *filters: str) -> list[Backup]:
        return self._parsed(self.restic.run(*_LIST, *filters))

    def _parsed(self, said: Sequence[Any]) -> list[Backup]:
        """Takes the messages of a command that prints one list of snapshots."""
        try:
            (snapshots,) = (message for message in said if isinstance(message, list))
            found = sorted(map(catalog.backup_of, snapshots), key=lambda one: one.at)
        except (*MALFORMED_OBJECT_ERRORS, IndexError) as error:
            raise Failed(f"the list of backups cannot be read: {error!r}") from error
        # restic leaves out a snapshot that it cannot load, and only says so.
        if skipped := [line for line in said if isinstance(line, str) and line.startswith("Ignoring")]:
            raise Failed(f"a backup cannot be read ({self.restic.hide(skipped[0])}): run `restic check`")
        return found

    def save(
        self, folder: Path, title: str, tags: Sequence[str], parent: Backup | None, without: Sequence[Path]
    ) -> Saved:
        """Makes an incomplete snapshot of the folder. Without a parent, it reads all files."""
        words = (
            *("backup", "--no-scan", f"--read-concurrency={READERS}", f"--host={title}"),
            *(f"--tag={tag}" for tag in (INCOMPLETE, *tags)),
            *(f"--exclude={pattern(str(path))}" for path in without),
            f"--parent={parent.id}" if parent else "--force",
            *("--", folder.name),
        )

        def save() -> Saved:
            saved = Saved()
            self._incomplete.number += 1
            try:
                for message in self.restic.messages(*words, folder=folder.parent):
                    self._note(message, title, saved)
                    if kind(message) == "summary" and _is_unchanged(message):
                        saved.repeats = parent
            except Failed as error:
                if isinstance(error, Unusable | Crashed) or not saved.errors:
                    raise
                raise Failed(f"it cannot be read: {next(iter(saved.errors.values()))}") from error
            if not saved.id:
                raise Failed("restic has saved no snapshot")
            return saved

        for _ in range(CRASHES):
            try:
                return self._unlocked(save)
            except Crashed:
                self.say(f"{title}: restic has crashed, and starts again")
        return self._unlocked(save)

    def _note(self, message: Any, title: str, saved: Saved) -> None:
        if kind(message) == "status":
            done = count(message.get("files_done", 0), "file", "files")
            self.say(f"{title}: {done} and {size(message.get('bytes_done', 0))} so far")
        elif kind(message) == "summary":
            saved.id, saved.added = message["snapshot_id"], message["data_added_packed"]
            saved.files, saved.bytes = message["total_files_processed"], message["total_bytes_processed"]
        elif len(saved.errors) > MOST_ERRORS:
            return
        elif kind(message) == "error":
            saved.errors[message["item"]] = self.restic.hide(message["error"]["message"])
        elif isinstance(message, str) and (unread := _NO_XATTR.fullmatch(message)):
            saved.errors[unread[1]] = "an extended attribute cannot be read"

    def confirm(self, identity: str, title: str = "", tags: Sequence[str] = ()) -> str:
        """Marks a snapshot as complete. Returns its new ID. The PVC's title shortens the search for that."""
        try:
            added = (f"--add={tag}" for tag in (COMPLETE, *tags))
            said = self._change("tag", f"--remove={INCOMPLETE}", *added, identity)
        except DeletionRefused as refusal:
            said = [str(refusal)]
        for message in said:
            if kind(message) == "changed":
                self._incomplete.number -= 1
                return str(message["new_snapshot_id"])
        # restic saves the complete copy first, and reports it only once it has deleted the original.
        for backup in self._snapshots(*([f"--host={title}"] if title else [])):
            if backup.is_complete and backup.original == identity:
                return backup.id
        raise Failed(f"restic has not marked {identity[:8]} as complete: {self.restic.hide(str(said))}")

    def has_allowed_deletion(self) -> bool:
        """Whether the store let `confirm` delete the twin of the newest complete backup."""
        snapshots = self._snapshots()
        twins = [backup.original for backup in snapshots if backup.is_complete and backup.original]
        return bool(twins) and all(backup.id != twins[-1] for backup in snapshots)

    def end_run(self, began: datetime, storage: str, titles: Sequence[str], work: Path) -> None:
        """Records a complete run. The list of its claims is for people."""
        (listed := work / "claims.txt").write_text("".join(f"{title}\n" for title in titles))
        tags = (
            f"--tag={tag}" for tag in (*catalog.tags(catalog.Description(RUNS), storage, began), COMPLETE)
        )
        words = (
            "backup",
            "--force",
            f"--host={RUNS}",
            f"--time={began:%Y-%m-%d %H:%M:%S}",
            *tags,
            listed.name,
        )
        self._unlocked(lambda: list(self.restic.messages(*words, folder=work)))

    def expire(self, keep: Mapping[str, int], is_needed: Callable[[Backup], bool] = lambda _: False) -> int:
        """Applies the retention, frees the space, and returns the number of backups that have gone."""
        rules = (f"--keep-{period}={number}" for period, number in keep.items())
        said = self._change("forget", "--dry-run", f"--tag={OURS},{COMPLETE}", "--group-by=host", *rules)
        groups = [group for message in said if isinstance(message, list) for group in message]
        old = {snapshot["id"] for group in groups for snapshot in group["remove"] or ()}
        complete = [one for group in groups for part in ("keep", "remove") for one in group[part] or ()]
        lines = (message for message in said if isinstance(message, str))
        snapshots = self._snapshots() if self._incomplete.number else self._parsed([complete, *lines])
        backups = catalog.without_twins(snapshots)
        retained = [backup for backup in backups if backup.id not in old]
        old.update(backup.id for backup in catalog.obsolete(retained))
        kept = {backup.id for backup in backups if backup.id not in old or is_needed(backup)}
        expired = [snapshot.id for snapshot in snapshots if snapshot.id not in kept]
        for first in range(0, len(expired), MOST_IDS):
            self._change("forget", *expired[first : first + MOST_IDS])
        if expired:
            self._change("prune")
        return sum(backup.id not in kept and backup.claim.title != RUNS for backup in backups)

    def check(self) -> None:
        """Checks that all backups have all their parts, and reads some of them."""

        def check() -> None:
            errors = list[str]()
            try:
                for message in self.restic.messages("check", f"--read-data-subset={CHECKED_DATA}"):
                    if kind(message) == "error" and not errors:
                        errors.append(self.restic.hide(message["message"]))
            except Failed as error:
                if isinstance(error, Unusable) or not errors:
                    raise
                raise Failed(f"the repository is damaged: {errors[0][:300]}; see docs/backup.md") from error

        self._unlocked(check)

    def entries(self, backup: Backup, *folders: str) -> Iterator[Mapping[str, Any]]:
        """Yields all, or these with what is directly in them."""
        said = self.restic.messages("ls", "--no-lock", backup.id, *folders)
        return (one for one in said if kind(one) == "node")

    def removed(self, earlier: str, later: str) -> Iterator[str]:
        """Yields the paths that only the earlier snapshot has, from its top folder on."""
        for message in self.restic.messages("diff", "--no-lock", earlier, later):
            if kind(message) == "change" and message["modifier"] == "-":
                yield message["path"].strip("/")

    def has(self, backup: Backup, path: str) -> bool:
        whole = f"/{backup.top}/{path}"
        # restic also lists the folders on the way.
        return whole.count("/") in {one["path"].count("/") for one in self.entries(backup, whole)}

    def load(
        self,
        backup: Backup,
        title: str,
        target: Path,
        paths: Sequence[str],
        *,
        verify: bool = False,
        filters: Sequence[str] = (),
        is_repeated: bool = True,
    ) -> int:
        """Restores these paths of a claim, or all, into `target`, and returns the number of their bytes. What
        is there already is compared and completed.

        It takes no lock, so it works with a store that is full or read-only.
        """
        words = (
            *("restore", "--no-lock", "--sparse", f"--target={target}", *(["--verify"] if verify else [])),
            *(f"--include-xattr={name}" for name in XATTRS),
            *(f"--include={pattern(f'/{backup.top}/{path}')}" for path in paths),
            *filters,
            backup.id,
        )
        loaded, first_error = 0, ""
        if is_repeated:
            _remove_linked_files(target)
        try:
            for message in self.restic.messages(*words):
                if kind(message) in ("status", "summary"):
                    loaded = message.get("bytes_restored", 0) + message.get("bytes_skipped", 0)
                if kind(message) == "status":
                    total = message.get("total_bytes", 0) + message.get("bytes_skipped", 0)
                    self.say(f"{title}: loaded {size(loaded)} of {size(total)}")
                elif kind(message) == "error" and not first_error:
                    path = message["item"].removeprefix(str(target)).removeprefix(f"/{backup.top}")
                    first_error = f"{path or '/'}: {self.restic.hide(message['error']['message'])}"
        except Failed as error:
            if isinstance(error, Unusable) or not first_error:
                raise
            raise Failed(f"{first_error[:500]} ({error})") from error
        return loaded

    def _change(self, *words: str) -> list[Any]:
        return self._unlocked(lambda: self.restic.run(*words))

    def _unlocked(self, command: Callable[[], T]) -> T:
        return Locks(self.restic, self.say, self.ended, self.lock_seconds).run(command)


def _is_unchanged(summary: Mapping[str, Any]) -> bool:
    """restic compares a folder by the hash of all that is below it. Its counts of files would miss a
    deletion, and a change of attributes."""
    return bool(summary.get("dirs_unmodified")) and not (summary["dirs_new"] or summary["dirs_changed"])


def _remove_linked_files(top: Path) -> None:
    """restic 0.18 repairs a file with several names by making a new one, and leaves out the parts that were
    right."""
    linked = set[int]()
    for listing in tree.walk(top, lambda entry: entry.stat(follow_symlinks=False)) if top.exists() else ():
        for name, file in listing.files.items():
            if file.st_nlink > 1 or file.st_ino in linked:
                linked.add(file.st_ino)
                os.unlink(name, dir_fd=listing.handle)


def pattern(path: str) -> str:
    r"""Returns the pattern of restic that matches only this path.

    >>> print(pattern("/data/a[1]*"))
    /data/a\[1\]\*
    """
    return re.sub(r"[][\\*?]", r"\\\g<0>", path)
