"""A sequence: one machine makes calls, and then hands over as docs/sharing.md says."""

import fcntl
import itertools
import os
import stat
import time

from hypothesis import strategies as st

from tests.differential import strategies as draw
from tests.differential.comparison import FUTURE, ROOT, Difference, is_file, is_folder
from tests.differential.crashes import Unsynced
from tests.differential.steps import Step

NAMES = ("a", "b", "c", "d é")
MOST_SLOTS = 4
MORE_FILES = 12
"""For a growth or shrink to move. The first two files stay open, so no batch takes them."""
LOOKS = draw.any_of("attributes", "attributes", "contents", "nothing")
"""After a call. A look flushes and renews caches, so some calls get none."""
DEPARTURES = draw.any_of("unlock", "close", "fsync")
LEAST_STEPS = 30
STALE_SECONDS = 2
"""The manual's bound for attributes."""
SPARSE_LENGTH = 400_000
GRANT_SECONDS = 3.6
"""A file gets a read grant after this rest."""
WEIGHTS = {
    "crash": {"writes": 8},
    "move": {"sweeps": 5, "sweeps_times": 30},
    "frozen": {"loses_grant": 1.5},
}
"""By event, the steps that give it the most to lose. The others weigh 1, or as in `SLOW`."""
SLOW = {"loses_grant": 0.4}


def calls(strategy):
    """Returns a step that makes one such call."""

    def make(self, user, call, look):
        if self.is_time_to_crash(call):
            self.make_and_crash(user, call)
        elif self.make(user, call) is not None:
            self.look(look)

    return Step(make, user=draw.USERS, call=strategy, look=LOOKS)


def hand_over(last_calls, **strategies):
    """Makes a step: one last call on this machine, and then the method on the other."""

    def as_step(method):
        def change_machine(self, last, departure, drawn):
            if self.make(ROOT, last):
                self.leave(departure)
                method(self, **drawn)
                self.catch_up()

        drawn = st.fixed_dictionaries({"user": draw.USERS, **strategies})
        return Step(change_machine, last=last_calls, departure=DEPARTURES, drawn=drawn)

    return as_step


class Sequence:
    def __init__(self, run):
        self.run, self.both = run, None
        self.slot_numbers, self.picks = itertools.count(), itertools.count(run.random.randrange(60))
        self.seen = [{}, {}]
        """The state in which each machine has left the tree."""
        self.checked_slot = None
        self.takes_names = self.has_old_names = False
        """Whether this machine has removed or renamed a name in its turn, and the other in the last."""

    def play(self):
        """A difference ends only this sequence, so that one run finds all kinds. It is not shrunk, because
        what a cache has depends on the time."""
        try:
            self.begin(**self.run.random.choice(BEGINNING.examples(self.run.seed)))
            self.take_steps()
            self.leave("close")
            self.catch_up()
        except Difference as difference:
            self.both.has_differed, self.both.has_exact_usage = True, False
            self.run.note(*difference.args, self.both.trace)
        finally:
            if self.both:
                self.run.end(self.both)

    def begin(self, has_acls, family, umask, flags, is_extended):
        self.both, self.family = self.run.begin(has_acls, umask), family
        self.event, self.unsynced = self.both.event, Unsynced(self.both)
        self.both.follow = self.unsynced.follow
        for folder in ("./a", "./a/b"):
            self.make([draw.ALICE, draw.TEAM], ("mkdir", folder, 0o777))
        for number in range(MORE_FILES if self.event.kind in ("growth", "shrink") else 0):
            folder = (".", "./a", "./a/b")[number % 3]
            self.make([draw.ALICE, draw.TEAM], ("mknod", f"{folder}/{number}", stat.S_IFREG | 0o666))
        for _ in self.seen:
            for file, length in (("./b", 1024), ("./a/b/c", 70_144)):
                self.make(
                    [draw.ALICE, draw.TEAM],
                    ("open_slot", file, draw.NEW_SLOT, os.O_CREAT | os.O_RDWR | flags, 0o666),
                )
                self.make(ROOT, ("write", self.slots[-1], 0, length, "t", 0))
            self.leave("fsync")
            self.catch_up()
        if is_extended:
            self.extend(self.slots[0], 512)
            self.leave("fsync")
            self.extend(self.slots[0], 512)
            self.leave("fsync")
            self.make(ROOT, ("open_slot", "./b", draw.NEW_SLOT, os.O_RDONLY, 0))
            self.make(ROOT, ("sendfile", self.slots[-1]))
            self.catch_up()

    def take_steps(self):
        steps = {name: step for name, step in vars(Sequence).items() if isinstance(step, Step)}
        examples = {step: step.examples(self.run.seed) for step in steps.values()}
        self.run.start_event(self.both)
        while self.event.steps < LEAST_STEPS or self.event.goes_on:
            favoured = SLOW | WEIGHTS.get("move" if self.event.files_move else self.event.kind, {})
            weights = [favoured.get(name, 1) for name in steps]
            [step] = self.run.random.choices(list(steps.values()), weights)
            step.method(self, **self.run.random.choice(examples[step]))
            self.event.count_step()

    def look(self, at):
        if at != "nothing":
            self.both.compare_tree(with_contents=at == "contents")

    def sweep(self, call):
        """Makes the call on all entries, as `chmod -R` does."""
        name, _, *arguments = call
        for path in self.choices("entry"):
            self.make(ROOT, (name, path, *arguments))
        self.look("contents")  # cached attributes would hide a loss until the next sweep covers it

    def map_hole(self, slot, letter):
        """As a program that sizes a file and then fills it through a mapping."""
        if (slot := self.resolve(slot)) is not None and self.make(ROOT, ("truncate", slot, SPARSE_LENGTH)):
            self.make(ROOT, ("write_mapped", slot, SPARSE_LENGTH - 1, letter))

    maps_hole = Step(map_hole, slot=draw.OPEN_FILE, letter=draw.LETTERS)
    sweeps = Step(sweep, call=draw.attributes(None))
    sweeps_times = Step(sweep, call=draw.call("utimens", None, draw.WHEN, draw.WHEN))
    opens = calls(draw.OPENS)
    adds_name = calls(draw.NEW_NAMES)
    removes_name = calls(draw.LOST_NAMES)
    changes_attributes = calls(draw.ATTRIBUTES)
    writes = calls(draw.writes(draw.OPEN_FILE))
    allocates = calls(draw.allocates(draw.OPEN_FILE))
    changes_contents = calls(draw.CONTENTS)
    asks = calls(draw.QUESTIONS)
    uses_descriptor = calls(draw.DESCRIPTORS)

    # -- changes of machine. The first calls come before anything else could renew a cache.

    @hand_over(draw.LAST_CHANGES | draw.LOST_NAMES, call=draw.opens(draw.CHANGED), use=draw.FIRST_USES)
    def other_machine_opens(self, user, call, use):
        if self.make_first(user, call):
            self.use_checked(self.slots[-1], user, use)

    @hand_over(draw.LOST_NAMES, call=draw.FIRST_BY_PATH)
    def other_machine_uses_path(self, user, call):
        self.make_first(user, call)

    @hand_over(draw.FOLDER_RENAMES, call=draw.FIRST_BY_PATH)
    def other_machine_uses_old_folder(self, user, call):
        self.make_first(ROOT, call)

    @hand_over(draw.writes(draw.OPEN_FILE), slot=draw.pick("changed slot"), length=draw.LENGTHS)
    def other_machine_extends(self, user, slot, length):
        if (slot := self.resolve(slot)) is not None:
            self.extend(slot, length)

    @hand_over(draw.LAST_CHANGES, slot=draw.pick("changed slot"), use=draw.FIRST_USES)
    def other_machine_locks(self, user, slot, use):
        slot = self.resolve(slot)
        if self.make(user, ("lock", slot, self.family, fcntl.F_RDLCK, 0, 0)):
            self.use_checked(slot, user, use)

    def lose_grant(self, last, departure, user, call, use):
        """This machine gets read grants, the other changes something, and this one opens that first."""
        time.sleep(GRANT_SECONDS)
        for _ in range(2):
            self.look("contents")
        freeze = self.run.freezer(self.both)
        self.leave("fsync")
        self.catch_up()
        with freeze:
            if self.make(ROOT, last):
                self.both.counts["changes after a rest"] += 1
                self.leave(departure)
                if self.make_first(user, call):
                    self.use_checked(self.slots[-1], user, use)
                self.catch_up()

    loses_grant = Step(
        lose_grant,
        last=draw.LAST_CHANGES | draw.LOST_NAMES,
        departure=DEPARTURES,
        user=draw.USERS,
        call=draw.call("open_slot", draw.CHANGED, draw.NEW_SLOT, os.O_RDONLY, 0),
        use=draw.reads(draw.CHECKED),
    )

    def extend(self, slot, length):
        """Needs no open and no lock, as for the writers of one large file."""
        self.make(ROOT, ("write", slot, self.both.state[str(slot)]["size"], length, "s", 0))

    def leave(self, departure):
        for slot in self.choices("open file"):
            if departure == "unlock":
                self.make(ROOT, ("lock", slot, self.family, fcntl.F_UNLCK, 0, 0))
            else:
                self.make(ROOT, ("sync", slot, departure))
        self.both.compare_tree(with_contents=False)  # and so this machine has everything cached
        self.seen[self.both.machine] = self.both.state
        self.both.machine = 1 - self.both.machine
        self.has_old_names, self.takes_names = self.takes_names, False
        self.both.observe()
        self.drop_deleted_files()
        self.both.counts["changes of machine"] += 1

    def make_first(self, user, call):
        if self.has_old_way(user):
            self.both.allow("old link or permission")
            self.catch_up()
        succeeded = self.make(user, call, may_have_old_names=self.has_old_names)
        if succeeded and call[0] == "unlink":
            self.both.allow("old length is freed")
            self.both.has_exact_usage = False
        return succeeded

    def has_old_way(self, user):
        """Whether this machine may have cached something that no request checks."""
        for path in self.choices("changed"):
            old, new = self.seen[self.both.machine].get(path), self.both.state.get(path, {})
            if old and user != ROOT and (is_folder(old) or old["ino"] != new.get("ino")):
                return True
        return self.has_old_special_file()

    def has_old_special_file(self):
        seen = self.seen[self.both.machine]
        olds = (seen[path] for path in self.choices("changed") if seen.get(path))
        return any(not is_file(old) and not is_folder(old) for old in olds)

    def use_checked(self, slot, user, use):
        if use[0] == "write" and use[-1] == os.RWF_APPEND:
            self.both.allow("RWF_APPEND")
        elif is_file(self.both.state[str(slot)]):
            self.checked_slot = slot
            self.make(user, use)

    def catch_up(self):
        """After a lock all names are current, and after an open that file or folder. Nothing opens a
        special file, and beside a heal no listing renews its attributes."""
        if self.event.kind == "brick" and self.has_old_special_file():
            self.both.allow("old attributes")
            time.sleep(STALE_SECONDS)
        self.make(ROOT, ("pass_lock",))
        self.has_old_names = False
        self.both.compare_names(self.choices("changed"))
        self.both.compare_tree(with_contents=True)

    # -- events

    def is_time_to_crash(self, call):
        """Mostly after a write, when the client has something to lose. A refused fallocate is followed by
        a call on its descriptor."""
        chance = {"write": 0.8, "fallocate": 0}.get(call[0], 0.1)
        return self.event.crashes_left and self.run.random.random() < chance

    def make_and_crash(self, user, call):
        if self.make(user, call, crashing=self.run.holder(self.both)) is not None:
            self.event.crashes_left -= 1
            self.unsynced.recover()
            self.look("contents")

    def drop_deleted_files(self):
        """They do not move off a replica set that leaves, and an idle descriptor does not follow a move."""
        reason = {"shrink": "deleted file", "growth": "moved and deleted"}.get(self.event.kind)
        for slot in self.choices("open file") if reason else ():
            if not self.both.state[str(slot)]["nlink"]:
                self.both.allow(reason)
                self.both.drop(slot)

    # -- from what was drawn to a call

    @property
    def slots(self):
        return self.both.slots[self.both.machine]

    def make(self, user, call, **options):
        """Returns whether it has succeeded, or None if the tree has nothing to make it on."""
        name, *drawn = call
        if name == "is_locked" and self.family == "flock":
            return self.both.allow("two kinds of locks")
        if name == "open_slot" and len(self.slots) >= MOST_SLOTS:
            self.both.call(ROOT, "close", self.slots[1])  # the oldest stays
        arguments = [self.resolve(value) if isinstance(value, draw.Pick) else value for value in drawn]
        if (
            name == "utimens"
            and arguments[2] in FUTURE
            and is_folder(self.both.state.get(str(arguments[0]), {}))
        ):
            return self.both.allow("folder in the future")
        if (
            self.event.kind == "growth"
            and name in ("open_slot", "mknod", "chmod")
            and arguments[-1] & stat.S_ISVTX
        ):
            self.both.allow("sticky before a growth")
            arguments[-1] &= ~stat.S_ISVTX
        succeeded = None if None in arguments else self.both.call(user, name, *arguments, **options)
        self.takes_names |= bool(succeeded) and name in ("unlink", "rmdir", "rename")
        self.drop_deleted_files()
        return succeeded

    def resolve(self, pick):
        choices = self.choices(pick.kind)
        # Hypothesis likes 0, and repeats what it has drawn.
        return choices[(pick.number + next(self.picks)) % len(choices)] if choices else None

    def choices(self, kind):
        state, seen = self.both.state, self.seen[self.both.machine]
        entries = self.both.paths[1:]
        folders = [path for path in entries if is_folder(state[path])]
        open_files = [slot for slot in self.slots if is_file(state[str(slot)])]
        changed = sorted(key for key in state | seen if key[:2] == "./" and state.get(key) != seen.get(key))
        if kind == "new slot":
            return [next(self.slot_numbers)]
        return {
            "entry": entries,
            "file": [path for path in entries if is_file(state[path])],
            "folder": folders,
            "name": [f"{folder}/{name}" for folder in (".", *folders) for name in NAMES],
            "name from descriptor": [
                [slot, name] for slot in self.slots if slot not in open_files for name in NAMES
            ],
            "slot": self.slots,
            "open file": open_files,
            "changed": changed,
            "name in changed": [
                f"{path}/{name}" for path in changed if is_folder(seen.get(path, {})) for name in NAMES
            ],
            "changed slot": [slot for slot in open_files if state[str(slot)] != seen.get(str(slot))],
            "checked slot": [self.checked_slot],
            "family": [self.family],
        }[kind]


BEGINNING = Step(
    Sequence.begin,
    has_acls=st.booleans(),
    family=draw.LOCK_FAMILIES,
    umask=draw.any_of(0, 0o002, 0o027),
    flags=draw.any_of(0, 0, 0, os.O_DIRECT, os.O_APPEND),
    is_extended=st.booleans(),
)
