"""What a copy has so far. It knows files by their inodes in the source, so no rename misleads it."""

from __future__ import annotations

import json
import os
import stat
from collections.abc import Callable, Iterator, Mapping
from dataclasses import astuple
from itertools import islice
from typing import Any, Final, NamedTuple

from gluster_sidecar.claims.store.meter import LINK_BYTES, NAME_BYTES
from gluster_sidecar.claims.store.tree import UNSURE, Attributes

from .database import Database

ATTIC: Final = 0
"""The folder that keeps what has lost its name, until it is clear that it has no new one."""
_PAGE: Final = 1000
_TABLES: Final = """
create table if not exists notes (key primary key, value);
create table if not exists inodes (id integer primary key, kind, copy, size, stamp, is_suspect);
create table if not exists folders (id integer unique, attributes, is_finished);
create table if not exists names (folder integer, name, id integer, primary key (folder, name)) without rowid;
create index if not exists names_of on names (id);
create table if not exists listed (folder integer, name, value, primary key (folder, name)) without rowid;
create table if not exists shared (id integer primary key, copy unique, names, generation, missing);
create index if not exists miscounted on shared (id) where missing != 0;
create table if not exists unshared (copy integer primary key);
"""


def key(number: int) -> int:
    """SQLite's integers have a sign. Mounts differ in that bit of an inode number, too."""
    return number & (2**63 - 1)


class Inode(NamedTuple):
    id: int
    kind: int
    copy: int
    """Its number in the target."""
    size: int = 0
    stamp: int = UNSURE
    """From before it was read: see `tree.stamp`."""
    is_suspect: bool = False
    """It may have changed while no journal was read."""

    @property
    def is_folder(self) -> bool:
        return self.kind == stat.S_IFDIR


class Shared(NamedTuple):
    """A file of the former snapshot. The copy must never change it."""

    copy: int
    names: int
    """It must have so many in each snapshot, because that is the link count which they all show."""
    generation: int
    """Of the first snapshot that had it."""


class Manifest:
    def __init__(self, database: Database) -> None:
        self._db = database
        database.define(_TABLES)

    def note(self, name: str, value: object) -> None:
        self._db.run("replace into notes values (?, ?)", name, json.dumps(value))

    def noted(self, name: str) -> Any:
        return json.loads(self._db.value("select value from notes where key = ?", name) or "null")

    def usage(self) -> int:
        """As `tree.usage` counts it."""
        names = self._db.value("select count(*) from names")
        return int(NAME_BYTES * names + self._db.value("select coalesce(sum(size), 0) from inodes"))

    # -- inodes

    def inode(self, identity: int) -> Inode | None:
        return next(map(Inode._make, self._db.run("select * from inodes where id = ?", identity)), None)

    def put(self, inode: Inode) -> None:
        self._db.run("replace into inodes values (?, ?, ?, ?, ?, ?)", *inode)

    def suspect_all(self) -> None:
        self._db.run("update inodes set is_suspect = kind != ?", stat.S_IFDIR)

    # -- files that are shared with the former snapshot

    def share(self, identity: int, file: Shared) -> None:
        """Call it before the inode gets a name."""
        self._db.run("insert into shared values (?, ?, ?, ?, ?)", identity, *file, file.names)

    def is_shared(self, identity: int) -> bool:
        return bool(self._db.run("select 1 from shared where id = ?", identity))

    def may_share(self, file: Shared) -> bool:
        """Two files of the source must not become one."""
        query = "select 1 from shared where copy = ? union all select 1 from unshared where copy = ?"
        return not self._db.run(query, file.copy, file.copy)

    def never_share(self, inode: Inode) -> None:
        self._db.run("replace into unshared values (?)", inode.copy)

    def miscounted(self) -> list[Inode]:
        """Returns those that lack a name or have one too many. Names in the attic do not count."""
        doubtful = "missing != 0 or names > 1" if next(self.entries(ATTIC), None) else "missing != 0"
        rows = self._db.run(f"select names, inodes.* from shared join inodes using (id) where {doubtful}")
        return [
            Inode._make(inode)
            for names, *inode in rows
            if sum(not self.is_below(folder, ATTIC) for folder, _ in self.names_of(inode[0]))
            not in (0, names)
        ]

    def savings(self) -> dict[int, int]:
        """Returns by generation how much of the `usage` they spare."""
        spared = "sum(size + (names - missing) * ?)"
        query = f"select generation, {spared} from shared join inodes using (id) group by 1"
        return dict(self._db.run(query, NAME_BYTES - LINK_BYTES))

    # -- names

    def lookup(self, folder: int, name: str) -> Inode | None:
        query = "select inodes.* from names join inodes using (id) where folder = ? and name = ?"
        return next(map(Inode._make, self._db.run(query, folder, os.fsencode(name))), None)

    def names_of(self, identity: int, most: int = -1) -> list[tuple[int, str]]:
        rows = self._db.run("select folder, name from names where id = ? limit ?", identity, most)
        return [(folder, os.fsdecode(name)) for folder, name in rows]

    def ancestors(self, folder: int) -> Iterator[tuple[int, str]]:
        """Yields each folder on the way up, with the name that leads down from it."""
        while names := self.names_of(folder):
            yield names[0]
            folder = names[0][0]

    def is_below(self, folder: int, top: int) -> bool:
        return folder == top or any(parent == top for parent, _ in self.ancestors(folder))

    def entries(self, folder: int) -> Iterator[tuple[str, Inode]]:
        query = "select name, inodes.* from names join inodes using (id) where folder = ?"
        return ((name, Inode._make(rest)) for name, *rest in self._by_name(query, folder))

    def add_name(self, folder: int, name: str, identity: int) -> None:
        self._db.run("insert into names values (?, ?, ?)", folder, os.fsencode(name), identity)
        self._db.run("update shared set missing = missing - 1 where id = ?", identity)
        self.set_finished(folder, False)

    def remove_name(self, folder: int, name: str) -> None:
        place = (folder, os.fsencode(name))
        named = "(select id from names where folder = ? and name = ?)"
        self._db.run(f"update shared set missing = missing + 1 where id = {named}", *place)
        self._db.run("delete from names where folder = ? and name = ?", *place)
        self.set_finished(folder, False)

    def forget(self, folder: int, name: str, inode: Inode) -> None:
        """Removes the name, and all that has no other."""
        stack = [(folder, iter([(name, inode)]))]
        while stack:
            folder, entries = stack[-1]
            if (entry := next(entries, None)) is None:
                stack.pop()
                continue
            name, inode = entry
            self.remove_name(folder, name)
            if not self.names_of(inode.id, 1):
                for table in ("inodes", "folders", "shared"):
                    self._db.run(f"delete from {table} where id = ?", inode.id)
                stack.append((inode.id, self.entries(inode.id)))

    # -- the attributes of folders, which are set last

    def attributes(self, folder: int) -> tuple[Attributes, dict[str, bytes]] | None:
        if (text := self._db.value("select attributes from folders where id = ?", folder)) is None:
            return None
        numbers, xattrs = json.loads(text)
        return Attributes(*numbers), {name: bytes.fromhex(value) for name, value in xattrs.items()}

    def set_attributes(self, folder: int, attributes: Attributes, xattrs: Mapping[str, bytes]) -> None:
        text = json.dumps([astuple(attributes), {name: value.hex() for name, value in xattrs.items()}])
        self._db.run("replace into folders values (?, ?, 0)", folder, text)

    def set_finished(self, folder: int, is_finished: bool) -> None:
        self._db.run("update folders set is_finished = ? where id = ?", is_finished, folder)

    def unfinished(self, most: int) -> Iterator[list[int]]:
        """In the order in which they were read, so neighbours come together."""
        query = "select rowid, id from folders where not is_finished and rowid > ? order by 1 limit ?"
        rows = [(0, 0)]
        while rows := self._db.run(query, rows[-1][0], most):
            yield [folder for _, folder in rows]

    # -- listings

    def take_listing(self, folder: int, handle: int, look: Callable[[os.DirEntry[str]], int]) -> None:
        """Keeps a number for each entry, until `compare`."""
        self._db.run("delete from listed where folder = ?", folder)
        with os.scandir(handle) as entries:
            rows = ((folder, os.fsencode(entry.name), key(look(entry))) for entry in entries)
            while page := list(islice(rows, _PAGE)):
                self._db.run_for_each("replace into listed values (?, ?, ?)", page)

    def compare(self, folder: int) -> Iterator[tuple[str, Inode | None, int | None]]:
        """Yields each name of the manifest or of the listing, with what either has."""
        self._db.run(
            "insert or ignore into listed select folder, name, null from names where folder = ?", folder
        )
        for name, value in self._by_name("select name, value from listed where folder = ?", folder):
            yield name, self.lookup(folder, name), value
        self._db.run("delete from listed where folder = ?", folder)

    def _by_name(self, query: str, folder: int) -> Iterator[tuple[Any, ...]]:
        rows: list[Any] = [(b"",)]
        while rows := self._db.run(f"{query} and name > ? order by name limit {_PAGE}", folder, rows[-1][0]):
            yield from ((os.fsdecode(name), *rest) for name, *rest in rows)
