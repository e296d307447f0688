"""Draws the calls of a history from a seed.

Each history leaves most possibilities out, and so does each of its processes. The rest then meet often.
"""

import itertools
import random
from dataclasses import replace

from tests.overlap.calls import LAST_CELL, Call

PROCESSES = 6
CALLS = 24
"""Of each process, roughly."""
FOLDERS, FILES = "abcd", "fg"
SET_UP_FILES = ("/f", "/a/f", "/b/g")
DRAFTS, LOCK_FILE = "hijk", "/l"
"""A file is saved under one of these names first. They hash to different replica sets."""
FOLDER_HISTORY_EVERY = 8
"""Most random paths lead nowhere. So some histories only rename and enter the folders of the set-up."""
RESTED_HISTORY_EVERY, GRANT_SECONDS = 13, 3.6
"""Some histories begin with a rest and open for reading, so that their files get read grants."""
MODES = ("shared", "exclusive")


def for_reading(call):
    return replace(call, mode="shared") if call.kind == "open" else call


class Draw:
    """`setup` runs alone. Then all `scripts` run at once, each in a process."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        choose = self.random.choice
        locks = [self.locking, self.locking, self.locking, self.testing, self.opening]
        files = [self.opening, self.file_removal, self.file_rename]
        folders = [self.folder_creation, self.folder_removal, *[self.folder_rename, self.visit] * 2]
        self.activities = choose(
            [
                [self.locking],
                locks,
                files,
                locks + files,
                self.some(folders) + self.some(files),
                self.some(folders, 2),
                [self.saving, self.saving, self.listing, self.lock_file, *self.some(files)],
            ]
        )
        self.families = choose([["flock"], ["fcntl"], ["ofd"], ["fcntl", "ofd"]])
        self.depths = choose([[0], [0], [0, 1], [0, 1, 1, 2]])
        self.chances = {
            "loop": choose([0, 0.7, 1]),
            "rename back": choose([0, 0.7, 1]),
            "range": choose([0, 0.8]),
            "wait": choose([0.3, 0.8, 1]),
            "alarm": choose([0, 0, 0.3]),
            "name of the other type": choose([0, 0, 0.15]),
        }
        self.longest_pause = choose([0, 0.005, 0.02, 0.1])
        self.setup = [Call("mkdir", "/a"), Call("mkdir", "/b")]
        for path in SET_UP_FILES:
            self.setup += [Call("open", path, flag="O_EXCL"), Call("close")]
        if not seed % RESTED_HISTORY_EVERY:
            self.activities, self.longest_pause = [*files, self.saving, *[self.rereading] * 4], 0.1
            self.setup.append(Call("stat", "/f", pause=GRANT_SECONDS))
            self.scripts = [list(map(for_reading, self.script())) for _ in range(PROCESSES)]
        elif seed % FOLDER_HISTORY_EVERY:
            self.scripts = [self.script() for _ in range(self.random.randint(3, PROCESSES))]
        else:
            self.longest_pause = choose([0.02, 0.1, 0.1])
            self.scripts = [self.folder_script() for _ in range(PROCESSES)]

    def some(self, choices, least=1):
        return self.random.sample(choices, self.random.randint(least, len(choices)))

    def happens(self, what):
        return self.random.random() < self.chances[what]

    def pause(self):
        return self.random.uniform(0, self.longest_pause)

    def script(self):
        activities = self.some(self.activities)
        self.family, self.modes = self.random.choice(self.families), self.some(MODES)
        length = self.random.randint(1, 2) if self.happens("loop") else CALLS
        routine = itertools.cycle([self.random.choice(activities)() for _ in range(length)])
        calls = [Call("open", "/f")]
        while len(calls) < CALLS:
            first, *others = next(routine)
            calls += [replace(first, pause=self.pause()), *others]
        return calls

    def folder_script(self):
        path, target = (f"/{self.random.choice(names)}" for names in (FOLDERS[:2], FOLDERS[2:]))
        renames = [Call("rename", path, target), Call("rename", target, path)] * (CALLS // 4)
        calls = self.random.choice([renames, [Call("chdir", path)] * CALLS])
        return [replace(call, pause=self.pause()) for call in calls]

    def path(self, names):
        folders = self.random.choices(FOLDERS[:3], k=self.random.choice(self.depths))
        name = self.random.choice(FOLDERS + FILES if self.happens("name of the other type") else names)
        return self.random.choice(["/", "/", ""]) + "/".join([*folders, name])

    def on_bytes(self, kind, **fields):
        if self.family != "flock" and self.happens("range"):
            fields["first"], fields["last"] = sorted(self.random.choices(range(LAST_CELL + 1), k=2))
        return Call(kind, family=self.family, **fields)

    def lock(self):
        waits = self.happens("wait")
        alarm = self.random.uniform(0.0001, 0.03) if waits and self.happens("alarm") else 0
        return self.on_bytes("lock", mode=self.random.choice(self.modes), waits=waits, alarm=alarm)

    def locking(self):
        unlock = [Call("unlock", family=self.family)]
        endings = [unlock, unlock, unlock, [self.on_bytes("unlock")], [Call("close"), Call("open", "/f")], []]
        return [self.lock() for _ in range(self.random.randint(1, 3))] + self.random.choice(endings)

    def testing(self):
        return [
            self.lock() if self.family == "flock" else self.on_bytes("getlk", mode=self.random.choice(MODES))
        ]

    def opening(self, path=None):
        flag = self.random.choice(["", "O_CREAT", "O_EXCL"])
        return [Call("close"), Call("open", path or self.path(FILES), flag=flag)]

    def rereading(self):
        return [Call("close"), Call("open", self.random.choice(SET_UP_FILES))]

    def file_removal(self, path=None):
        return [Call("unlink", path or self.path(FILES))]

    def saving(self):
        draft, file = (f"/{self.random.choice(names)}" for names in (DRAFTS, FILES))
        return [Call("close"), Call("open", draft, flag="O_CREAT"), Call("rename", draft, file)]

    def listing(self):
        return [Call("list")]

    def lock_file(self):
        look = Call("stat", f"/{self.random.choice(FILES)}")
        take = Call("open", LOCK_FILE, flag="O_EXCL", pause=self.pause())
        return [look, Call("close"), take, look, Call("unlink", LOCK_FILE)]

    def rename(self, names):
        path = target = self.path(names)
        while target.lstrip("/") == path.lstrip("/"):
            target = self.path(names)
        rename = Call("rename", path, target, self.random.choice(["", "", "RENAME_NOREPLACE"]))
        back = replace(rename, path=target, target=path, pause=self.pause())
        return [rename, back] if self.happens("rename back") else [rename]

    def file_rename(self):
        return self.rename(FILES)

    def folder_rename(self):
        return self.rename(FOLDERS)

    def folder_creation(self):
        return [Call("mkdir", self.path(FOLDERS))]

    def folder_removal(self):
        return [Call("rmdir", self.path(FOLDERS))]

    def visit(self):
        work = self.random.choice([self.opening, self.file_removal])
        return [Call("chdir", self.path(FOLDERS)), *work(self.random.choice(FILES))]
